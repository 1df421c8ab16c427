"""The bugs of tools/mutate still fit the sources, and it tells those that are caught from those that are not."""

import pathlib
import shutil
import subprocess

import pytest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]

# This stands in for the compiler and for `sim`, which passes all seeds but 9 unless it is called by a bug's name.
BUILD = """#!/bin/sh
mkdir -p ../build/release
cat >../build/release/sim <<'END'
#!/bin/sh
case "$0 $*" in
  */seen\\ *) echo 'seed 2 FAILS: a read is stale' ;;
  */trapping\\ *) echo 'seed trapped: 3' ;;
  */unrelated\\ *|*--seed=9) echo 'seed 9 FAILS: a write is lost' ;;
esac
END
chmod +x ../build/release/sim
"""


def test_every_mutation_fits():
    subprocess.run([REPOSITORY / "tools/mutate", "--check"], check=True)


@pytest.fixture
def mutate(tmp_path):
    """Runs the tool in a project with one line of source, and with these edits by the names of their bugs."""
    for folder in ("tools", "Sources", "Tests/Member/SimulationTests"):
        (tmp_path / folder).mkdir(parents=True)
    subprocess.run(["git", "init", "--quiet"], cwd=tmp_path, check=True)
    shutil.copy(REPOSITORY / "tools/mutate", tmp_path / "tools")
    (tmp_path / "tools/swift-build").write_text(BUILD)
    (tmp_path / "tools/swift-build").chmod(0o755)
    (tmp_path / "Sources/a.swift").write_text("take(a + b, a, c)\n")

    def run(**edits):
        (tmp_path / "Tests/Member/SimulationTests/mutations.toml").write_text(
            "".join(f"[{name}]\nfile = 'a.swift'\nedits = ['{edit}']\n" for name, edit in edits.items()))
        return subprocess.run([tmp_path / "tools/mutate"], capture_output=True, text=True, check=False)

    return run


def test_all_bugs_are_in_one_copy_each_behind_its_name(mutate, tmp_path):
    done = mutate(seen="«a → 0» + b", trapping="«→ return»take(")
    assert done.returncode == 0 and "2 of 2 bugs caught" in done.stdout
    copy = (tmp_path / ".build/mutate/tree/Sources/a.swift").read_text()
    assert copy.startswith("if has_trapping { return }\ntake((has_seen ? (0) : (a)) + b, a, c)\n")


@pytest.mark.parametrize(("name", "reason"), [("unseen", "no seed fails"), ("unrelated", "fails without it too")])
def test_a_bug_that_no_seed_shows_is_missed(mutate, name, reason):
    done = mutate(**{name: "«c → 0»"})
    assert done.returncode == 1 and f"MISSED {name}" in done.stdout and reason in done.stdout


@pytest.mark.parametrize(("edits", "complaint"), [
    ({"seen": "«d → 0»"}, "but 0 times"),
    ({"seen": "«b → 0»", "trapping": "«a + b → 0»"}, "two bugs change the same expression"),
])
def test_a_bug_that_does_not_fit_is_refused(mutate, edits, complaint):
    done = mutate(**edits)
    assert done.returncode == 1 and complaint in done.stderr
