"""Builds the libraries in C that tests preload into a server, and shares memory with them."""

import ctypes
import functools
import mmap
import os
import subprocess
import tempfile

from framework.members.servers import TEST_PROGRAMS


@functools.cache
def built(name, *flags):
    """The library of that source in `programs`, as a file that lasts as long as this process."""
    library = tempfile.NamedTemporaryFile(prefix=f"etcd-{name}-", suffix=".so")  # noqa: SIM115
    subprocess.run(
        ["cc", "-shared", "-fPIC", "-O2", "-fno-builtin", "-o", library.name, TEST_PROGRAMS / f"{name}.c", *flags],
        check=True)
    return library


def preloading(environment, name, *flags):
    """That environment of a server, with one more library behind those that it would have."""
    earlier = environment.get("LD_PRELOAD", os.environ.get("LD_PRELOAD", ""))
    return {**environment, "LD_PRELOAD": f"{earlier} {built(name, *flags).name}".strip()}


def shared(layout, path):
    """A new file, mapped as a structure of ctypes. A server that maps it too sees each field change as a whole."""
    path.write_bytes(bytes(ctypes.sizeof(layout)))
    with path.open("r+b") as file:
        return layout.from_buffer(mmap.mmap(file.fileno(), 0))
