"""`tools/test release` shows all failures in one run, and fails if any stage does."""

import pathlib
import subprocess

import pytest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
RELEASE = """
set -euo pipefail
source tools/stages
step() { [ "$1" != "$BROKEN" ]; echo "done $1"; }
build() { stage building step build; }
slow() { stage waiting step slow; }
last() { stage ending step last; }
both() { side_by_side build slow; }
in_turn both last
"""


@pytest.mark.parametrize("broken", ["", "build", "slow", "last"])
def test_a_stage_stops_at_its_error_and_is_named_and_the_others_run(broken):
    done = subprocess.run(["bash", "-c", f"BROKEN={broken}" + RELEASE], cwd=REPOSITORY, capture_output=True, text=True,
                          check=False)
    steps = {line.split()[1] for line in done.stdout.splitlines() if line.startswith("done ")}
    assert steps == {"build", "slow", "last"} - {broken}
    assert (done.returncode != 0) == (f"FAILED   {broken}" in done.stdout) == bool(broken)
