"""Notices unasked ends of the servers that no `Server` starts: proxies, consoles and the members of scripts."""

import contextlib
import pathlib
import signal
import tempfile
from collections.abc import Iterator

from framework.members.endings import BROKEN_INVARIANT, WatchedProcess

CRASH_REPORT = '"msg":"crashed'


@contextlib.contextmanager
def companion(command: list, name: str, **options: object) -> Iterator[WatchedProcess]:
    """Kills it after the block. Until then its output is in the file at its `log_path`."""
    with tempfile.NamedTemporaryFile("ab", prefix="etcd-acceptance-", suffix=".log") as log:
        process = WatchedProcess(command, name, log.name, **{"stdout": log, "stderr": log, **options})
        try:
            yield process
        finally:
            process.end_by(signal.SIGKILL)
            process.own_log()


def assert_no_crash(logs: list[pathlib.Path]) -> None:
    """For members that a script has started. Only the script gets their statuses."""
    for path in logs:
        text = path.read_text(errors="replace")
        assert CRASH_REPORT not in text and not BROKEN_INVARIANT.search(text), f"{path.name}:\n{text[-3000:]}"
