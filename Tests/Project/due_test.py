"""tools/due names the checks that the changed paths call for."""

import pathlib
import re
import runpy

import pytest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
TOOL = runpy.run_path(str(REPOSITORY / "tools/due"))


@pytest.mark.parametrize(("path", "commands"), [
    ("docs/tour.md", []), ("Sources/Consensus/RAFT.md", []),
    ("Sources/Consensus/Raft/Raft.swift", ["tools/mutate", "tools/test drills"]),
    ("Sources/C/CPlatform/crc.c", ["tools/test optimised", "tools/test arm64"]),
    ("conf/chart/values.yaml", ["tools/test node"])])
def test_a_change_makes_its_checks_due_and_no_others(path, commands):
    assert list(TOOL["due"]([path])) == commands


def test_each_check_exists_and_has_a_subject():
    paths = [str(each.relative_to(REPOSITORY)) for top in ("Sources", "conf") for each in (REPOSITORY / top).rglob("*")]
    assert TOOL["due"]([*paths, "Package.swift"]).keys() == TOOL["CHECKS"].keys()
    known = re.findall(r"^  ([\w-]+)\)", (REPOSITORY / "tools/test").read_text(), re.MULTILINE)
    assert {each.split()[1] for each in TOOL["CHECKS"] if " " in each} <= set(known)
