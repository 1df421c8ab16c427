"""The headline figures, and the README's chart of them."""

import dataclasses
import html

from rows import Row, number

WIDTH, BARS_LEFT, BARS_WIDTH, FIGURE_HEIGHT, MARGIN = 720, 110, 480, 72, 14
COLOURS = ("#0b6bcb", "#9aa4af")

# By the title of a row: an operator's words for it, their unit, and the factor that leads there.
HEADLINES = {
    "saturated Puts of 10,000 bytes": ("Writes of 10 KB, the size of a Pod", "a second", 1),
    "saturated Puts of 485 bytes": ("Small writes", "a second", 1),
    "linearizable Range of one key, 100 x 10": ("Reads of one key", "a second", 1),
    "1,000 Puts/s of 4,100 bytes on 60,000 keys: p99": ("p99 of three members at 1,000 writes a second", "ms", 0.001),
    "start after kill -9, 1,000,000 keys": ("Start after a crash, with a million keys", "s", 1),
    "anonymous memory, 1,000,000 keys, before a restart": ("Memory for a million keys, without page cache", "MiB", 1),
}


@dataclasses.dataclass
class Figure:
    title: str
    unit: str
    # Ours, and etcd's.
    values: list[float]


def headlines(rows: list[Row]) -> list[Figure]:
    return [
        Figure(title, unit, [row.median(row.ours) * factor, row.median(row.other) * factor])
        for what, (title, unit, factor) in HEADLINES.items() for row in rows if row.what == what]


def text(x: float, y: float, content: str, style: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}"{style}>{html.escape(content)}</text>'


def svg(figures: list[Figure], etcd: str) -> str:
    """Two bars for each figure, on a scale of their own that begins at zero."""
    height = len(figures) * FIGURE_HEIGHT + MARGIN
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
    return "\n".join([*lines, "</svg>\n"])
