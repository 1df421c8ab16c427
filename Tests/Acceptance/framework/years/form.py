"""The two forms of the test: CI runs the short one, and `tools/test years` the full one."""

import dataclasses
import os


@dataclasses.dataclass(frozen=True)
class Form:
    name: str
    # The size of a cluster, unless the kind of work asks for another.
    members: int
    # The rounds of N operations that follow the first one. Ten years pass in them.
    rounds: int
    # Something has to grow in so many stretches of rounds, one after the other, before a test fails.
    stretches: int
    # The bytes by which two readings of a heap may differ by chance.
    heap_noise: int
    # The time between a jump of the clocks and a reading. Members close their spare connections after 4.5 s.
    rest_seconds: float
    # The calls that are under way together while a heap is read. Each of them blurs the reading.
    calls_at_once: int
    # A leak of so many bytes for each Put, Txn or renewal has to be noticed.
    noticed_bytes: int


SHORT = Form(
    "short", members=1, rounds=4, stretches=3, heap_noise=128 << 10, rest_seconds=0, calls_at_once=50,
    noticed_bytes=160)
FULL = Form(
    "full", members=3, rounds=10, stretches=3, heap_noise=8 << 10, rest_seconds=5.5, calls_at_once=1,
    noticed_bytes=4)
FORM = {each.name: each for each in (SHORT, FULL)}[os.environ.get("YEARS_FORM", "short")]
