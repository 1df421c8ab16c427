"""The headline figures, and the README's chart of them."""

import html
import re
import typing

from rows import Row, amount

WIDTH, BARS_LEFT, BARS_WIDTH, FIGURE_HEIGHT, MARGIN = 720, 110, 310, 68, 14
COLOURS = ("#0b6bcb", "#9aa4af")
SETTINGS = "Defaults, but both have --memory-mlock, a larger quota, and with TLS a port of their own for HTTP."


class Headline(typing.NamedTuple):
    """An operator's words for the row that is named `what`. A `{}` in both stands for the same text."""

    title: str
    what: str
    is_drawn: bool = False

    def title_for(self, row: Row) -> str | None:
        found = re.fullmatch(re.escape(self.what).replace(re.escape("{}"), "(.*)"), row.what)
        return self.title.format(*found.groups()) if found else None


CLOUD, IN_CLOUD = "3 members, TLS, 125 MiB/s", "three members, TLS, cloud volumes"
LARGE, STEADY = "saturated Puts of 10,000", f"300 Puts/s of 4,100 bytes, {CLOUD}"
OF_ALL = "of a client of all three"
HEADLINES = [
    Headline("Failed calls while the leader's disk hangs", f"the leader's volume hangs: failed calls {OF_ALL}", True),
    Headline("Longest call when the leader's process is killed", f"the leader is killed: longest call {OF_ALL}", True),
    Headline("Median call at a follower whose disk takes 200 ms",
             "a follower's volume takes 200 ms: median call of a client of only that member", True),
    Headline("Failed calls under a flood, while one disk has half the speed",
             f"a follower's volume has 15 MiB/s, and the others 30: failed calls {OF_ALL}"),
    Headline(f"Small writes: {IN_CLOUD}", f"saturated Puts of 485 bytes, {CLOUD}", True),
    Headline(f"Writes of 10 KB: {IN_CLOUD}", f"{LARGE} bytes, {CLOUD}", True),
    Headline("Writes of 10 KB: one member, cloud volume", f"{LARGE} bytes, 125 MiB/s, lz4: rate"),
    Headline("Encrypted writes of 10 KB: one member, 40 MiB/s", f"{LARGE} incompressible bytes, 40 MiB/s, lz4: rate"),
    Headline(f"p99 at 300 writes a second: {IN_CLOUD}", f"{STEADY}: p99", True),
    Headline("Processor time at that load", f"{STEADY}: CPU of all members"),
    Headline("Memory at that load, without page cache", f"{STEADY}: memory, largest", True),
    Headline("A write at a follower: three members, 10 ms apart", "3 members, 10 ms apart: write at a follower", True),
    Headline("Memory with a million keys", "anonymous memory, 1,000,000 keys, before a restart"),
    Headline("Reads of one key: one member, TLS", "linearizable Range of one key over TLS 1.3, 100 x 10", True),
    Headline("Reads of 1,000 keys: one member", "linearizable Range of 1000 keys, 10 x 1"),
    Headline("Events for 100 watchers: one member",
             "100 watchers of one key on 100 connections, puts of 10 clients as fast as they go"),
    Headline("From a reboot to a list of 300 MB: one member", "30,000 values of 10,000 bytes, rebooted: a list", True),
    Headline("Start after a crash, with a million keys", "start after kill -9, 1,000,000 keys"),
    Headline("Until a new member with 300 MB serves", "a new member with 300 MB: serves after"),
    Headline("Processor time, our best case: {}", "the best row ({}): CPU", True),
    Headline("Processor time, the median case: {}", "the median row ({}): CPU"),
    Headline("Processor time, our worst case: {}", "the worst row ({}): CPU", True),
]


def text(x: float, y: float, content: str, style: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}"{style}>{html.escape(content)}</text>'


def svg(figures: dict[str, Row], etcd: str) -> str:
    """Two bars for each figure, on a scale of their own that begins at zero."""
    height = len(figures) * FIGURE_HEIGHT + 3 * MARGIN
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}"',
        ' font-family="sans-serif" font-size="13" fill="#1f2328">', '<rect width="100%" height="100%" fill="#fff"/>']
    for place, (title, row) in enumerate(figures.items()):
        top, better = MARGIN + place * FIGURE_HEIGHT, "more" if row.is_rate else "less"
        lines += [
            text(MARGIN, top + 12, f"\n{title}\n", ' font-weight="bold"'),
            text(WIDTH - MARGIN, top + 12, f"{better} is better", ' text-anchor="end" fill="#59636e"')]
        largest = max(row.median(row.ours), row.median(row.other)) or 1
        for side, (name, values) in enumerate((("swift-etcd", row.ours), (etcd, row.other))):
            y, width = top + 20 + 19 * side, BARS_WIDTH * row.median(values) / largest
            lines += [
                text(MARGIN, y + 12, name), text(BARS_LEFT + width + 6, y + 12, amount(values, row.unit)),
                f'<rect x="{BARS_LEFT}" y="{y}" width="{width:.0f}" height="15" fill="{COLOURS[side]}"/>']
    footer = text(MARGIN, height - MARGIN, f"\n{SETTINGS}\n", ' fill="#59636e" font-size="12"')
    return "\n".join([*lines, footer, "</svg>\n"])
