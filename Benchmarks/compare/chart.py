"""The headline figures, and the README's chart of them."""

import dataclasses
import html

from rows import Row, number

WIDTH, BARS_LEFT, BARS_WIDTH, FIGURE_HEIGHT, MARGIN = 720, 110, 480, 72, 14
COLOURS = ("#0b6bcb", "#9aa4af")

ROUNDS_MIN = 3
CLOUD, IN_CLOUD = "3 members, TLS, 125 MiB/s", "three members, TLS, cloud volumes"

# By the title of a row: an operator's words for it, their unit, and the factor that leads there.
HEADLINES = {
    f"saturated Puts of 10,000 bytes, {CLOUD}": (f"Writes of 10 KB: {IN_CLOUD}", "a second", 1),
    f"saturated Puts of 485 bytes, {CLOUD}": (f"Small writes: {IN_CLOUD}", "a second", 1),
    f"300 Puts/s of 4,100 bytes, {CLOUD}: p99": (f"p99 at 300 writes a second: {IN_CLOUD}", "ms", 0.001),
    f"300 Puts/s of 4,100 bytes, {CLOUD}: memory, largest": ("Memory at that load, without page cache", "MiB", 1),
    "linearizable Range of one key over TLS 1.3, 100 x 10": ("Reads of one key: one member, TLS", "a second", 1),
    "30,000 values of 10,000 bytes, rebooted: a list": ("From a reboot to a list of 300 MB: one member", "s", 1),
}
SETTINGS = "Both have --memory-mlock, a port of their own for HTTP, and kubeadm's --snapshot-count for writes."


@dataclasses.dataclass
class Figure:
    title: str
    unit: str
    # Ours, and etcd's.
    values: list[float]


def headlines(rows: list[Row]) -> list[Figure]:
    return [
        Figure(title, unit, [row.median(row.ours) * factor, row.median(row.other) * factor])
        for what, (title, unit, factor) in HEADLINES.items() for row in rows
        if row.what == what and min(len(row.ours), len(row.other)) >= ROUNDS_MIN]


def text(x: float, y: float, content: str, style: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}"{style}>{html.escape(content)}</text>'


def svg(figures: list[Figure], etcd: str) -> str:
    """Two bars for each figure, on a scale of their own that begins at zero."""
    height = len(figures) * FIGURE_HEIGHT + 3 * MARGIN
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}"',
        ' font-family="sans-serif" font-size="13" fill="#1f2328">', '<rect width="100%" height="100%" fill="#fff"/>']
    for place, figure in enumerate(figures):
        top, better = MARGIN + place * FIGURE_HEIGHT, "more" if figure.unit == "a second" else "less"
        lines += [
            text(MARGIN, top + 12, figure.title, ' font-weight="bold"'),
            text(WIDTH - MARGIN, top + 12, f"{better} is better", ' text-anchor="end" fill="#59636e"')]
        for side, (name, value) in enumerate(zip(("swift-etcd", etcd), figure.values, strict=True)):
            y, width = top + 20 + 19 * side, BARS_WIDTH * value / max(figure.values)
            lines += [
                text(MARGIN, y + 12, name), text(BARS_LEFT + width + 6, y + 12, f"{number(value)} {figure.unit}"),
                f'<rect x="{BARS_LEFT}" y="{y}" width="{width:.0f}" height="15" fill="{COLOURS[side]}"/>']
    footer = text(MARGIN, height - MARGIN, f"\n{SETTINGS}\n", ' fill="#59636e" font-size="12"')
    return "\n".join([*lines, footer, "</svg>\n"])
