"""Takes the files of a member out of the kernel's page cache, and counts what is read from the disk then."""

import ctypes
import os
import pathlib
import subprocess

from framework.members.servers import Server

PROCESS_MADVISE, MADV_PAGEOUT, GIB = 440, 21, 1 << 30


def database(server: Server) -> pathlib.Path:
    return pathlib.Path(server.data, "d/member/snap/db")


def evict(server: Server) -> None:
    """What a reboot does to a stopped member, and a lack of memory to a running one. That needs Linux 5.10."""
    if server.process.poll() is None:
        unmap_database(server)
    for path in filter(pathlib.Path.is_file, server.data.rglob("*")):
        try:
            with path.open("rb") as file:
                os.fsync(file)
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        except FileNotFoundError:
            continue


def unmap_database(server: Server) -> None:
    process, size = os.pidfd_open(server.process.pid), database(server).stat().st_size
    for line in pathlib.Path(f"/proc/{server.process.pid}/maps").read_text().splitlines():
        if line.endswith("/snap/db"):
            first, end = (int(each, 16) for each in line.split()[0].split("-"))
            for start in range(first, min(end, first + size), GIB):
                extent = (ctypes.c_size_t * 2)(start, min(GIB, end - start))
                ctypes.CDLL(None).syscall(PROCESS_MADVISE, process, extent, 1, MADV_PAGEOUT, 0)
    os.close(process)


def cached_bytes(*paths: pathlib.Path) -> int:
    sizes = subprocess.check_output(["fincore", "--bytes", "--noheadings", "--output=RES", *paths], text=True)
    return sum(map(int, sizes.split()))


def major_faults(server: Server, thread: str) -> int:
    """How often the threads whose names begin so have waited for a page of a file."""
    return sum(int(fields[9]) for fields in thread_stats(server, thread))


def is_at_disk(server: Server, thread: str) -> bool:
    """Whether one of them waits for a disk now. `major_faults` counts a wait only when it has ended."""
    return any(fields[0] == "D" for fields in thread_stats(server, thread))


def thread_stats(server: Server, thread: str) -> list[list[str]]:
    return [(task / "stat").read_text().rpartition(")")[2].split() for task in server.threads(thread)]
