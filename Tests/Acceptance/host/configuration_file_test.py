"""A configuration file may be anything that YAML is."""

import json
import re

import pytest

from framework.members.servers import OURS, REAL, Server

QUOTA = "quota-backend-bytes"


class FiledServer(Server):
    """One whose settings all come from a file."""

    def command(self):
        return [self.binary, "--config-file", str(self.data / "etcd.yml")]

    def settings(self):
        """Lines of YAML with what every member needs."""
        words = super().command()[1:]
        pairs = zip(words[::2], words[1::2])
        return "".join(f"{name.removeprefix('--')}: {json.dumps(value)}\n" for name, value in pairs)


@pytest.mark.parametrize("text, encoding", [
    (f"of-all: &all {{{QUOTA}: 1000000000}}\n<<: *all\n", "utf-8"),
    (f"{QUOTA}: 1e9\n", "utf-8"),
    (f"{QUOTA}: 1000000000\n---\n{QUOTA}: 1\n", "utf-8"),
    (f"{QUOTA}: 1000000000\n", "utf-8-sig"),
    (f"{QUOTA}: 1000000000\n", "utf-16"),
], ids=["merge key", "1e9", "second document", "byte order mark", "UTF-16"])
def test_a_setting_counts_however_it_is_written(text, encoding):
    with FiledServer(OURS) as server:
        (server.data / "etcd.yml").write_text(server.settings() + text, encoding=encoding)
        assert "etcd_server_quota_backend_bytes 1e+09" in server.start().get("/metrics")[1]


def outcome(binary, text):
    """The quota and the data directory with which a member starts; None if it refuses the file."""
    with FiledServer(binary) as server:
        settings = re.sub(r"data-dir: .*\n", "", server.settings())
        (server.data / "etcd.yml").write_text(settings + text + "\n")
        try:
            server.start(prefix=["env", f"--chdir={server.data}"])
        except AssertionError:
            assert server.process.returncode == 1
            return None
        quota = re.search(r"^etcd_server_quota_backend_bytes (\S+)", server.get("/metrics")[1], re.M).group(1)
        return float(quota), [path.parent.name for path in server.data.glob("*/member")]


DEFAULT = 2 << 30


@pytest.mark.parametrize("text, expected", [
    (f"Data-Dir: d\n{QUOTA.upper()}: 8_589_934_592", (8 << 30, ["d"])),
    (f"data-dir: a\ndata-dir: b\n{QUOTA}: no number\n{QUOTA}: 0X10_000__000_", (1 << 28, ["b"])),
    (f"data-dir: a\nDATA-DIR: b\n{QUOTA.title()}: 0100000000\n{QUOTA}:", (1 << 24, ["a"])),
    (f"data-dir: a\n<<: [{{data-dir: b}}, {{data-dir: c, {QUOTA}: +1_0e7}}]\n<<: []", (10**8, ["b"])),
    (f'data-dir: !!binary ZA==\n{QUOTA}: !!int "99999999"\nmax-wals: +09\npre-vote: Y\nenable-pprof: n',
     (99_999_999, ["d"])),
    ("data_dir: d\nsocket-options: {reuse-port: 1}\nsocket-options:\ncipher-suites: []", (DEFAULT, ["m1.etcd"])),
    # What Gardener and k3s write.
    ("metrics: basic\nenable-v2: false\nauto-compaction-mode: periodic\nauto-compaction-retention: 30m\nlogger: zap\n"
     "log-outputs: [stderr]\nexperimental-initial-corrupt-check: true\nclient-transport-security: {auto-tls: false}\n"
     "peer-transport-security: {cert-file: '', client-cert-auth: false}", (DEFAULT, ["m1.etcd"])),
    (f"{QUOTA}: _1", None), (f"{QUOTA}: 8GB", None), (f"{QUOTA}: 1e19", None),
    ("pre-vote: 1", None), ("pre-vote: tRUE", None), ("Socket-Options: {Reuse-Port: 1}", None),
    ("log-outputs: [[stderr]]", None), ("<<: [{a: 1}, 2]", None), ("data-dir:\u00a0d\nmax-wals: 1", None),
])
def test_a_file_means_what_it_means_to_etcd(text, expected):
    assert [outcome(binary, text) for binary in (OURS, REAL)] == [expected] * 2


@pytest.mark.parametrize("text, quota", [(f"{QUOTA}: '1000000000'", 10**9), ("initial-cluster-state: NEW", DEFAULT)])
def test_a_quoted_number_and_a_choice_in_upper_case_are_taken_although_etcd_refuses_them(text, quota):
    assert [outcome(binary, text) for binary in (OURS, REAL)] == [(quota, ["m1.etcd"]), None]
