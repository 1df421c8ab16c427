"""`etcd --check` reads the files of a unit as systemd does, whose own parser is the judge."""

import json
import re
import socket
import subprocess

import pytest

from framework.commands.checks import check
from framework.host.rights import needs_namespaces
from framework.members.servers import OURS

pytestmark = needs_namespaces

# It has the parser of EnvironmentFile=, needs no running systemd, and prints values with the escapes of C.
GENERATOR = "/usr/lib/systemd/user-environment-generators/30-systemd-environment-d-generator"


@pytest.fixture
def file(tmp_path):
    (tmp_path / "environment.d").mkdir()
    return tmp_path / "environment.d/etcd.conf"


def by_systemd(file):
    printed = subprocess.run(
        [GENERATOR], env={"XDG_CONFIG_HOME": file.parents[1]}, stdout=subprocess.PIPE, text=True, check=False).stdout
    pairs = re.findall(r"^(ETCD_\w+)=(.*)", printed, re.MULTILINE)
    return {name: json.loads(value) if value.startswith('"') else value for name, value in pairs}


def checked(file, lines=None, environment=None):
    folder = file.parents[1]
    (folder / "system").mkdir(exist_ok=True)
    (folder / "system/etcd.service").write_text(
        f"[Service]\nWorkingDirectory={folder}\n{lines or f'EnvironmentFile={file}'}\nExecStart={OURS}\n")
    script = 'ip link set lo up && mount --bind "$0" /etc/systemd && cd "$0" && exec "$@"'
    return check(None, prefix=["unshare", "--mount", "--net", "sh", "-c", script, folder], environment=environment)


@pytest.mark.parametrize("text", [
    "X=two  words \t\n", "  X\t= a", "X=a\r\n", "X=a\rB=c\r", "X=a # note\n", 'X="a" # note\n', "X=it's\nB=c\n",
    'X=a"b c"\n', "X=\"a\" 'b' c\n", 'X=" a "\n', "X='a\\b\"'\n", 'X="a\\b\\"\\\\"\n', "X=a\\ b\\ \n", "X=a\\\n  b\n",
    'X="a\\\n  b"\n', 'X="a,\n  b"\n', 'X="a\n#b"\n', "X=a\n;X=b\n#X=c\n", "X=a\nX=b\n", "\ufeff# note\nX=é\n",
    "\ufeff#X=b\nX=a\n", "[member]\nX=a\n", 'X="a', "#X=b\\\n#c\nX=a\n"])
def test_a_value_is_what_systemd_makes_of_it(text, file):
    # The check quotes a level that it does not know.
    file.write_text(text.replace("X", "ETCD_LOG_LEVEL"))
    expected = checked(file, environment=by_systemd(file))[0]["flags"]
    assert "unrecognized level" in expected
    assert checked(file)[0]["flags"].removeprefix(f"  etcd.service reads {file}\n") == expected


@pytest.mark.parametrize(("content", "reason"), [
    (b"\xef\xbb\xbfX=data\n", "line 1: systemd ignores this line for its byte order mark"),
    (b"\r\nexport X=data\r\n", "line 2: systemd ignores this line"),
    (b"\xc2\xa0X=data\n", "line 1: systemd ignores this line"),
    (b"X: data\n", "line 1: systemd ignores this line"),
    (b'ETCD_NAME="a\nX="data"\n', "line 1: ETCD_NAME lacks its closing quote"),
    (b'\n\nX="data\n', "line 3: ETCD_DATA_DIR lacks its closing quote"),
    (b"ETCD_NAME=caf\xe9\nX=data\n", "line 1: systemd refuses the whole file"),
    ("ETCD_DATA_DIR=data\n".encode("utf-16"), "line 1: systemd cannot read a file with zero bytes"),
], ids=["mark", "export", "no-break space", "colon", "open quote", "open to the end", "Latin-1", "UTF-16"])
def test_a_line_that_systemd_misreads_is_a_problem(content, reason, file):
    file.write_bytes(content.replace(b"X", b"ETCD_DATA_DIR"))
    assert by_systemd(file).get("ETCD_DATA_DIR") != "data"
    assert f"problem: {file}, {reason}" in checked(file)[0]["flags"]


def test_a_comment_that_some_releases_continue_is_a_problem(file):
    file.write_text("# note \\\nETCD_DATA_DIR=data\n")
    assert "hides the next line" in checked(file)[0]["flags"]


def test_a_quoted_list_may_span_lines(file):
    file.write_text('ETCD_LISTEN_PEER_URLS="http://127.0.0.1:2380,\n  http://127.0.0.2:2380"\n')
    assert not checked(file, environment=by_systemd(file))[0] and not checked(file)[0]


@pytest.mark.parametrize(("setting", "name"), [
    ("%p", "etcd"), ("%n.%H", f"etcd.service.{socket.gethostname()}"), ("100%%p", "100%p"), ("*.conf", "a.conf"),
    ("two words ", "two words")], ids=["prefix", "host", "percent", "wildcard", "spaces"])
def test_the_file_is_found_by_specifiers_and_wildcards(setting, name, file):
    file.with_name(name).write_text("ETCD_LOG_LEVEL=loud\n")
    assert '"loud"' in checked(file, f"EnvironmentFile = -{file.parent}/{setting}")[0]["flags"]


@pytest.mark.parametrize(("sign", "weight"), [("-", "warning"), ("", "problem")])
def test_a_missing_file_is_named(sign, weight, file):
    assert f"{weight}: the check cannot read {file}" in checked(file, f"EnvironmentFile={sign}{file}")[1]
