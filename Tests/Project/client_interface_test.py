"""A program that was written against the last release of EtcdClient still compiles.

Run this file as a program to print the present declarations. A release puts them into client_interface.txt.
"""

import os
import pathlib
import subprocess

import pytest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
RELEASED = pathlib.Path(__file__).with_name("client_interface.txt")


def present_interface():
    build = pathlib.Path(os.environ.get("ETCD_UNDER_TEST", REPOSITORY / ".build-optimised/release/etcd")).parent
    if not (build / "Modules").exists():
        pytest.skip("the server under test is not in the folder of its build")
    maps = [*REPOSITORY.glob("Sources/C/*/module.modulemap"), *build.glob("C*.build/module.modulemap")]
    text = subprocess.check_output(
        ["swift", "synthesize-interface", "-module-name", "EtcdClient", "-I", build / "Modules",
         "-target", f"{os.uname().machine}-unknown-linux-gnu",
         *(word for each in maps for word in ("-Xcc", f"-fmodule-map-file={each}"))], text=True)
    return "".join(line + "\n" for line in text.splitlines()
                   if line.strip() and not line.lstrip().startswith(("///", "import ")))


def declarations(interface):
    """Each declaration behind those that enclose it."""
    enclosing = []
    for line in interface.splitlines():
        if line.strip() == "}":
            enclosing.pop()
            continue
        yield (*enclosing, line.strip())
        if line.endswith("{"):
            enclosing.append(line.strip())


def breaks(old, new):
    """What is gone or changed, and what a program's own switch or type would lack now."""
    old, new = set(declarations(old)), set(declarations(new))
    binding = {each for each in new - old
               if each[:-1] in old and (each[-1].startswith("case ") or " protocol " in each[-2])}
    return sorted(old - new | binding)


def test_no_public_declaration_of_the_last_release_has_changed():
    assert breaks(RELEASED.read_text(), present_interface()) == []


@pytest.mark.parametrize(("member", "is_break"), [
    ("case a\n    public func more()", False), ("case b", True), ("case a\n    case b", True)])
def test_only_an_addition_that_no_program_has_to_know_passes(member, is_break):
    assert bool(breaks("public enum E {\n    case a\n}", f"public enum E {{\n    {member}\n}}")) == is_break


if __name__ == "__main__":
    print(present_interface(), end="")
