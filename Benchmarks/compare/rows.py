"""What was measured: rows with a value per round of ours and of the other, their ratio, and what it should be."""

import dataclasses
import statistics

# The units of one kind from the largest down, each with its size.
SCALES = [{"s": 1e6, "ms": 1e3, "us": 1}, {"GiB": 2**20, "MiB": 2**10, "KiB": 1}]


@dataclasses.dataclass
class Target:
    """A bound of the ratio or, where `of` is "ours", of our own value."""

    bound: float
    is_least: bool = False
    of: str = "ratio"

    def holds(self, row):
        value = row.ratio if self.of == "ratio" else row.median(row.ours)
        return value >= self.bound if self.is_least else value <= self.bound

    def text(self, row):
        unit = f" {row.unit}" if self.of == "ours" else ""
        return f"{'≥' if self.is_least else '≤'} {self.bound:g}{unit}"


def at_least(bound):
    return Target(bound, is_least=True)


def at_most(bound):
    return Target(bound)


def ours_at_most(bound):
    """A bound of our value itself, whatever the other's is."""
    return Target(bound, of="ours")


def ours_at_least(bound):
    return Target(bound, is_least=True, of="ours")


@dataclasses.dataclass
class Row:
    """`other` is etcd's, or the limit's that `beside` names."""

    what: str
    unit: str
    ours: list
    other: list
    command: str
    target: Target | None = None
    beside: str = "etcd"

    @staticmethod
    def median(values):
        return statistics.median(values)

    @property
    def ratio(self):
        other = self.median(self.other)
        return quotient(self.median(self.ours), other)

    @property
    def is_check(self) -> bool:
        """A row without a unit only goes into the verdict of its group."""
        return not self.unit

    @property
    def is_rate(self) -> bool:
        return self.unit.endswith("/s")

    @property
    def is_behind(self) -> bool:
        """Whether etcd is better: by anything that the page shows, or in a check by more than a tenth."""
        if self.beside != "etcd" or number(self.median(self.ours)) == number(self.median(self.other)):
            return False
        return bool(self.ratio < 1 if self.is_rate else self.ratio > (1.1 if self.is_check else 1))

    @property
    def verdict(self):
        if self.target is None:
            return ""
        return "holds" if self.target.holds(self) else "misses"

    def line(self):
        """For the terminal."""
        target = f", {self.target.text(self)} {self.verdict}" if self.target else ""
        return (f"{self.what}: {number(self.median(self.ours))} and {number(self.median(self.other))} {self.unit} "
                f"({self.beside}), ratio {self.ratio:.2f}{target}")


class Sheet:
    """The rows of one group, printed as they come."""

    def __init__(self):
        self.rows = []

    def add(self, what, unit, samples, field, command, target=None, beside="etcd"):
        """`samples`: of "ours" and of the other, a sample per round; `field` names or computes the value in one."""
        value = field if callable(field) else lambda sample: getattr(sample, field)
        ours, other = ([float(value(each)) for each in samples[name]] for name in ("ours", beside))
        row = Row(what, unit, ours, other, command, target, beside)
        self.rows.append(row)
        print(f"  {row.line()}", flush=True)

    def add_values(self, what, unit, values, command, target=None, beside="etcd"):
        """One value of "ours" and one of the other."""
        self.add(what, unit, {name: [value] for name, value in values.items()}, float, command, target, beside)


def quotient(ours: float, other: float) -> float:
    """Two counts of zero are equal."""
    if other:
        return ours / other
    return float("inf") if ours else 1.0


def number(value):
    """Three figures, or all before the point."""
    if value >= 100:
        return f"{value:,.0f}"
    if value >= 10:
        return f"{value:.1f}"
    return f"{value:.2f}" if value >= 0.1 else f"{value:.2g}"


def amount(values: list[float], unit: str) -> str:
    """The median in a unit that suits its size, and the range if the rounds differ."""
    median, factor = statistics.median(values), 1.0
    name, slash, rest = unit.partition("/")
    if median and (scale := next((each for each in SCALES if name in each), None)):
        suited = next((each for each, size in scale.items() if median * scale[name] >= size), list(scale)[-1])
        name, factor = suited, scale[name] / scale[suited]
    least, middle, most = (number(each * factor) for each in (min(values), median, max(values)))
    return f"{middle} {name}{slash}{rest}".rstrip() + (f" ({least} to {most})" if least != most else "")


def row_from(fields):
    target = fields.pop("target")
    return Row(**fields, target=Target(**target) if target else None)
