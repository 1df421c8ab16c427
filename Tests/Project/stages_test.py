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
        echo '"sim" Benchmarks' >Tests/Acceptance/api/speed_test.py
        echo docs/tour.md >Tests/Acceptance/manual/tour_test.py; git add Other.swift; exit""")
    return run


@pytest.mark.parametrize(("change", "again"), [
    ("git add --all", []),
    ("touch README.md docs/CHANGELOG.md tools/mutate Tests/mutations.toml", []),
    ("touch Benchmarks/RESULTS.md Benchmarks/{chart.svg,recorded/cloud.json}", ["api"]),
    ("touch docs/tour.md", ["manual"]),
    ("touch Tests/Acceptance/api/put_test.py", ["api"]),
    ("touch Tests/Acceptance/conftest.py", ["api", "manual"]),
    ("install -D /dev/null Tests/Storage/StoreTests/PutTests.swift", ["build"]),
    ("install -D /dev/null Tests/Storage/StoreTests/Fixtures/db", ALL),
    ("install -D /dev/null Sources/Member/Simulation/Disk.swift", ["build", "api"]),
    ("echo more >>Main.swift", ALL),
    ("rm Other.swift", ALL),
    ("rm .build/etcd", ["build"]),
    ("echo other >.build/etcd", ["build"]),
    ("PASSED=", ["build", "Acceptance"]),
])
def test_a_change_voids_the_stages_that_depend_on_it(release, change, again):
    assert release() == ALL
    assert release(change) == again


def test_a_build_that_fails_ends_the_run(release):
    assert release("BROKEN=build", status=1) == ["build"]
    assert release() == ALL


@pytest.mark.parametrize("part", ["api", "manual"])
def test_a_run_goes_on_behind_tests_that_fail_and_the_next_repeats_only_those(release, part):
    assert release(f"BROKEN={part}", status=1) == ALL
    assert release() == [part]
