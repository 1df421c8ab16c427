"""The bugs of tools/mutate still fit the sources, and a run goes on where an earlier one ended."""

import pathlib
import subprocess

import pytest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]


def fits(patch):
    command = ["patch", "-p1", "--dry-run", "--force", "-i", patch]
    return subprocess.run(command, cwd=REPOSITORY, capture_output=True, check=False).returncode == 0


def test_every_mutation_applies():
    patches = sorted((REPOSITORY / "Tests/Member/SimulationTests/Mutations").glob("*.patch"))
    assert patches
    assert [patch.stem for patch in patches if not fits(patch)] == []


# The only source is the shell script `sim`, and a build copies it. Each bug makes it fail a seed.
PROJECT = f"""
git init --quiet; echo '.build*' >.gitignore
mkdir -p tools Sources Tests/Member/SimulationTests/Mutations
cp {REPOSITORY}/tools/{{mutate,fingerprint}} tools
printf '#!/bin/sh\\n' >Sources/sim
cat >tools/swift-build <<'END'
#!/bin/sh
install -D Sources/sim "../build/$2/sim"
grep -o 'bug-.' Sources/sim >>../built || true
END
chmod +x tools/swift-build
for bug in bug-a bug-b; do
  echo "echo 'seed 1 FAILS: $bug'" | cat Sources/sim - | diff -u -L a/Sources/sim -L b/Sources/sim Sources/sim - \\
    >Tests/Member/SimulationTests/Mutations/$bug.patch || true
done
"""


@pytest.fixture
def mutate(tmp_path):
    """Runs a command of the shell, and returns the bugs that it has built and those that it has hunted."""
    def run(command):
        (tmp_path / ".build/mutate").mkdir(parents=True, exist_ok=True)
        built = tmp_path / ".build/mutate/built"
        built.write_text("")
        printed = subprocess.check_output(["bash", "-ec", command], cwd=tmp_path, text=True)
        hunted = [line.split()[1] for line in printed.splitlines() if line.startswith("| bug-")]
        return sorted(built.read_text().split()), sorted(hunted)

    run(PROJECT)
    return run


BOTH = ["bug-a", "bug-b"]


@pytest.mark.parametrize(("change", "built"), [
    (":", []),
    ("sed -i '1i More words.' Tests/*/*/*/bug-a.patch", ["bug-a"]),
    ("touch Sources/other", BOTH),
    ("tools/mutate --build-only --release bug-b; : >.build/mutate/built", ["bug-b"]),
])
def test_a_bug_is_built_again_only_after_a_change(mutate, change, built):
    assert mutate("tools/mutate --build-only") == (BOTH, [])
    assert mutate(f"{change}; tools/mutate") == (built, BOTH)
    assert mutate("tools/mutate") == ([], [])


@pytest.mark.parametrize(("change", "again"), [(":", ["bug-b"]), ("touch Sources/other", BOTH)])
def test_a_catch_without_a_build_is_noted_only_for_the_same_sources(mutate, change, again):
    mutate("tools/mutate --build-only")
    assert mutate(f"{change}; tools/mutate --no-build bug-a") == ([], ["bug-a"])
    assert mutate("tools/mutate")[1] == again
