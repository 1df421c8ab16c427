"""refusing.py WHAT PROGRAM ARGUMENT…: runs a program for which some system calls fail with EPERM.

`writable code` is systemd's MemoryDenyWriteExecute=yes. `clone3` is the profile of Docker before 20.10.10.
"""

import ctypes
import errno
import mmap
import os
import sys

ALLOW, FAIL, MASKED_EQUAL = 0x7FFF0000, 0x00050000 | errno.EPERM, 7
WRITE_AND_EXECUTE = mmap.PROT_WRITE | mmap.PROT_EXEC
# The calls, each with the bits that its third argument has to have.
REFUSED = {
    "writable code": {"mmap": WRITE_AND_EXECUTE, "mprotect": mmap.PROT_EXEC, "pkey_mprotect": mmap.PROT_EXEC},
    "clone3": {"clone3": 0},
}


class Comparison(ctypes.Structure):
    _fields_ = (("argument", ctypes.c_uint), ("operation", ctypes.c_int), ("mask", ctypes.c_uint64),
                ("value", ctypes.c_uint64))


library = ctypes.CDLL("libseccomp.so.2")
library.seccomp_init.restype = ctypes.c_void_p
rules = ctypes.c_void_p(library.seccomp_init(ALLOW))
for call, bits in REFUSED[sys.argv[1]].items():
    number, comparison = library.seccomp_syscall_resolve_name(call.encode()), Comparison(2, MASKED_EQUAL, bits, bits)
    library.seccomp_rule_add_array(rules, FAIL, number, int(bits > 0), ctypes.byref(comparison))
if library.seccomp_load(rules):
    sys.exit("the filter was refused")
os.execv(sys.argv[2], sys.argv[2:])
