"""Runs a program at a pseudo-terminal."""

import os
import pty
import select
import subprocess
import time

from framework.commands.tools import PROGRAMS

TOOL = str(PROGRAMS / "etcdctl")


class Terminal:
    """A program whose input and output are a terminal. It ignores no signal, even if the tests run under nohup."""

    def __init__(self, *command):
        self.end, there = pty.openpty()
        self.process = subprocess.Popen(
            ["env", "--default-signal", *command], stdin=there, stdout=there, stderr=there,
            env={"PATH": os.environ["PATH"], "TERM": "xterm"}, start_new_session=True)
        os.close(there)
        self.seen = b""

    def read(self, until=None, seconds=20):
        """What it shows up to that text, or to its end."""
        deadline = time.monotonic() + seconds
        while until is None or until not in self.seen:
            assert select.select([self.end], [], [], max(0, deadline - time.monotonic()))[0], self.seen
            try:
                self.seen += os.read(self.end, 4096)
            except OSError:  # nobody holds the other end any more
                assert until is None, self.seen
                break
        shown, self.seen = self.seen, b""
        return shown

    def type(self, text):
        os.write(self.end, text.encode() + b"\n")

    def finish(self):
        shown = self.read()
        os.close(self.end)
        return self.process.wait(timeout=10), shown
