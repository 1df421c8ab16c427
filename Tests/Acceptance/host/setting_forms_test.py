"""Empty values, outputs of the log and members files, as templates and people write them."""

import json
import re
import subprocess

import pytest

from framework.commands.checks import check
from framework.members.clusters import in_own_network
from framework.members.servers import OURS, REAL, Server, eventually


class Configured(Server):
    """A member with further settings, which it gets in a file or as flags."""

    def __init__(self, binary, settings, form):
        super().__init__(binary)
        self.settings, self.form = settings, form

    def command(self):
        binary, *words = super().command()
        usual = {name[2:]: int(value) if value.isdigit() else value
                 for name, value in zip(words[::2], words[1::2], strict=True)}
        if self.form == "flags":
            return [binary, *(f"--{name}={value}" for name, value in (usual | self.settings).items())]
        (self.data / "etcd.yml").write_text(json.dumps(usual | self.settings))
        return [binary, "--config-file", self.data / "etcd.yml"]


def starts(binary, settings, form="file"):
    with Configured(binary, settings, form) as server:
        server.start(wait=False, prefix=["env", "--chdir", server.data])
        eventually(lambda: server.process.poll() is not None or "ready to serve" in server.log_text())
        if server.process.poll() is None:
            return True
        assert server.process.wait() in (1, 2), server.log_text()
        return False


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
@pytest.mark.parametrize(("outputs", "rotates", "written"), [
    (["stdout", "DIR/a"], True, ["a"]), (["stdout"], True, []), (["DIR/a", "DIR/b"], True, None),
    ([], True, None), (["file://DIR/a%20b", "file://localhostDIR/c", "file:DIR/d"], False, ["a b", "c", "d"]),
    (["file://DIR/a?b"], False, None), (["file://.DIR/a"], False, None)])
def test_outputs_of_the_log_are_taken_or_refused_as_by_etcd(binary, outputs, rotates, written, tmp_path):
    settings = {"log-outputs": ["stderr", *(each.replace("DIR", str(tmp_path)) for each in outputs)]}
    assert starts(binary, settings | {"enable-log-rotation": rotates}) == (written is not None)
    assert sorted(each.name for each in tmp_path.iterdir() if each.stat().st_size) == (written or [])


@pytest.mark.parametrize("settings", [
    {"log-level": ""}, {"log-format": ""}, {"auto-compaction-mode": ""}], ids=str)
def test_an_empty_setting_has_its_default(settings):
    assert starts(OURS, settings)


def flags_of(binary):
    text = subprocess.run([binary, "--help"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False).stdout
    return set(re.findall(r"^\s+--([\w-]+)", text.decode(), re.MULTILINE))


@pytest.mark.slow
@pytest.mark.parametrize("form", ["flags", "file"])
@in_own_network
def test_no_empty_setting_is_refused_with_which_etcd_starts(form):
    names = sorted(flags_of(REAL) & flags_of(OURS))
    assert len(names) > 80
    assert not [name for name in names if not starts(OURS, {name: ""}, form) and starts(REAL, {name: ""}, form)]


@pytest.mark.parametrize(("line", "reason"), [
    ("b=http://127.0.0.1:2 # new", "a comment follows"), ('b="http://127.0.0.1:2"', "it has quotes"),
    ("b=", "a name or a URL is missing"), ("http://127.0.0.1:2", "a name or a URL is missing"),
    ("b=http://127.0.0.1", "host:port"), ("b=http://127.0.0.1:1", "it names a URL twice")])
def test_the_refusal_of_a_members_file_names_line_and_cause(line, reason, tmp_path):
    (tmp_path / "members").write_text(f"# members\r\n\r\na=http://127.0.0.1:1\r\n{line}\r\n")
    wrong, _ = check(None, "--initial-cluster-state=auto", "--members-file", tmp_path / "members")
    assert re.search(f"members: line 4: .*{reason}", wrong["flags"])
