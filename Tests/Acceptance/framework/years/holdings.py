"""What a process holds: heap, stacks, descriptors, threads and files."""

import contextlib
import ctypes
import itertools
import os
import pathlib
import re

from framework.host.libraries import preloading, shared

MAPPING = re.compile(r"^\w+-\w+ (\S+) \S+ \S+ \S+ *(.*)\nSize: +(\d+) kB\n(?:.*\n)*?Rss: +(\d+) kB", re.MULTILINE)
THREAD_STACK_KIB = 8192
# jemalloc does not round this size up. It would make 8 bytes of 4.
LEAK_BLOCK_SIZE = 256


class HeapCounts(ctypes.Structure):
    """The structure of the same name in counted_heap.c."""

    _fields_ = tuple((name, ctypes.c_int64) for name in ("live", "lowest", "leak_size", "leaks_wanted", "leaks_made"))


class Heap:
    """The exact size of the heap of the one process that has this environment."""

    def __init__(self, path, environment):
        self.counts, self.leaked = shared(HeapCounts, path), 0
        self.environment = preloading({**environment, "HEAP_COUNTS": str(path)}, "counted_heap", "-ljemalloc")

    def forget_lowest(self):
        self.counts.lowest = self.counts.live

    @property
    def lowest(self):
        """The fewest bytes since `forget_lowest`. What is only in flight or in a batch does not count in it."""
        assert self.counts.live, "The heap is not counted. A statically linked server cannot preload a library."
        return self.counts.lowest

    def leak(self, size):
        """Each of the next allocations loses a block, until so many bytes are lost."""
        self.leaked += size
        self.counts.leak_size, self.counts.leaks_wanted = LEAK_BLOCK_SIZE, self.leaked // LEAK_BLOCK_SIZE


def stack_bytes(process):
    """The pages of all stacks that were ever touched. The stack of a thread follows a guard without rights."""
    mappings = MAPPING.findall(pathlib.Path(f"/proc/{process.pid}/smaps").read_text())
    return 1024 * sum(
        int(resident) for (rights_before, *_), (_, name, size, resident) in itertools.pairwise(mappings)
        if name == "[stack]" or (rights_before == "---p" and not name and int(size) == THREAD_STACK_KIB))


def of_process(process):
    return {
        "stacks": stack_bytes(process),
        "descriptors": len(os.listdir(f"/proc/{process.pid}/fd")),
        "threads": len(os.listdir(f"/proc/{process.pid}/task")),
    }


def of_folder(folder):
    """The segments of the WAL have a fixed size, so only their number counts."""
    sizes = {}
    for path in filter(pathlib.Path.is_file, folder.rglob("*")):
        # The member may remove it meanwhile.
        with contextlib.suppress(FileNotFoundError):
            sizes[path] = 0 if path.parent.name == "wal" else path.stat().st_size
    return {"files": len(sizes), "file bytes": sum(sizes.values())}
