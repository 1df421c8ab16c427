"""Does one kind of work for years at a constant live state, and judges whether anything grows with the past.

A buffer that grows once to a new peak is no leak, and a busy machine makes a round dearer. So growth has to be seen
again in further stretches, each as long as all before it. An array that leaks doubles in each of them.
"""

import os

import pytest

from framework.host.clocks import YEAR
from framework.years.form import FORM

# The bytes that the test makes one program leak for each operation. A test then passes only if it notices that.
LEAK = int(os.environ.get("YEARS_LEAK", "0"))
# A heap may grow by so many bytes for each operation, unless the kind of work names what it keeps.
KEPT_BYTES = 16
# What else may be added in a stretch. The spare connections between members come and go.
MARGINS = {"stacks": 48 << 10, "descriptors": 12, "threads": 2, "files": 3, "file bytes": 128 << 10}
COST_RATIO_MAX = 3


class Life:
    """The rounds of one kind of work. `work(n)` does it n times, and leaves the live state as it was."""

    def __init__(self, cluster, work, n, leak, kept):
        self.cluster, self.work, self.n, self.leak, self.kept = cluster, work, n, leak, kept

    def round(self):
        """Returns the processor time of an operation, in all programs together."""
        before = self.cluster.cpu_seconds()
        self.work(self.n)
        self.cluster.compact()
        cost = (self.cluster.cpu_seconds() - before) / self.n
        if self.leak:
            self.cluster.heaps[self.cluster.front].leak(self.n * self.leak)
        self.cluster.let_pass(10 * YEAR // FORM.rounds)
        return cost

    def lasting_growth(self):
        """What has grown in every stretch, with its growth in the last one."""
        self.round()
        before, costs, suspects = self.cluster.holdings(), [], None
        for _ in range(FORM.stretches):
            rounds = len(costs) + 1 if costs else FORM.rounds
            costs += [self.round() for _ in range(rounds)]
            after = self.cluster.holdings()
            grown = excesses(before, after, rounds * self.n, self.kept) | rise_of_cost(costs)
            suspects = {key: text for key, text in grown.items() if suspects is None or key in suspects}
            if not suspects:
                break
            before = after
        return suspects


def excesses(before, after, operations, kept):
    margins = {**MARGINS, "heap": FORM.heap_noise + kept * operations}
    growth = {key: after[key] - before[key] for key in after}
    changes = ", ".join(f"{quantity} of {name} {amount:+}" for (name, quantity), amount in growth.items() if amount)
    print(f"{operations} operations, noticing {margins['heap'] // operations + 1} bytes of heap each: {changes}")
    return {key: f"{amount:+} in {operations} operations" for key, amount in growth.items() if amount > margins[key[1]]}


def rise_of_cost(costs):
    """Compares the dearer of the first two rounds with the cheaper of the last two."""
    early, late = max(costs[:2]), min(costs[-2:])
    text = f"from {early * 1e6:.0f} to {late * 1e6:.0f} microseconds"
    print(f"processor time of an operation: {text}")
    return {("all", "processor time"): text} if late > COST_RATIO_MAX * early else {}


def lasting_growth(cluster, work, n, leak=0, kept=KEPT_BYTES):
    return Life(cluster, work, n, leak, kept).lasting_growth()


def assert_level(cluster, work, kept=KEPT_BYTES, **n_by_form):
    """`short` and `full` give the number of operations in a round."""
    grown = lasting_growth(cluster, work, n_by_form[FORM.name], LEAK, kept)
    if LEAK:
        counts = cluster.heaps[cluster.front].counts
        if counts.leaks_made < counts.leaks_wanted // 10:
            pytest.skip("a leak is made with an allocation, and this work needs next to none")
        assert (cluster.front, "heap") in grown, f"a leak of {LEAK} bytes was not noticed"
    else:
        assert not grown, grown
