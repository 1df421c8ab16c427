"""CRC-32C on arm64, the only code that is written for that processor, under qemu-user."""

import random
import subprocess

import google_crc32c
import pytest

from framework.members.servers import REPOSITORY

pytestmark = pytest.mark.release

PLATFORM = REPOSITORY / "Sources/C/CPlatform"
# Prints the checksum of its input from each of eight alignments to every end, computed in two parts.
PROGRAM = r"""
#include <stdio.h>
#include "CPlatform.h"

#ifdef WITHOUT_INSTRUCTION
unsigned long __wrap_getauxval(unsigned long kind) { return 0; }
#endif

int main(void) {
  static char bytes[4096];
  size_t count = fread(bytes, 1, sizeof bytes, stdin);
  for (size_t start = 0; start < 8; start++)
    for (size_t end = start; end <= count; end++) {
      size_t first = (end - start) / 5;
      uint32_t crc = platform_crc32c(0, bytes + start, first);
      printf("%u\n", platform_crc32c(crc, bytes + start + first, end - start - first));
    }
}
"""


# clang is Swift's, which compiles the file in a real build.
@pytest.mark.parametrize("compiler", ["aarch64-linux-gnu-gcc", "clang --target=aarch64-linux-gnu"])
@pytest.mark.parametrize("has_instruction", [True, False])
def test_checksums_are_right_and_use_the_instruction_where_there_is_one(tmp_path, compiler, has_instruction):
    (tmp_path / "main.c").write_text(PROGRAM)
    without = [] if has_instruction else ["-DWITHOUT_INSTRUCTION", "-Wl,--wrap=getauxval"]
    subprocess.run(
        [*compiler.split(), "-O2", "-Wall", "-Werror", "-static", f"-I{PLATFORM}/include", *without,
         PLATFORM / "crc32c.c", "main.c", "-o", "sums"], cwd=tmp_path, check=True)
    data = random.Random(1).randbytes(3000)
    printed = subprocess.check_output(["qemu-aarch64", "-d", "in_asm", "-D", "ran", "./sums"], cwd=tmp_path, input=data)
    assert list(map(int, printed.split())) == [
        google_crc32c.value(data[start:end]) for start in range(8) for end in range(start, len(data) + 1)]
    assert ("crc32cx" in (tmp_path / "ran").read_text()) == has_instruction
