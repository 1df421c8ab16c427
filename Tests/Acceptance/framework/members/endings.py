"""Notices a member that ends in a way that its test did not ask for. conftest.py fails that test.

A test asks for an end by sending a signal, by waiting for the end, by removing the member from its cluster, or by
`expect`. Only the first and the last of these ask for a crash.
"""

import pathlib
import re
import signal
import subprocess

CRASHES = {signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV, signal.SIGSYS, signal.SIGTRAP}
ORDERLY_STOPS = {signal.SIGINT, signal.SIGTERM}
# Swift's runtime prints this for a broken invariant, whatever the format of the log is.
BROKEN_INVARIANT = re.compile(r"^.*Fatal error: .*$", re.MULTILINE)
REMOVED = "permanently removed from the cluster"

# The processes whose end has not been judged yet.
WATCHED = []


class WatchedProcess(subprocess.Popen):
    """A process that remembers what its test has asked of it. It appends its output to the file at `log_path`."""

    def __init__(self, command, name, log_path, **options):
        self.name, self.log_path = name, pathlib.Path(log_path)
        self.sent, self.expected, self.is_awaited = set(), set(), False
        self.log_start = self.log_path.stat().st_size if self.log_path.exists() else 0
        self.kept_log = None
        super().__init__(command, **options)
        WATCHED.append(self)

    def expect(self, *statuses):
        """Lets it end with one of these, as `returncode` gives them. It may also go on."""
        self.expected.update(statuses)

    def send_signal(self, number):
        if self.poll() is None:
            self.sent.add(number)
        super().send_signal(number)

    def wait(self, timeout=None):
        status = super().wait(timeout)
        self.is_awaited = True
        return status

    def end_by(self, number, timeout=None):
        """Sends the signal and returns the status. Unlike `wait`, it excuses no end that the signal did not cause."""
        self.send_signal(number)
        return super().wait(timeout)

    def own_log(self):
        """What it has logged. Call this before the file is deleted, or another process appends to it."""
        if self.kept_log is None:
            text = self.log_path.read_bytes()[self.log_start:] if self.log_path.exists() else b""
            self.kept_log = text.decode(errors="replace")
        return self.kept_log

    def is_end_asked_for(self):
        status = self.returncode
        if status in self.expected or -status in self.sent:
            return True
        # A shell that runs the member gives 128 and the signal.
        if -status in CRASHES or status - 128 in CRASHES:
            return status - 128 in self.sent
        if status == 0 and self.sent & ORDERLY_STOPS:
            return True
        return self.is_awaited or (status in (0, 1) and REMOVED in self.own_log())

    def fault(self):
        """What was wrong with its end, or None."""
        if broken := BROKEN_INVARIANT.search(self.own_log()):
            return f"{self.name} has broken an invariant: {broken[0]}\n{self.own_log()[-3000:]}"
        if not self.is_end_asked_for():
            return f"{self.name} has ended with {self.returncode}, unasked:\n{self.own_log()[-3000:]}"
        return None


def take_faults():
    """Judges each process that has ended since the last call."""
    ended = [each for each in WATCHED if each.poll() is not None]
    for each in ended:
        WATCHED.remove(each)
    return [fault for each in ended if (fault := each.fault())]
