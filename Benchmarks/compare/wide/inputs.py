"""Sizes, keys and values that come from a seed, so that nothing is tuned to them."""

import random
import subprocess
from collections.abc import Iterator

from run import BENCHMARK
from wide.callers import Caller, Fields

TXN_STEPS = 100


def under(prefix: bytes) -> Fields:
    return {"key": prefix, "range_end": prefix[:-1] + bytes([prefix[-1] + 1])}


def fill(caller: Caller, pairs: dict[bytes, bytes], lease: int = 0, steps: int = TXN_STEPS) -> int:
    """Writes in one order, so that both kinds give each pair the same revision. Returns the last one."""
    puts = [{"request_put": {"key": key, "value": value, "lease": lease}} for key, value in pairs.items()]
    responses = [caller.ask("Txn", success=puts[at:at + steps]) for at in range(0, len(puts), steps)]
    return int(responses[-1].header.revision)


class Inputs:
    """Two of these with the same arguments give the same, if they are asked in the same order."""

    def __init__(self, seed: int, factor: int, scale: float) -> None:
        self.seed, self.factor, self.scale = seed, factor, scale
        self.chance = random.Random(seed)

    def count(self, usual: int) -> int:
        """Up to a fifth less than the usual number, times the factor."""
        share = random.Random(self.seed + usual).uniform(0.8, 1)
        return max(2, round(usual * share * self.scale)) * self.factor

    def repetitions(self, usual: int = 150) -> range:
        """The number of small calls is the same at both sizes of the store."""
        return range(max(2, round(usual * self.scale)))

    def text(self, size: int) -> bytes:
        return self.chance.randbytes(size // 2 + 1).hex()[:size].encode()

    def keys(self, prefix: bytes, count: int) -> Iterator[bytes]:
        """Distinct keys in no order."""
        numbers = self.chance.sample(range(count), count)
        return (b"%b%07d-%b" % (prefix, number, self.text(self.chance.randrange(4, 40))) for number in numbers)

    def pairs(self, prefix: bytes, count: int) -> dict[bytes, bytes]:
        return {key: self.text(self.chance.randrange(20, 400)) for key in self.keys(prefix, count)}

    def pods(self, prefix: bytes, count: int) -> dict[bytes, bytes]:
        size = self.chance.randrange(4_000, 10_000)
        values = subprocess.check_output([
            BENCHMARK, "values", "--val-content=kubernetes", f"--val-size={size}", f"--total={count}",
            f"--seed={self.seed}"])
        return {key: values[at * size:(at + 1) * size] for at, key in enumerate(self.keys(prefix, count))}
