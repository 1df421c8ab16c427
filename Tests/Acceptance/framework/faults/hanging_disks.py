"""Clusters in which the syncs of a member can be made to hang."""

import pathlib
import subprocess
import tempfile

import pytest

from framework.members.clusters import Cluster

SHIM = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>
static int synced(const char *name, int descriptor) {
    int (*next)(int) = (int (*)(int))dlsym(RTLD_NEXT, name);
    while (access(getenv("HANG_WHILE"), F_OK) == 0) usleep(10000);
    return next(descriptor);
}
int fdatasync(int descriptor) { return synced("fdatasync", descriptor); }
int fsync(int descriptor) { return synced("fsync", descriptor); }
"""


@pytest.fixture(scope="module")
def shim():
    with tempfile.TemporaryDirectory(prefix="etcd-hang-") as folder:
        source, library = pathlib.Path(folder) / "shim.c", pathlib.Path(folder) / "shim.so"
        source.write_text(SHIM)
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source, "-ldl"], check=True)
        yield library


class HangingCluster(Cluster):
    """Members whose disks hang from `hang` to `release`."""

    def __init__(self, shim, *flags, **options):
        super().__init__("--log-level=warn", *flags, **options)
        for each in self.members:
            each.environment = {"LD_PRELOAD": str(shim), "HANG_WHILE": str(self.folder / f"{each.name}.hangs")}

    def hang(self, member):
        pathlib.Path(member.environment["HANG_WHILE"]).touch()

    def release(self, member):
        pathlib.Path(member.environment["HANG_WHILE"]).unlink(missing_ok=True)
