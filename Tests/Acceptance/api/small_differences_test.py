"""Protocols at the ports for metrics, and what the programs print and accept at their edges."""

import json
import pathlib
import subprocess

import pytest

from framework.commands.terminal import Terminal
from framework.members.proxies import Proxy
from framework.members.servers import OURS, REAL, Server, eventually, free_ports
from framework.security.certificates import LOCAL, SecureServer, flags, make

ETCDCTL = str(pathlib.Path(OURS).with_name("etcdctl"))


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)


@pytest.fixture
def pki(tmp_path):
    authority = make(tmp_path, "authority")
    return authority, make(tmp_path, "server", authority, LOCAL), make(tmp_path, "client", authority)


def fetch(url, authority, protocol):
    """The status of a page and the version of HTTP."""
    written = ["-o", "/dev/null", "-w", "%{http_code} %{http_version}"]
    return run("curl", "-s", *flags(authority), protocol, *written, url).stdout


@pytest.mark.parametrize("binary", [REAL, OURS], ids=["etcd", "ours"])
def test_a_members_metrics_port_speaks_both_versions_of_http(pki, binary):
    url = f"https://127.0.0.1:{free_ports(1)[0]}"
    with SecureServer(*pki[:2], f"--listen-metrics-urls={url}", binary=binary) as server:
        server.start()
        assert fetch(url + "/metrics", pki[0], "--http1.1") == "200 1.1"
        assert fetch(url + "/metrics", pki[0], "--http2").startswith("200")
        # gRPC offers HTTP/2 alone.
        assert "code = Unimplemented" in run(ETCDCTL, "--endpoints", url, *flags(pki[0]), "get", "a").stderr


def test_the_proxys_metrics_port_speaks_both_versions_of_http(pki):
    url = f"https://127.0.0.1:{free_ports(1)[0]}"
    own = [f"--cert-file={pki[1][0]}", f"--key-file={pki[1][1]}", f"--metrics-addr={url}"]
    with Server(OURS) as server, Proxy(server.start().endpoint, *own, credentials=flags(pki[0])):
        assert fetch(url + "/metrics", pki[0], "--http1.1") == "200 1.1"
        assert fetch(url + "/metrics", pki[0], "--http2") == "200 2"


@pytest.mark.parametrize("binary", [REAL, OURS], ids=["etcd", "ours"])
def test_etcdctl_says_that_a_certificate_is_required(pki, binary):
    with SecureServer(*pki[:2], pair=pki[2], binary=binary) as server:
        server.start()
        etcdctl = [ETCDCTL, f"--endpoints=https://{server.endpoint}", *flags(pki[0]), "--command-timeout=500ms"]
        for words in ("get a", "put a b", "endpoint health", "endpoint status"):
            # A busy machine may not get through the handshake in time.
            eventually(lambda words=words: "tls: certificate required" in run(*etcdctl, *words.split()).stderr, 10)


@pytest.mark.parametrize("form", ["json", "console"])
def test_names_steer_no_terminal_through_the_logs_and_add_no_line_to_lists(form, tmp_path):
    name, audit = "a\u009b\u202e\x7fé€\nroot", tmp_path / "audit"
    with Server(OURS, f"--log-format={form}", f"--audit-log={audit}") as server:
        server.start()
        for kind, more in (("user", ["--no-password"]), ("role", [])):
            assert server.etcdctl(kind, "add", name, *more)[0] == 0
            listed = run(ETCDCTL, "--endpoints", server.endpoint, kind, "list").stdout
            assert listed == name.replace("\n", "\\n") + "\n"
        server.stop()
        escaped = r'"a\u009b\u202e\u007fé€\nroot"'
        assert json.loads(escaped) == name and escaped in server.log_text()
        for text in (server.log_text(), audit.read_text()):
            assert "é€" in text and not set(text) & set("\u009b\u202e\x7f")


def test_a_streamed_get_takes_a_sort_target_without_an_order():
    with Server(OURS) as server:
        server.start().etcdctl("put", "a", "1")
        get = [ETCDCTL, "--endpoints", server.endpoint, "get", "a", "--stream", "--sort-by=CREATE"]
        assert run(*get).stdout == "a\n1\n"
        assert "cannot be combined with sorting" in run(*get, "--order=ASCEND").stderr


def test_the_logger_of_etcd_3_4_is_accepted():
    with Server(OURS, "--logger=capnslog") as server:
        assert server.start().logged("ready to serve client requests")


def test_a_lone_member_knows_itself_as_a_peer():
    with Server(OURS) as server:
        own = server.start().etcdctl("member", "list")[1].split(",")[0]
        assert f'etcd_network_known_peers{{Local="{own}",Remote="{own}"}} 1' in server.get("/metrics")[1]


@pytest.mark.parametrize("tool", ["etcdctl", "etcdutl"])
def test_the_tools_name_the_release_to_people_and_not_to_scripts(tool):
    program, release = pathlib.Path(OURS).with_name(tool), run(OURS, "--version").stdout.splitlines()[-1]
    assert run(program, "version").stdout == f"{tool} version: 3.7.5\nAPI version: 3.7\n"
    assert release.encode() in Terminal(program, "version").finish()[1]
