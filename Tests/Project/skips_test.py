"""With CI=true an acceptance test may be skipped only for a reason that Tests/Acceptance/conftest.py lists."""

import pathlib
import shutil
import subprocess
import sys

import pytest

CONFTEST = pathlib.Path(__file__).resolve().parents[1] / "Acceptance/conftest.py"


@pytest.mark.parametrize("source", [
    "def test_b(): pytest.skip({!r})",
    "@pytest.mark.skipif(True, reason={!r})\ndef test_b(): pass",
    "pytest.skip({!r}, allow_module_level=True)",
], ids=["call", "marker", "module"])
@pytest.mark.parametrize("ci, reason, passes", [
    ("true", "no reason at all", False), ("true", "there is no pwsh", True), ("", "no reason at all", True)])
def test_a_skip_fails_the_run_in_ci_unless_its_reason_is_listed(tmp_path, source, ci, reason, passes):
    shutil.copy(CONFTEST, tmp_path)
    (tmp_path / "a_test.py").write_text("def test_a(): pass\n")
    (tmp_path / "b_test.py").write_text(f"import pytest\n{source.format(reason)}\n")
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-ra"], cwd=tmp_path, env={"CI": ci, "PYTHONPATH": str(CONFTEST.parent)},
        capture_output=True, text=True, check=False)
    assert (done.returncode == 0) == passes and reason in done.stdout, done.stdout
