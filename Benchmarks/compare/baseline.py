"""This build beside an earlier one of ours: which rows changed by more than the machine's noise.

Two processes of one program differ by some per cent for as long as they live, and a row depends on who is measured
first. So every pass starts new servers, the builds change places after each, and a pass counts as one sample.
"""

import contextlib
import dataclasses
import io
import math
import statistics

from rows import Sheet, number

TOLERANCE = 1.05
# Student's t for 95 %, by the least number of samples that it is used for.
STUDENT = {2: 12.71, 3: 4.30, 4: 3.18, 5: 2.78, 6: 2.57, 8: 2.36, 10: 2.26, 15: 2.14, 30: 2.05}


@dataclasses.dataclass
class Change:
    """The values of one row in both builds, paired by pass."""

    what: str
    unit: str
    now: list = dataclasses.field(default_factory=list)
    before: list = dataclasses.field(default_factory=list)

    def interval(self):
        """The geometric mean of now ÷ before between the ends of its 95 % interval, or None where there is none."""
        if min(len(self.now), len(self.before)) < 2 or min(self.now + self.before) <= 0:
            return None
        logarithms = [math.log(now / before) for now, before in zip(self.now, self.before)]
        count, mean = len(logarithms), statistics.mean(logarithms)
        student = STUDENT[max(least for least in STUDENT if least <= count)]
        margin = student * statistics.stdev(logarithms) / math.sqrt(count)
        return math.exp(mean - margin), math.exp(mean), math.exp(mean + margin)

    @property
    def verdict(self):
        """Is "holds" or "worse" only if the whole interval lies on that side of the tolerance."""
        if not (interval := self.interval()):
            return "unclear"
        costs = [1 / ratio for ratio in interval] if self.unit.endswith("/s") else interval
        if max(costs) <= TOLERANCE:
            return "holds"
        return "worse" if min(costs) > TOLERANCE else "unclear"

    def line(self):
        ratio = "{1:.2f} ({0:.2f}-{2:.2f})".format(*interval) if (interval := self.interval()) else "no ratio"
        now, before = (number(statistics.median(values)) for values in (self.now, self.before))
        return f"{self.verdict:8}{ratio:18}{self.what}: {now} and {before} {self.unit}"


def changes(group, options, baseline, passes):
    """Runs a group `passes` times with the program `baseline` in the place of etcd, or of ours."""
    found = {}
    for turn in range(passes):
        order = -1 if turn % 2 else 1
        ours, etcd = (options.ours, baseline)[::order]
        sheet = Sheet()
        with contextlib.redirect_stdout(io.StringIO()):
            group(dataclasses.replace(options, ours=ours, etcd=etcd), sheet)
        for place, row in enumerate(sheet.rows):
            change = found.setdefault(place, Change(row.what, row.unit))
            first, second = (change.now, change.before)[::order]
            first.append(row.median(row.ours))
            # A row beside a floor measures one build in a pass.
            if row.beside == "etcd":
                second.append(row.median(row.other))
    return list(found.values())
