"""A model of a cloud volume: Amazon's default one, gp3, with no write cache. It needs root, gcc and libfuse3-dev."""

import contextlib
import pathlib
import subprocess
import tempfile
import time
from collections.abc import Iterator

from framework.host.devices import device_of
from framework.members.servers import TEST_PROGRAMS, eventually

# Reads and writes share the first two. The latency is an assumption, and the machine adds its own.
REQUESTS, MEBIBYTES, MICROSECONDS = 3000, 125, 700
QUEUE = {"write_cache": "write through", "max_sectors_kb": "256", "read_ahead_kb": "128"}


def run(*command: object) -> str:
    return subprocess.check_output([str(word) for word in command], text=True).strip()


@contextlib.contextmanager
def cloud_volume(gibibytes: float = 14, mebibytes: int = MEBIBYTES) -> Iterator[pathlib.Path]:
    """Gives the folder of an ext4 on such a volume. What is written to it lies in memory."""
    with tempfile.TemporaryDirectory() as parent, contextlib.ExitStack() as stack:
        program, image, paced, folder = (pathlib.Path(parent, name) for name in ("model", "image", "paced", "mounted"))
        run("mount", "-t", "tmpfs", "-o", "size=90%", "none", parent)
        stack.callback(run, "umount", "--lazy", parent)
        run("gcc", "-O2", "-I/usr/include/fuse3", "-o", program, TEST_PROGRAMS / "cloud-disk.c", "-lfuse3", "-lm")
        run("truncate", f"--size={round(gibibytes * 1024)}M", image)
        run("mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", image)
        paced.touch()
        command = ["nice", "-n", "-15", *map(str, (program, image, paced, MICROSECONDS, REQUESTS, mebibytes))]
        stack.callback(stack.enter_context(subprocess.Popen(command, start_new_session=True)).terminate)
        eventually(lambda: paced.stat().st_size)
        device = pathlib.Path(run("losetup", "--find", "--show", "--direct-io=on", paced))
        stack.callback(run, "losetup", "--detach", device)
        for name, value in QUEUE.items():
            setting = pathlib.Path("/sys/block", device.name, "queue", name)
            stack.callback(setting.write_text, setting.read_text())
            setting.write_text(value)
        run("mount", "--mkdir", device, folder)
        stack.callback(run, "umount", folder)
        yield folder


@contextlib.contextmanager
def delayed(volume: pathlib.Path, seconds: float, mebibytes: float = 0) -> Iterator[None]:
    """Each request to the volume at that folder takes so much longer while `with` lasts. With `math.inf` it hangs.

    `mebibytes` is what it has in a second during that time, in place of its own rate.
    """
    order = volume.with_name("paced.delay")
    try:
        order.write_text(f"{seconds} {mebibytes}")
        # The volume looks at that file every 50 ms.
        time.sleep(0.15)
        yield
    finally:
        order.unlink()


def device_reads(folder: pathlib.Path) -> int:
    """The read requests that the disk of a folder has got from anybody."""
    return int(pathlib.Path(f"/sys/dev/block/{device_of(folder)}/stat").read_text().split()[0])
