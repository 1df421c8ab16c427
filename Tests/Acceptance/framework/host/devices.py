"""A file system on a loop device of its own, whose counters no other program moves. It needs root."""

import contextlib
import os
import pathlib
import subprocess
import tempfile
import typing
from collections.abc import Iterator

from framework.members.clusters import Cluster


class Counts(typing.NamedTuple):
    """The kernel counts a flush that carries no data as a request too, so a synced write takes two."""

    kibibytes: float
    requests: float
    flushes: float

    def since(self, earlier: "Counts", divisor: int = 1) -> "Counts":
        return Counts(*((now - before) / divisor for now, before in zip(self, earlier, strict=True)))


def device_of(folder: pathlib.Path) -> str:
    number = folder.stat().st_dev
    return f"{os.major(number)}:{os.minor(number)}"


def device_counts(folder: pathlib.Path) -> Counts:
    """What the disk of a folder has got from anybody, once the page cache has nothing left for it.

    The count of a process lacks the file system's own writes, and has a whole folio for each page that it changes.
    """
    subprocess.run(["sync", "--file-system", folder], check=True)
    path = pathlib.Path(f"/sys/dev/block/{device_of(folder)}/stat")
    if not path.exists():
        raise RuntimeError(f"{folder} is on no block device; it has to be on ext4 or XFS")
    fields = [int(each) for each in path.read_text().split()]
    return Counts(fields[6] / 2, fields[4], fields[15])


@contextlib.contextmanager
def on_own_device(cluster: Cluster, sector: int = 512) -> Iterator[pathlib.Path]:
    """Runs the cluster on an ext4 with sectors of so many bytes, and gives the folder at which that is mounted."""
    with tempfile.TemporaryDirectory() as parent, contextlib.ExitStack() as stack:
        image, folder = f"{parent}/image", pathlib.Path(parent, "mounted")
        subprocess.run(["truncate", "--size=6G", image], check=True)
        subprocess.run(["mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", image], check=True)
        device = subprocess.check_output(["losetup", "--find", "--show", f"--sector-size={sector}", image]).strip()
        stack.callback(subprocess.run, ["losetup", "--detach", device], check=True)
        subprocess.run(["mount", "--mkdir", device, folder], check=True)
        stack.callback(subprocess.run, ["umount", folder], check=True)
        for member in cluster.members:
            member.data = folder / member.name
        with cluster:
            yield folder


@contextlib.contextmanager
def throttled(cluster: Cluster, requests: int) -> Iterator[None]:
    """Gives each member a cheap cloud volume: so many write requests and 60 MB a second. It needs cgroups v1."""
    root = pathlib.Path("/sys/fs/cgroup/blkio")

    def dissolve(group: pathlib.Path) -> None:
        for process in (group / "cgroup.procs").read_text().split():
            (root / "cgroup.procs").write_text(process)
        group.rmdir()

    with contextlib.ExitStack() as stack:
        for member in cluster.members:
            group = root / f"etcd-{member.process.pid}"
            group.mkdir()
            stack.callback(dissolve, group)
            for kind, limit in (("iops", requests), ("bps", 60_000_000)):
                (group / f"blkio.throttle.write_{kind}_device").write_text(f"{device_of(member.data)} {limit}")
            (group / "cgroup.procs").write_text(str(member.process.pid))
        yield
