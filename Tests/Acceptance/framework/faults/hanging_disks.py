"""Clusters in which the syncs of a member can be made slow, or to hang."""

import contextlib
import pathlib
import subprocess
import tempfile

import pytest

from framework.members.clusters import Cluster

SHIM = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
// The seconds in the file. An empty one means for as long as it is there.
static double delay(void) {
    FILE *file = fopen(getenv("HANG_WHILE"), "re");
    double seconds;
    if (!file) return 0;
    if (fscanf(file, "%lf", &seconds) != 1) seconds = INFINITY;
    fclose(file);
    return seconds;
}
static int synced(const char *name, int descriptor) {
    int (*next)(int) = (int (*)(int))dlsym(RTLD_NEXT, name);
    for (double waited = 0; waited < delay(); waited += 0.01) usleep(10000);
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

    @contextlib.contextmanager
    def delayed(self, member, seconds):
        """Each sync of the member takes so much longer while `with` lasts. With `math.inf` it hangs."""
        pathlib.Path(member.environment["HANG_WHILE"]).write_text(str(seconds))
        try:
            yield
        finally:
            self.release(member)
