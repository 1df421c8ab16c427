"""Makes system calls of a server slow."""

import os


def delaying(calls, milliseconds):
    """A prefix for a server whose system calls of these names are slow."""
    return ["strace", "-D", "-f", "--seccomp-bpf", "-o", os.devnull, "-e", f"trace={calls}",
            "-e", f"inject={calls}:delay_enter={milliseconds}ms"]
