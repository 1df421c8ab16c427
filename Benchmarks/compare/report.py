"""Rows kept as JSON, a file per group, and the page made of them."""

import dataclasses
import json
from typing import Any

from chart import HEADLINES, svg
from groups import RECORDED
from rows import Row, amount, number, row_from
from run import RESULTS, ROWS

HEAD = """# Beside {etcd}

The ratio is ours ÷ etcd's: more is better for a rate, and less for everything else. A figure with a range is the median
of several runs. Each link leads to the commands.
"""

METHOD = """
`tools/compare-with-etcd` makes this page, and [README.md](README.md) has the method.
The server is of commit {commit}, and the benchmark of {benchmark}. The machine:
{machine}.
`100 x 10` means 100 connections with 10 calls at a time on each."""

BEHIND = """
## Where etcd is ahead

Under saturated Puts the server that takes more writes also holds more history. A growth is the largest size in the last
third of a run, divided by that in the middle third.
"""

# What has to be equal for rows to stand on one page.
SETTING = ("commit", "benchmark", "etcd", "machine")
# A run is disturbed if the host has taken more than so many percent of a processor.
STOLEN_MAX = 20


class MixedRecords(Exception):
    """The records are not those of one whole comparison."""


def is_kept(name: str, machine: dict[str, Any]) -> bool:
    """Whether an earlier run of the group stays: only one that was disturbed, or had fewer rounds, is replaced."""
    if not (path := ROWS / f"{name}.json").exists():
        return False
    earlier = json.loads(path.read_text())["machine"]
    is_sound = earlier["stolen"] <= STOLEN_MAX and earlier["rounds"] >= machine["rounds"]
    return is_sound and all(earlier.get(key) == machine[key] for key in SETTING)


def save(name, title, rows, machine):
    ROWS.mkdir(parents=True, exist_ok=True)
    lines = ",\n".join(json.dumps(dataclasses.asdict(row)) for row in rows)
    (ROWS / f"{name}.json").write_text(
        f'{{"title": {json.dumps(title)},\n"machine": {json.dumps(machine)},\n"rows": [\n{lines}]}}\n')


def saved():
    """The groups measured so far, in their order."""
    groups = {}
    for name in RECORDED:
        path = ROWS / f"{name}.json"
        if path.exists():
            groups[name] = json.loads(path.read_text())
            groups[name]["rows"] = [row_from(each) for each in groups[name]["rows"]]
    return groups


def whole(groups: dict[str, Any]) -> dict[str, Any]:
    """Returns them if each group of the page is there, with the `SETTING` of the newest. Else raises `MixedRecords`."""
    settings = {name: [group["machine"].get(key) for key in SETTING] for name, group in groups.items()}
    newest = max(groups, key=lambda name: groups[name]["machine"]["date"], default=None)
    if wanted := [name for name in RECORDED if name not in settings or settings[name] != settings[newest]]:
        raise MixedRecords(f"{RESULTS.name} stays as it is, because it shows one build on one machine. "
                           f"To complete the newest run, add --only {','.join(wanted)}")
    return groups


def render() -> None:
    for name, text in pages(whole(saved())).items():
        RESULTS.with_name(name).write_text(text)


def pages(groups: dict[str, Any]) -> dict[str, str]:
    """The page and the chart, by the names of their files."""
    machine = next(iter(groups.values()))["machine"]
    rows = [(name, row) for name, group in groups.items() for row in group["rows"]]
    headlines = [
        (each._replace(title=title), name, row)
        for each in HEADLINES for name, row in rows if (title := each.title_for(row))]
    parts = [HEAD.format(**machine), "| what | ours | etcd | ratio |", "|---|---|---|---|"]
    parts += [f"| [{each.title}](#{name}) | {cells(row)} |" for each, name, row in headlines]
    parts.append(METHOD.format(**machine))
    parts += [BEHIND, *table([(f"[{load_of(row)}](#{name})", row) for name, row in rows if row.is_behind])]
    for name, group in groups.items():
        parts += section(name, group)
    drawn = {each.title: row for each, _, row in headlines if each.is_drawn}
    return {RESULTS.name: "\n".join(parts) + "\n", "chart.svg": svg(drawn, machine["etcd"])}


def load_of(row: Row) -> str:
    return row.what.partition(": ")[0]


def figure_of(row: Row) -> str:
    return row.what.partition(": ")[2] or ("rate" if row.is_rate else "size" if row.unit.endswith("B") else "time")


def cells(row: Row) -> str:
    whose = "" if row.beside == "etcd" else f"*{row.beside}:* "
    ratio = "< 0.01" if 0 < row.ratio < 0.01 else number(row.ratio) if row.median(row.other) else ""
    return f"{amount(row.ours, row.unit)} | {whose}{amount(row.other, row.unit)} | {ratio}"


def table(rows: list[tuple[str, Row]]) -> list[str]:
    """The rows of a load stand together, and only the first one names it."""
    lines = ["| load | what | ours | etcd | ratio |", "|---|---|---|---|---|"]
    for load in dict(rows):
        own = (row for each, row in rows if each == load)
        lines += [f"| {'' if place else load} | {figure_of(row)} | {cells(row)} |" for place, row in enumerate(own)]
    return lines


def verdict(checks: list[Row]) -> list[str]:
    bounds = ", ".join(dict.fromkeys(f"{figure_of(row)} {row.target.text(row).strip()}" for row in checks))
    if missed := [f"- {row.what} is {amount(row.ours, '')}" for row in checks if row.verdict == "misses"]:
        return [f"**Checks missed: {len(missed)} of {len(checks)}** ({bounds}).\n", *missed, ""]
    return [f"**All checks hold** ({bounds}).\n"] if checks else []


def section(name: str, group: dict[str, Any]) -> list[str]:
    machine, rows = group["machine"], [row for row in group["rows"] if not row.is_check]
    numbers = {command: index for index, command in enumerate(dict.fromkeys(row.command for row in rows), 1)}
    loads = [(load_of(row) + (f" ({numbers[row.command]})" if len(numbers) > 1 else ""), row) for row in rows]
    return [
        f"\n## {name}\n", f"{group['title']}\n", *verdict([row for row in group["rows"] if row.is_check]),
        *table(loads), "", *(f"{index}. `{command}`" for command, index in numbers.items()),
        f"\n{machine['date']}. A sync of the disk took {machine['sync']} us. Other "
        f"programs used {machine['others']} % of a processor, and the host {machine['stolen']} %."]
