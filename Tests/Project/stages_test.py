"""`tools/test release` goes on behind the stages that have passed with the same sources."""

import pathlib
import subprocess

import pytest

TOOLS = pathlib.Path(__file__).resolve().parents[2] / "tools"
RELEASE = """
set -euo pipefail
source tools/stages
passed=${PASSED-.build/passed}
build() { echo ran build; [ "${BROKEN:-}" != build ]; cat Main.swift >.build/etcd; }
pytest() { echo "ran $(basename "$3")"; [ "$(basename "$3")" != "${BROKEN:-}" ]; }
product=.build/etcd once stage building build
stage testing pytest -m slow Tests/Acceptance
"""
ALL = ["build", "api", "manual"]


@pytest.fixture
def release(tmp_path):
    def run(before=":", status=0):
        done = subprocess.run(["bash", "-ec", before + RELEASE], cwd=tmp_path, capture_output=True, text=True,
                              check=False)
        assert done.returncode == status, done.stderr
        return [line.split()[1] for line in done.stdout.splitlines() if line.startswith("ran ")]

    run(f"""git init --quiet; mkdir -p .build docs tools Benchmarks/recorded Tests/Acceptance/{{api,manual}}
        cp {TOOLS}/{{stages,fingerprint}} tools; echo .build >.gitignore; touch Main.swift Other.swift
        echo docs/tour.md >Tests/Acceptance/manual/tour_test.py; git add Other.swift; exit""")
    return run


@pytest.mark.parametrize(("change", "again"), [
    ("git add --all", []),
    ("touch README.md docs/CHANGELOG.md Benchmarks/RESULTS.md Benchmarks/{chart.svg,recorded/cloud.json}", []),
    ("touch docs/tour.md", ["manual"]),
    ("touch Tests/Acceptance/api/put_test.py", ["api"]),
    ("touch Tests/Acceptance/conftest.py", ALL),
    ("echo more >>Main.swift", ALL),
    ("rm Other.swift", ALL),
    ("rm .build/etcd", ["build"]),
    ("echo other >.build/etcd", ["build"]),
    ("PASSED=", ["build", "Acceptance"]),
])
def test_a_change_voids_the_stages_that_depend_on_it(release, change, again):
    assert release() == ALL
    assert release(change) == again


@pytest.mark.parametrize("place", range(len(ALL)))
def test_a_run_goes_on_with_the_stage_that_has_failed(release, place):
    assert release(f"BROKEN={ALL[place]}", status=1) == ALL[:place + 1]
    assert release() == ALL[place:]
