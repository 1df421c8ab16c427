"""Stops the processes of members for a while, as a suspended machine does."""

import contextlib
import os
import signal


@contextlib.contextmanager
def paused(*members):
    for each in members:
        each.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, each.process.pid, os.WSTOPPED)
    try:
        yield
    finally:
        for each in members:
            each.process.send_signal(signal.SIGCONT)
