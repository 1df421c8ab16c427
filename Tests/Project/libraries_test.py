"""The headers through which Swift sees the C libraries."""

import pathlib
import re
import subprocess

import pytest

SHIM = pathlib.Path(__file__).parents[2] / "Sources/C/CLMDB/shim.h"


@pytest.mark.parametrize(("major", "minor", "is_refused"), [(0, 9, False), (1, 0, True), (0, 10, True)])
def test_only_an_lmdb_that_reads_our_files_is_built_in(tmp_path, major, minor, is_refused):
    header = pathlib.Path("/usr/include/lmdb.h").read_text()
    for name, number in (("MAJOR", major), ("MINOR", minor)):
        header = re.sub(rf"(#define MDB_VERSION_{name}\s+)\d+", rf"\g<1>{number}", header)
    (tmp_path / "lmdb.h").write_text(header)
    result = subprocess.run(["cc", "-fsyntax-only", "-I", tmp_path, SHIM], capture_output=True, text=True, check=False)
    assert (result.returncode != 0, "Build with LMDB 0.9" in result.stderr) == (is_refused, is_refused)
