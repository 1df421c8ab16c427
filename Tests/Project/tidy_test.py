"""tools/tidy finds what it forbids, and lets what the house allows pass."""

import importlib.machinery
import importlib.util
import pathlib

import pytest

TIDY = pathlib.Path(__file__).resolve().parents[2] / "tools/tidy"
LOADER = importlib.machinery.SourceFileLoader("tidy", str(TIDY))
tidy = importlib.util.module_from_spec(importlib.util.spec_from_loader("tidy", LOADER))
LOADER.exec_module(tidy)


def breaches(path, text):
    return [(line, reason) for line, reason in tidy.check(pathlib.Path(path), text)]


@pytest.mark.parametrize("path, line, reason", [
    ("Sources/Consensus/Raft/A.swift", "import Synchronization", "Raft may not import Synchronization"),
    ("Sources/Consensus/Raft/A.swift", "@testable import Journal", "Raft may not import Journal"),
    ("Sources/Network/Net/A.swift", "package import HTTP", "Net may not import HTTP"),
    ("Sources/Storage/Store/A.swift", "import struct Foundation.Data", "Store may not import Foundation"),
    ("Sources/Support/HTTP/A.swift", "import Net", "the import of Net points up from Sources/Support"),
    ("Sources/Storage/New/A.swift", "import Glibc", "module New is not in Package.swift"),
    ("Sources/Network/Net/A.swift", "let a = try! b()",
         "banned: `try!`: throw, or say why it cannot fail with an invariant"),
    ("Sources/Network/Net/A.swift", "fatalError()", "banned: fatalError() without a message"),
    ("Sources/Network/Net/A.swift", "nonisolated(unsafe) var a = 1", "banned: nonisolated(unsafe)"),
    ("Sources/Network/Net/A.swift", "let a = Mutex<(@Sendable () -> Void)?>(nil)",
     "a function in a Mutex is wrapped anew at each access: use StoredCallback"),
    ("Sources/Network/Net/A.swift", "nanoseconds[row] += time", "a sum of nanoseconds can overflow: use LifetimeSum"),
    ("Tests/Network/NetTests/A.swift", "usleep(100)", "banned: sleeping"),
    ("Sources/Network/Net/A.swift", "final class A: @unchecked Sendable {}",
     "@unchecked Sendable without its proof in a comment beside it"),
    ("Sources/Network/Net/A.swift", "// " + "TO" + "DO: later", "unfinished: " + "TO" + "DO"),
    ("Sources/Network/Net/A.swift", "let a = 1 ", "blanks at the end of the line"),
    ("Sources/Network/Net/A.swift", "\tlet a = 1", "a tab"),
    ("Sources/Network/Net/A.swift", "let a = " + "1" * 103, "111 columns, at most 110"),
    ("Sources/Network/Net/A.swift", "// As docs/none.md has it.", "there is no such page: docs/none.md"),
    ("Sources/Network/Net/README.md", "See `none.md`.", "there is no such page: none.md"),
    ("Sources/Member/RunningMember/A.swift", "let a = MonotonicTime.now()",
     "the simulation cannot run a thread, a wait or the system's clock: use Surroundings"),
    ("docs/a.md", "[a](#two)", "the link's heading does not exist: #two"),
])
def test_a_breach_is_found(path, line, reason):
    assert breaches(path, line + "\n") == [(1, reason)]


@pytest.mark.parametrize("path, text", [
    ("Sources/Member/RunningMember/AThread.swift", "let a = MonotonicTime.now()\n"),
    ("Sources/Network/Net/A.swift", "import Glibc\nprivate import CPlatform\n"),
    ("Sources/Network/Net/A.swift", 'let a = "try! fatalError() usleep(1)"\n'),
    ("Sources/Network/Net/A.swift", "// usleep(1) would hold the loop\n"),
    ("Sources/Network/Net/A.swift", 'fatalError("the loop is gone")\n'),
    ("Sources/Network/Net/A.swift", "final class A: @unchecked Sendable {\n    // One thread owns it.\n}\n"),
    ("Sources/Network/Net/A.swift", "// docs/architecture.md, and https://etcd.io/none.md\n"),
    ("Sources/Network/Net/B.swift", "// README.md\n"),
    ("docs/a.md", "## It's one, not two\n[a](#its-one-not-two) [b](../README.md#pages) [c](https://etcd.io/none)\n"),
    ("Sources/Support/EtcdAPI/Generated/a.pb.swift", "package import Foundation  \n" * 500),
])
def test_what_is_allowed_passes(path, text):
    assert breaches(path, text) == []


@pytest.mark.parametrize("line", ["import a_test", "from a_test import b", "from api.a_test import b",
                                  "    from api import a_test"])
def test_no_test_is_imported(line):
    assert breaches("Tests/Acceptance/api/b_test.py", line + "\n") == [
        (1, "imports from a test: move what is shared to Tests/Acceptance/framework")]


def test_a_link_to_a_page_that_is_not_there_is_found():
    assert breaches("README.md", "[a](docs/none.md)\n") == [
        (1, "the link leads nowhere: docs/none.md"), (1, "there is no such page: docs/none.md")]


def test_lengths_of_files_and_functions_are_bounded():
    assert breaches("Sources/Network/Net/A.swift", "let a = 1\n" * 401) == [(401, "401 lines, at most 400")]
    assert breaches("Tests/Network/NetTests/A.swift", "let a = 1\n" * 600) == []
    body = "        a()\n" * 59
    assert breaches("Sources/Network/Net/A.swift", f"struct A {{\n    func b() {{\n{body}    }}\n}}\n") == [
        (2, "function of 61 lines, at most 60")]
    signature = "    func b(\n        a: Int\n    ) {\n"
    body = "        a()\n" * 56
    text = f"struct A {{\n{signature}{body}    }}\n{signature}{body}    }}\n}}\n"
    assert breaches("Sources/Network/Net/A.swift", text) == []


def test_a_name_that_points_up_is_refused_in_every_module():
    for module, allowed in tidy.IMPORTS.items():
        for name in allowed & set(tidy.HOMES) - {"Invariants"}:
            assert tidy.HOMES[name] <= tidy.HOMES[module], f"{module} imports {name}"
