"""hardened.py FILTER PROGRAM ARGUMENT…: runs a program as systemd does with `SystemCallFilter=`.

FILTER has sets of this machine's systemd; those after a `~` are taken away. Any other call kills the program.
"""

import ctypes
import os
import subprocess
import sys

ALLOW, KILL_PROCESS = 0x7FFF0000, 0x80000000


def calls(names: list[str]) -> set[str]:
    sets = [name for name in names if name.startswith("@")]
    if not sets:
        return set(names)
    lines = subprocess.check_output(["systemd-analyze", "syscall-filter", *sets], text=True).splitlines()
    listed = [line.strip() for line in lines if line.startswith(" ") and "#" not in line]
    return set(names) - set(sets) | calls(listed)


allowed, _, denied = sys.argv[1].partition("~")
library = ctypes.CDLL("libseccomp.so.2")
library.seccomp_init.restype = ctypes.c_void_p
rules = ctypes.c_void_p(library.seccomp_init(KILL_PROCESS))
for call in calls(allowed.split()) - calls(denied.split()):
    # It fails for the calls that this architecture lacks.
    library.seccomp_rule_add(rules, ALLOW, library.seccomp_syscall_resolve_name(call.encode()), 0)
if library.seccomp_load(rules):
    sys.exit("the filter was refused")
os.execv(sys.argv[2], sys.argv[2:])
