"""Limits the memory of a server."""

import contextlib
import pathlib
import tempfile

import pytest


@contextlib.contextmanager
def memory_cap(mebibytes):
    """The prefix of a command that runs in a new cgroup below that of this process."""
    groups = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    parent, limit = (
        (f"/memory{groups['memory']}", "memory.limit_in_bytes") if "memory" in groups else (groups[""], "memory.max"))
    with contextlib.ExitStack() as stack:
        try:
            group = pathlib.Path(tempfile.mkdtemp(prefix="etcd-test-", dir=f"/sys/fs/cgroup{parent}"))
            stack.callback(group.rmdir)
            (group / limit).write_text(str(mebibytes << 20))
        except OSError:
            pytest.skip("no memory cgroup can be made")
        yield ["sh", "-c", 'echo $$ >"$0" && exec "$@"', str(group / "cgroup.procs")]
