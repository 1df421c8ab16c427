"""Rows kept as JSON, a file per group, and the page made of the newest of each."""

import dataclasses
import json

from chart import headlines, svg
from groups import GROUPS
from rows import number, row_from
from run import RESULTS, ROWS

HEAD = """# Beside {etcd}

Made by `tools/compare-with-etcd` from the sources of {commit}; [README.md](README.md) has the method. The machine:
{machine}. `100 x 10` means 100 connections with 10 calls at a time on each."""

BEHIND = """
## Where etcd is ahead

Every row in which etcd is better by more than a tenth. Under saturated Puts the server that takes more writes also
holds more history.
"""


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
            if all(group["machine"][key] == newest["machine"][key] for key in ("commit", "etcd", "machine"))}


def render():
    """Makes the page and the chart."""
    if not (groups := saved()):
        raise SystemExit(f"no rows are kept in {ROWS}")
    machine = next(iter(groups.values()))["machine"]
    rows = [row for group in groups.values() for row in group["rows"]]
    RESULTS.with_name("chart.svg").write_text(svg(headlines(rows), machine["etcd"]))
    parts = [
        HEAD.format(**machine), "\n## Where we are ahead\n", "The first such row of each load.\n",
        *overview(groups, ahead), BEHIND, *overview(groups, lambda rows: [r for r in rows if r.advantage < 1 / 1.1])]
    if missing := [name for name in GROUPS if name not in groups]:
        parts.append(f"\nNot measured with this build: {', '.join(missing)}.")
    for name, group in groups.items():
        parts += section(name, group)
    RESULTS.write_text("\n".join(parts) + "\n")


def ahead(rows):
    first = {}
    for row in rows:
        if row.advantage > 1.1:
            first.setdefault(row.command, row)
    return first.values()


def overview(groups, choose):
    return ["| what | ours | etcd | ours ÷ etcd | group |", "|---|---|---|---|---|", *(
        f"| {row.what} ({row.unit}) | {number(row.median(row.ours))} | {number(row.median(row.other))} "
        f"| {row.ratio:.2f} | [{name}](#{name}) |" for name, group in groups.items() for row in choose(group["rows"]))]


def section(name, group):
    machine, rows = group["machine"], group["rows"]
    commands = list(dict.fromkeys(row.command for row in rows))
    lines = [f"\n## {name}\n", f"{group['title']} Measured {machine['date']}; a sync "
             f"of the disk took {machine['sync']} us, other programs used {machine['others']} % of a processor and "
             f"the host {machine['stolen']} %. {machine['read']:,} MiB were read from the disks.\n",
             "| what | unit | ours | etcd | ours ÷ etcd | spread | by |", "|---|---|---|---|---|---|---|"]
    for row in rows:
        other = number(row.median(row.other)) + ("" if row.beside == "etcd" else f" ({row.beside})")
        spread = "{:.2f}-{:.2f}".format(*row.spread) if len(row.ours) > 1 else ""
        lines.append(f"| {row.what} | {row.unit} | {number(row.median(row.ours))} | {other} | {row.ratio:.2f} "
                     f"| {spread} | {commands.index(row.command) + 1} |")
    lines.append("")
    lines += [f"{index}. `{command}`" for index, command in enumerate(commands, 1)]
    return lines
