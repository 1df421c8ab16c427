"""What differs between the releases of etcd that may be the judge."""

import re
import subprocess

import pytest

from framework.members.servers import REAL, minor_of

# For tests of the v2 API, and of faults that later releases have mended.
needs_3_5 = pytest.mark.skipif(minor_of(REAL) != 5, reason="the judge is not 3.5")


def spelled_for(binary, flags):
    """From 3.6 on, the flags that were experimental have names without that word."""
    return flags.replace("--experimental-", "--") if minor_of(binary) >= 6 else flags


def go_minor(binary):
    """26 for an etcd that Go 1.26 has built."""
    return int(re.search(r"go1\.(\d+)", subprocess.check_output([binary, "--version"], text=True))[1])
