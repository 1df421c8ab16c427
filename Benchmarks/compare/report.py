"""Rows kept as JSON, a file per group, and the page made of the newest of each."""

import dataclasses
import json
import re

from groups import GROUPS
from rows import number, row_from
from run import RESULTS, ROWS

HEAD = """# Beside etcd

Made by `tools/compare-with-etcd`; `Benchmarks/README.md` says how. Ours and etcd run in the same minutes on the same
machine and disk, with the server on one core (unless a group says otherwise) and the load on the other, and take their
turns round by round. A value is the median of the rounds; the spread is the least and the greatest ratio of one round.
`SERVER` in a command stands for either server; every load is started with `taskset` on its core, h2load with the
headers of gRPC.
"""

BOTTLENECK = """
The generator has one core as well: our `benchmark` needs some microseconds for a Put (the last row of one-member says
how many), h2load about as many. Where ours answers near 100,000 requests/s the generator is as busy as the server, and
the ratio of requests/s is a lower bound. Compare the server's CPU per request there.
"""


def save(name, title, rows, machine):
    ROWS.mkdir(parents=True, exist_ok=True)
    group = {"title": title, "machine": machine, "rows": [dataclasses.asdict(row) for row in rows]}
    (ROWS / f"{name}.json").write_text(json.dumps(group, indent=1, ensure_ascii=False))


def saved():
    """The groups measured so far, in their order."""
    groups = {}
    for name in GROUPS:
        path = ROWS / f"{name}.json"
        if path.exists():
            groups[name] = json.loads(path.read_text())
            groups[name]["rows"] = [row_from(each) for each in groups[name]["rows"]]
    return groups


def render():
    """Makes the page of the groups measured here. Of the others it keeps what it has."""
    groups = saved()
    page = Page(RESULTS.read_text() if RESULTS.exists() else "", groups)
    parts = [HEAD, *programs(groups, page), BOTTLENECK, *targets(groups, page), *worse(groups, page)]
    for name in GROUPS:
        parts += section(name, groups[name]) if name in groups else page.section(name)
    RESULTS.write_text("\n".join(parts) + "\n")


class Page:
    """What the page has of groups that were not measured here."""

    def __init__(self, text, measured):
        self.head, *sections = re.split(r"\n+## ", text.rstrip("\n"))
        self.sections = {each.partition("\n")[0]: each for each in sections}
        self.kept = [name for name in GROUPS if name in self.sections and name not in measured]

    def section(self, name):
        return [f"\n## {self.sections[name]}"] if name in self.kept else []

    def rows(self, title, name):
        """The lines about a group in the table of that section."""
        found = [text for key, text in self.sections.items() if key.startswith(title) and name in self.kept]
        return [line for text in found for line in text.splitlines() if line.endswith(f"| [{name}](#{name}) |")]

    def programs(self, title):
        """Values of the list at the top, each with the kept groups that it names. The first names none."""
        values = {}
        for value, named in re.findall(rf"^- {title}: (.*?)(?: \(([a-z, -]+)\))?$", self.head, re.M):
            names = [name for name in named.split(", ") if name in self.kept]
            if names or self.kept and not named:
                values[value] = names
        return values


def programs(groups, page):
    """The machines and programs, each once. Where there are several, the later ones name their groups."""
    lines = []
    for key, title in (("machine", "Machine"), ("etcd", "Beside"), ("swift", "Compiler"), ("h2load", "Generator")):
        known = page.programs(title)
        values = dict.fromkeys([*known, *(group["machine"][key] for group in groups.values())])
        for place, value in enumerate(values):
            names = [name for name, group in groups.items() if group["machine"][key] == value] + known.get(value, [])
            lines.append(f"- {title}: {value}" + (f" ({', '.join(names)})" if place > 0 else ""))
    syncs = [group["machine"]["sync"] for group in groups.values()]
    for value in page.programs("Disk"):
        syncs += map(int, re.search(r"(\d+)-(\d+) us", value).groups())
    lines.append(f"- Disk: pwrite and fdatasync of 384 bytes took a median of {min(syncs)}-{max(syncs)} us")
    return lines


def targets(groups, page):
    lines = []
    for name in GROUPS:
        lines += page.rows("Targets", name)
        for row in groups[name]["rows"] if name in groups else []:
            if row.target:
                value = f"{row.ratio:.2f}" if row.target.of == "ratio" else f"{number(row.median(row.ours))} {row.unit}"
                beside = "" if row.beside == "etcd" or row.target.of == "ours" else f" (÷ {row.beside})"
                lines.append(f"| {row.what}{unit_of(row)} | {value}{beside} | {row.target.text(row)} | {verdict(row)} "
                             f"| [{name}](#{name}) |")
    holding = sum("| holds |" in line for line in lines)
    return [f"\n## Targets: {holding} of {len(lines)} hold\n", "| what | ours ÷ etcd | target | | group |",
            "|---|---|---|---|---|", *lines]


def worse(groups, page):
    lines = []
    for name in GROUPS:
        lines += page.rows("Where etcd", name)
        lines += [f"| {row.what}{unit_of(row)} | {number(row.median(row.ours))} | {number(row.median(row.other))} "
                  f"| {row.ratio:.2f} | [{name}](#{name}) |"
                  for row in (groups[name]["rows"] if name in groups else []) if row.is_worse]
    if not lines:
        return ["\n## Where etcd is better by more than a tenth\n", "Nowhere in these rows."]
    return ["\n## Where etcd is better by more than a tenth\n", "| what | ours | etcd | ours ÷ etcd | group |",
            "|---|---|---|---|---|", *lines]


def unit_of(row):
    return f" ({row.unit})" if row.unit else ""


def verdict(row):
    return "**misses**" if row.verdict == "misses" else row.verdict


def section(name, group):
    machine, rows = group["machine"], group["rows"]
    commands = list(dict.fromkeys(row.command for row in rows))
    lines = [f"\n## {name}\n", f"{group['title']} Measured {machine['date']}, sources of {machine['commit']}; a sync "
             f"of the disk took {machine['sync']} us, other programs used {machine['others']} % of a processor and "
             f"the host {machine['stolen']} %.\n",
             "| what | unit | ours | etcd | ours ÷ etcd | spread | target | by |", "|---|---|---|---|---|---|---|---|"]
    for row in rows:
        other = number(row.median(row.other)) + ("" if row.beside == "etcd" else f" ({row.beside})")
        spread = "{:.2f}-{:.2f}".format(*row.spread) if len(row.ours) > 1 else ""
        target = f"{row.target.text(row)} {verdict(row)}" if row.target else ""
        lines.append(f"| {row.what} | {row.unit} | {number(row.median(row.ours))} | {other} | {row.ratio:.2f} "
                     f"| {spread} | {target} | {commands.index(row.command) + 1} |")
    lines.append("")
    lines += [f"{index}. `{command}`" for index, command in enumerate(commands, 1)]
    return lines
