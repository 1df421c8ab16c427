"""Reads what the programs print for --help, which they make from their tables of flags and commands.

The server, etcdctl and the programs that use swift-argument-parser each have their own layout. All three have text at
the margin, and indented lists under headings.
"""

import dataclasses
import re
import subprocess
from collections.abc import Iterator

# The pages that no list of commands leads to.
UNLISTED = {"etcd": [["gateway", "start"], ["grpc-proxy", "start"]]}
# A term, and the beginning of its description if that is on the same line. One blank is all that parts them after a
# term that fills its column.
ENTRY = re.compile(r"(?: {2}| {6}(?=--))(\S.*?)(?:(?: {2,}|(?<=[a-z>]) (?=[A-Z][a-z]))(\S.*))?")


@dataclasses.dataclass
class Entry:
    term: str
    description: str


@dataclasses.dataclass
class Section:
    heading: str
    entries: list[Entry]


@dataclasses.dataclass
class Page:
    """The help of one command. A part that is a string is a line of text; an empty one ends a paragraph."""

    words: list[str]
    parts: list[str | Section]

    @property
    def sections(self) -> list[Section]:
        return [each for each in self.parts if isinstance(each, Section)]


def read(program: str, words: list[str]) -> Page:
    # `etcdctl options` prints the flags that all commands have, which no help does.
    arguments = words if words == ["options"] else [*words, "--help"]
    text = subprocess.check_output([program, *arguments], text=True, stderr=subprocess.STDOUT, env={})
    parts: list[str | Section] = []
    for line in filter(None, re.split(r"\n+(?= )|\n(?!\n)", text)):
        last = parts[-1] if parts else None
        entry = ENTRY.fullmatch(line.rstrip())
        if entry and isinstance(last, str) and last:
            last = parts[-1] = Section(last.removesuffix(":"), [])
        if entry and isinstance(last, Section):
            last.entries.append(Entry(entry[1], entry[2] or ""))
        elif line.startswith(" ") and isinstance(last, Section):
            last.entries[-1].description = f"{last.entries[-1].description} {line.strip()}".strip()
        else:
            parts.append(line.rstrip())
        if line.endswith("\n"):
            parts.append("")
    return Page(words, parts)


def read_all(program: str, name: str, words: list[str]) -> Iterator[Page]:
    """The help of a command, and that of all commands below it. `name` is the program's."""
    page = read(program, words)
    yield page
    below = [
        [*words, entry.term]
        for section in page.sections if section.heading.lower().endswith("commands")
        for entry in section.entries if re.fullmatch(r"[a-z-]+", entry.term)]
    for each in below + ([] if words else UNLISTED.get(name, [])):
        yield from read_all(program, name, each)
