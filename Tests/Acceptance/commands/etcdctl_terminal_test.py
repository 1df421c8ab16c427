"""etcdctl at a terminal: passwords that are asked for, keys that would steer it, and words completed by shells."""

import os
import re
import shutil
import subprocess

import pytest

from framework.members.servers import ETCDCTL, OURS, Server
from framework.commands.terminal import TOOL, Terminal
from framework.commands.tools import PROGRAMS


def test_passwords_are_asked_for_and_not_shown():
    with Server(OURS) as server:
        endpoint = f"--endpoints={server.start().endpoint}"
        for name, again in (("root", "secret"), ("other", "typo")):
            adding = Terminal(TOOL, endpoint, "user", "add", name)
            shown = adding.read(b": ")
            adding.type("secret")
            shown += adding.read(b"confirmation: ")
            adding.type(again)
            status, rest = adding.finish()
            assert (status, b"different" in rest) == ((0, False) if again == "secret" else (128, True))
            assert b"secret" not in shown + rest
        for line in ("user grant-role root root", "auth enable"):
            assert server.etcdctl(*line.split())[0] == 0
        for password, expected in (("secret", 0), ("wrong", 2)):
            asking = Terminal(TOOL, endpoint, "--user=root", "put", "a", "1")
            assert asking.read(b": ") == b"Password: "
            asking.type(password)
            status, rest = asking.finish()
            assert status == expected and (b"OK" in rest) == (expected == 0), rest


def test_keys_and_values_do_not_steer_a_terminal():
    with Server(OURS) as server:
        endpoint = f"--endpoints={server.start().endpoint}"
        value = "\x1b[31mred\x1b]0;title\x07 Grüße".encode() + b"\xff"
        subprocess.run([TOOL, endpoint, "put", "k"], input=value, check=True, capture_output=True)
        assert subprocess.run([TOOL, endpoint, "get", "k"], capture_output=True).stdout == b"k\n" + value + b"\n"
        status, shown = Terminal(TOOL, endpoint, "get", "k").finish()
        assert status == 0
        assert shown.decode() == "k\r\n\\x1b[31mred\\x1b]0;title\\x07 Grüße\\xff\r\n"
        # A command that is none is named in the error.
        assert b"\x1b" not in Terminal(TOOL, "\x1b[31m").finish()[1]


# What is typed, and what it can become.
WORDS = {
    "me": {"member"}, "member ": {"add", "list", "promote", "remove", "update"}, "get --pref": {"--prefix"},
    "-w ": {"fields", "json", "protobuf", "simple", "table"}, "get --order D": {"DESCEND"}, "put key ": set(),
}
SHELLS = {
    "bash": """source <(etcdctl completion bash)
        for line in "$@"; do
            COMP_WORDS=($line); [[ $line == *" " ]] && COMP_WORDS+=("")
            COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); COMPREPLY=(); _etcdctl; echo "${COMPREPLY[@]}"
        done""",
    "fish": """etcdctl completion fish | source
        for line in $argv; echo (complete -C $line); end""",
    "zsh": """compdef() { : }; compadd() { shift; echo ${(P)1} }; _files() { echo }
        source <(etcdctl completion zsh)
        for line in "$@"; do
            words=(${=line}); [[ $line == *" " ]] && words+=(""); CURRENT=$#words; _etcdctl
        done""",
    "pwsh": """foreach ($tool in 'etcdctl', 'etcdutl') {
            & $tool completion powershell | Out-String | Invoke-Expression
        }
        foreach ($line in $args) {
            $text, $rest = $line -split '_'
            (TabExpansion2 "$text$rest" $text.Length).CompletionMatches.CompletionText -join ' '
        }""",
}


def completions(shell, lines, folder):
    """What each line can become in a folder without files."""
    if not shutil.which(shell):
        pytest.skip(f"there is no {shell}")
    empty = folder / "empty"
    empty.mkdir()
    script = folder / "complete.ps1"
    script.write_text(SHELLS[shell])
    done = subprocess.run(
        [shell, script, *lines], capture_output=True, text=True, cwd=empty, timeout=60,
        env={"PATH": f"{PROGRAMS}:{os.environ['PATH']}", "HOME": str(folder)})
    assert done.returncode == 0 and not done.stderr, done.stderr
    return [set(line.split()) for line in done.stdout.splitlines()]


@pytest.mark.parametrize("shell", SHELLS)
def test_shells_complete_commands_flags_and_values(shell, tmp_path):
    lines = [f"etcdctl {words}" for words in WORDS]
    assert completions(shell, lines, tmp_path) == list(WORDS.values())


def test_powershell_completes_where_the_cursor_is(tmp_path):
    expected = {
        "etcdctl member _ list": WORDS["member "], "etcdctl get --order _ key": {"ASCEND", "DESCEND"},
        "etcdctl le_ase list": {"lease"}, "etcdutl sna_": {"snapshot"}, "etcdutl snapshot re_ file": {"restore"},
        "etcdutl [_": set(), "etcdutl snapshot restore --data_": {"--data-dir"},
    }
    assert completions("pwsh", expected, tmp_path) == list(expected.values())


def test_an_empty_word_may_come_with_its_quotes():
    """As PowerShell passes it from 7.3 on."""
    found = [subprocess.run([TOOL, "__complete", "get", "--order", word], capture_output=True).stdout
             for word in ("", '""')]
    assert found == [b"ASCEND\nDESCEND\n"] * 2


def test_debians_tool_understands_the_same_words():
    """What is completed exists: the flags of `get` that it knows are all offered."""
    theirs = subprocess.run([ETCDCTL, "get", "--help"], capture_output=True, text=True, env={"ETCDCTL_API": "3"})
    flags = set(re.findall(r"--[\w-]+", theirs.stdout.split("OPTIONS")[1].split("GLOBAL")[0])) - {"--help"}
    ours = subprocess.run([TOOL, "__complete", "get", "--"], capture_output=True, text=True)
    assert flags <= set(ours.stdout.split())
