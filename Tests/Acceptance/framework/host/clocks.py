"""Moves the clocks of running servers, so that a test can let years pass. The server must be linked dynamically."""

import ctypes

from framework.host.libraries import preloading, shared

YEAR = 365 * 86_400


class Offsets(ctypes.Structure):
    _fields_ = (("wall", ctypes.c_int64), ("monotonic", ctypes.c_int64))


class Clock:
    """The clocks of all servers that have this environment."""

    def __init__(self, folder):
        self.offsets = shared(Offsets, folder / "clock-offsets")
        self.environment = preloading({"CLOCK_OFFSETS": str(folder / "clock-offsets")}, "moved_clocks", "-ldl")

    def advance(self, seconds):
        self.offsets.wall += seconds
        self.offsets.monotonic += seconds

    def set_off_by(self, seconds):
        """Makes only the time of day wrong."""
        self.offsets.wall = self.offsets.monotonic + seconds
