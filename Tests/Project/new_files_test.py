"""tools/new-files tells the files that the linters must see from the older ones, which may have moved."""

import pathlib
import subprocess

import pytest

TOOL = pathlib.Path(__file__).resolve().parents[2] / "tools/new-files"


def shell(folder, script):
    commit = "commit() { git add --all && git -c user.name=test -c user.email=test commit --quiet --message=m; }"
    return subprocess.check_output(["bash", "-ec", f"{commit}\n{script}"], cwd=folder, text=True)


@pytest.fixture
def repository(tmp_path):
    shell(tmp_path, "git init --quiet; mkdir a b; seq 100 >a/Old.swift; commit; git tag base")
    return tmp_path


@pytest.mark.parametrize("change, new", [
    ("echo more >>a/Old.swift; commit", []),
    ("echo new >a/New.swift; commit; echo later >b/Untracked.swift", ["a/New.swift", "b/Untracked.swift"]),
    ("echo new >a/New.swift; commit; git mv a/New.swift b; commit", ["b/New.swift"]),
    ("echo new >a/New.swift; commit; rm a/New.swift", []),
    ("echo namesake >b/Old.swift; commit", ["b/Old.swift"]),
    ("git mv a/Old.swift b", []),
    ("git mv a/Old.swift b/Renamed.swift", []),
    ("rm a/Old.swift; echo rewritten >b/Old.swift; commit", ["b/Old.swift"]),
    ("rm a/Old.swift; commit; echo namesake >b/Old.swift; commit", ["b/Old.swift"]),
    ("rm a/Old.swift; commit; echo namesake >a/Old.swift", ["a/Old.swift"]),
    ("echo namesake >b/Old.swift; commit; rm a/Old.swift; commit", ["b/Old.swift"]),
    ("git mv a/Old.swift b/Renamed.swift; commit; echo rewritten >b/Renamed.swift; commit", []),
    ("git mv a/Old.swift a/Renamed.swift; commit; echo namesake >b/Old.swift", ["b/Old.swift"]),
])
def test_a_file_is_new_unless_it_was_there_or_was_moved(repository, change, new):
    assert shell(repository, f"{change}; {TOOL} base").split() == new


def test_a_shallow_clone_says_what_it_cannot_see(repository):
    shell(repository, "echo new >a/New.swift; commit; git clone --quiet --depth=1 file://$PWD shallow")
    said = shell(repository / "shallow", f"echo later >a/Later.swift; {TOOL} base 2>&1").splitlines()
    assert "git fetch --unshallow" in said[0]
    assert said[1:] == ["a/Later.swift"]
