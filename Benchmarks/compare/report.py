"""Rows kept as JSON, a file per group, and the page made of the newest of each."""

import dataclasses
import json
from typing import Any

from chart import headlines, svg
from groups import GROUPS, ROUTINE
from rows import Row, number, row_from
from run import RESULTS, ROWS

HEAD = """# Beside {etcd}

Made by `tools/compare-with-etcd` from the sources of {commit}; [README.md](README.md) has the method. The machine:
{machine}. `100 x 10` means 100 connections with 10 calls at a time on each."""

BEHIND = """
## Where etcd is ahead

Every row in which etcd is better by more than a tenth. Under saturated Puts the server that takes more writes also
holds more history.
"""

# What has to be equal for rows to stand on one page.
SETTING = ("commit", "etcd", "machine")
# A run is disturbed if the host has taken more than so many percent of a processor.
STOLEN_MAX = 20


def is_kept(name: str, machine: dict[str, Any]) -> bool:
    """Whether an earlier run of the group stays: only one that was disturbed, or had fewer rounds, is replaced."""
    if not (path := ROWS / f"{name}.json").exists():
        return False
    earlier = json.loads(path.read_text())["machine"]
    is_sound = earlier["stolen"] <= STOLEN_MAX and earlier["rounds"] >= machine["rounds"]
    return is_sound and all(earlier[key] == machine[key] for key in SETTING)


def save(name, title, rows, machine):
    ROWS.mkdir(parents=True, exist_ok=True)
    group = {"title": title, "machine": machine, "rows": [dataclasses.asdict(row) for row in rows]}
    (ROWS / f"{name}.json").write_text(json.dumps(group, indent=1, ensure_ascii=False))


def saved():
    """The groups measured so far, in their order, with the same two programs and machine as the newest."""
    groups = {}
    for name in GROUPS:
        path = ROWS / f"{name}.json"
        if path.exists():
            groups[name] = json.loads(path.read_text())
            groups[name]["rows"] = [row_from(each) for each in groups[name]["rows"]]
    newest = max(groups.values(), key=lambda group: group["machine"]["date"], default=None)
    return {name: group for name, group in groups.items()
            if all(group["machine"][key] == newest["machine"][key] for key in SETTING)}


def render():
    """Makes the page and the chart."""
    if not (groups := saved()):
        raise SystemExit(f"no rows are kept in {ROWS}")
    machine = next(iter(groups.values()))["machine"]
    rows = [row for group in groups.values() for row in group["rows"]]
    RESULTS.with_name("chart.svg").write_text(svg(headlines(rows), machine["etcd"]))
    parts = [HEAD.format(**machine), BEHIND, *(
        f"- [{name}](#{name}): {row.what}"
        for name, group in groups.items() for row in group["rows"] if row.advantage < 1 / 1.1)]
    if missing := [name for name in ROUTINE if name not in groups]:
        parts.append(f"\nNot measured with this build: {', '.join(missing)}.")
    for name, group in groups.items():
        parts += section(name, group)
    RESULTS.write_text("\n".join(parts) + "\n")


def with_range(values: list[float]) -> str:
    """The median, and the range if there were several rounds."""
    bounds = f" ({number(min(values))} to {number(max(values))})" if len(values) > 1 else ""
    return f"{number(Row.median(values))}{bounds}"


def section(name, group):
    machine, rows = group["machine"], group["rows"]
    commands = list(dict.fromkeys(row.command for row in rows))
    warmth = "warm" if GROUPS[name].is_warm else "cold"
    lines = [f"\n## {name}\n", f"{group['title']} It is {warmth}. Measured {machine['date']}; a sync "
             f"of the disk took {machine['sync']} us, other programs used {machine['others']} % of a processor and "
             f"the host {machine['stolen']} %. {machine['read']:,} MiB were read from the disks.\n",
             "| what | unit | ours | beside | which has | ratio | by |", "|---|---|---|---|---|---|---|"]
    for row in rows:
        lines.append(f"| {row.what} | {row.unit} | {with_range(row.ours)} | {row.beside} | {with_range(row.other)} "
                     f"| {row.ratio:.2f} | {commands.index(row.command) + 1} |")
    lines.append("")
    lines += [f"{index}. `{command}`" for index, command in enumerate(commands, 1)]
    return lines
