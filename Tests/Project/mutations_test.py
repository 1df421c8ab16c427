"""The bugs of tools/mutate still fit the sources."""

import pathlib
import subprocess

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]


def fits(patch):
    command = ["patch", "-p1", "--dry-run", "--force", "-i", patch]
    return subprocess.run(command, cwd=REPOSITORY, capture_output=True, check=False).returncode == 0


def test_every_mutation_applies():
    patches = sorted((REPOSITORY / "Tests/Member/SimulationTests/Mutations").glob("*.patch"))
    assert patches
    assert [patch.stem for patch in patches if not fits(patch)] == []
