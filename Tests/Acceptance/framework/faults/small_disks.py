"""File systems that have little free space."""

import contextlib
import pathlib
import re
import shutil
import subprocess
import tempfile

from framework.faults.damage import refused
from framework.members.servers import OURS, Server, eventually

MB = 1_000_000


@contextlib.contextmanager
def in_memory(size, folder=None):
    """Gives the folder of a tmpfs of so many bytes, which is a temporary one unless it is named."""
    with contextlib.ExitStack() as stack:
        folder = folder or pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", folder], check=True)
        stack.callback(subprocess.run, ["umount", "-l", folder], check=False)
        yield folder


@contextlib.contextmanager
def on_small_disk(folder, megabytes, *flags, binary=OURS):
    """A server, not started, whose data is alone on a tmpfs."""
    mount = folder / "small"
    mount.mkdir()
    with in_memory(megabytes * MB, mount), Server(binary, *flags, data=mount) as server:
        yield server


def leave_free(server, megabytes):
    def resize():
        size = shutil.disk_usage(server.data).used + int(megabytes * MB)
        return subprocess.run(["mount", "-o", f"remount,size={size}", server.data], check=False).returncode == 0

    # The kernel refuses a size that a running server has exceeded meanwhile.
    eventually(resize)


def space_asked_for(server):
    """The megabytes that the refusal of a start names."""
    refused(server, "a start needs")
    return int(re.findall(r"a start needs (\d+) MB of free space in /", server.log_text())[-1])
