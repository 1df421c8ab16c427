"""old_host.py HOST PROGRAM ARGUMENT…: runs a program for amd64 without the system calls that one of HOSTS lacks.

A seccomp filter gives the errors that such a host gives. Source: seccomp(2).
"""

import ctypes
import errno
import os
import socket
import struct
import sys

LOAD, IF_EQUAL, IF_ABOVE, IF_ANY_BIT, RETURN = 0x20, 0x15, 0x25, 0x45, 0x06
ALLOW, FAIL = 0x7FFF0000, 0x00050000
OPEN, MADVISE, FCNTL, OPENAT, FINIT_MODULE = 2, 28, 72, 257, 313
SOCKET, CLONE, SYNC_FILE_RANGE, FALLOCATE, PWRITEV2 = 41, 56, 277, 285, 328
PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER = 22, 38, 2


def instruction(code: int, value: int, skip_otherwise: int = 0) -> bytes:
    return struct.pack("HBBI", code, 0, skip_otherwise, value)


def refuse(call: int, argument: int, test: int, value: int, error: int) -> bytes:
    """Fails a call if the low half of one of its arguments passes a test."""
    return b"".join([
        instruction(LOAD, 0), instruction(IF_EQUAL, call, 3), instruction(LOAD, 16 + 8 * argument),
        instruction(test, value, 1), instruction(RETURN, FAIL | error)])


def refuse_calls(test: int, number: int, error: int) -> bytes:
    return instruction(LOAD, 0) + instruction(test, number, 1) + instruction(RETURN, FAIL | error)


TMPFILE = os.O_TMPFILE & ~os.O_DIRECTORY
LINUX_3_10 = [
    refuse_calls(IF_ABOVE, FINIT_MODULE, errno.ENOSYS),
    refuse(OPEN, 1, IF_ANY_BIT, TMPFILE, errno.EISDIR), refuse(OPENAT, 2, IF_ANY_BIT, TMPFILE, errno.EISDIR),
    # F_OFD_GETLK, F_OFD_SETLK, F_OFD_SETLKW, F_ADD_SEALS.
    *(refuse(FCNTL, 1, IF_EQUAL, command, errno.EINVAL) for command in (36, 37, 38, 1033)),
    # MADV_FREE, and MADV_WIPEONFORK up to MADV_COLLAPSE.
    *(refuse(MADVISE, 2, IF_EQUAL, advice, errno.EINVAL) for advice in (8, *range(18, 26)))]
# Before 20.10.10 its profile answers all calls that it does not know with this error.
OLD_DOCKER = refuse_calls(IF_ABOVE, PWRITEV2, errno.EPERM)
HOSTS = {
    "linux-3.10": LINUX_3_10,
    "old-docker": [OLD_DOCKER],
    "no-threads": [OLD_DOCKER, refuse_calls(IF_EQUAL, CLONE, errno.EAGAIN)],
    "bare": [
        *(refuse(SOCKET, 0, IF_EQUAL, family, errno.EAFNOSUPPORT) for family in (socket.AF_INET6, socket.AF_NETLINK)),
        refuse_calls(IF_EQUAL, FALLOCATE, errno.EOPNOTSUPP), refuse_calls(IF_EQUAL, SYNC_FILE_RANGE, errno.ENOSYS)],
}
# Any other host is one call that fails, as NUMBER:ERROR.
NUMBER, _, ERROR = sys.argv[1].partition(":")
RULES = [refuse_calls(IF_EQUAL, int(NUMBER), getattr(errno, ERROR))] if ERROR else HOSTS[sys.argv[1]]
FILTER = b"".join(RULES) + instruction(RETURN, ALLOW)

instructions = ctypes.create_string_buffer(FILTER)
program = struct.pack("HP", len(FILTER) // 8, ctypes.addressof(instructions))
prctl = ctypes.CDLL(None).prctl
if prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) or prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, program):
    sys.exit("the filter was refused")
os.execv(sys.argv[2], sys.argv[2:])
