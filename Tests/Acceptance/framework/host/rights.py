"""What the tests may do on this machine. Root in a plain container may not mount, so the uid does not tell."""

import subprocess

import pytest

TRIAL = "unshare --mount --net --pid --fork mount --types tmpfs none /tmp"
needs_namespaces = pytest.mark.skipif(
    subprocess.run(TRIAL, shell=True, capture_output=True, check=False).returncode != 0,
    reason="there is no right to mount and to make namespaces")
