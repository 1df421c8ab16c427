"""What the flags of TLS do beyond certificate, key and authority: who is let in, and how both then speak."""

import json
import socket
import subprocess
import time

import pytest

from framework.security.certificates import LOCAL, SecureCluster, SecureServer, flags, make, revoke
from framework.members.logs import rejections
from framework.members.servers import OURS, Server, eventually, free_ports


@pytest.fixture(scope="module")
def pki(tmp_path_factory):
    directory = tmp_path_factory.mktemp("pki")
    authority = make(directory, "authority")
    return {"directory": directory, "authority": authority, "server": make(directory, "server", authority, LOCAL),
            "client": make(directory, "client", authority),
            "named": make(directory, "named", authority, "DNS:good.example")}


def is_served(server, url, authority, pair):
    return server.curl(f"{url}/version", credentials=flags(authority, pair)).returncode == 0


@pytest.mark.parametrize("rule", ["--client-cert-allowed-hostname=good.example", "--client-cert-allowed-cn=named"])
def test_clients_must_be_on_the_list(pki, rule):
    with SecureServer(pki["authority"], pki["server"], rule, pair=pki["named"]) as server:
        server.start()
        assert not is_served(server, f"https://{server.endpoint}", pki["authority"], pki["client"])
        eventually(lambda: "client certificate authentication failed" in rejections(server))


def test_members_must_be_on_the_list_not_revoked_and_call_from_their_address(tmp_path):
    cluster = SecureCluster(tmp_path, size=1)
    member, authority = cluster.members[0], cluster.authority
    friend, revoked = (make(tmp_path, name, authority, common="m1") for name in ("friend", "revoked"))
    astray = make(tmp_path, "astray", authority, "IP:10.9.9.9", common="m1")
    stranger = make(tmp_path, "stranger", authority)
    revoke(tmp_path, authority, revoked[0])
    member.flags += ["--peer-cert-allowed-cn=m1,m2", f"--peer-crl-file={tmp_path / 'revoked.crl'}"]
    with cluster:
        def served():
            return [is_served(member, member.peer_url, authority, each) for each in (friend, revoked, astray, stranger)]

        assert served() == [True, False, False, False]
        expected = {"client certificate authentication failed",
                    "x509: certificate is valid for 10.9.9.9, not 127.0.0.1"}
        eventually(lambda: expected <= set(rejections(member)))
        eventually(lambda: any(each.startswith("transport: certificate serial ") for each in rejections(member)))
        member.stop()
        member.flags.append("--peer-skip-client-san-verification")
        member.start()
        assert served() == [True, False, True, False]


def test_what_a_member_shows_when_it_calls_may_be_another_certificate(tmp_path):
    """One for each purpose, as authorities of companies give them out."""
    cluster = SecureCluster(tmp_path)
    for member in cluster.members:
        server = make(member.own, "server", cluster.authority, LOCAL, purpose="serverAuth")
        caller = make(member.own, "caller", cluster.authority, LOCAL, purpose="clientAuth")
        assert server[0] == member.own / "server.crt"
        member.flags += ["--peer-client-cert-file", str(caller[0]), "--peer-client-key-file", str(caller[1])]
    with cluster:
        assert cluster.etcdctl("put", "k", "v")[0] == 0
        cluster.assert_equal_hashes()


def spoken(server, *arguments):
    """Version and cipher that openssl and the server agree on; None where they do not."""
    done = subprocess.run(["openssl", "s_client", "-connect", server.endpoint, *arguments], input="",
                          capture_output=True, text=True, errors="replace", timeout=30)
    line = next((line for line in done.stdout.splitlines() if line.startswith("New, ")), "")
    return None if "(NONE)" in line else line


@pytest.mark.parametrize("rules, expected", [
    (["--tls-max-version=TLS1.2", "--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"],
     {"-tls1_2": "New, TLSv1.2, Cipher is ECDHE-ECDSA-AES256-GCM-SHA384", "-tls1_3": None}),
    (["--tls-min-version=TLS1.3"], {"-tls1_2": None, "-tls1_3": "New, TLSv1.3, Cipher is TLS_AES_128_GCM_SHA256"}),
], ids=["old", "new"])
def test_versions_and_ciphers_are_those_that_are_allowed(pki, rules, expected):
    with SecureServer(pki["authority"], pki["server"], *rules) as server:
        server.start()
        assert {version: spoken(server, version) for version in expected} == expected


def test_names_and_addresses_of_both_kinds_are_served(pki):
    [port] = free_ports(1)
    urls = f"https://[::1]:{port},https://127.0.0.1:{port}"
    command = Server(OURS, "--cert-file", str(pki["server"][0]), "--key-file", str(pki["server"][1]))
    words = command.command()
    words[words.index("--listen-client-urls") + 1] += "," + urls
    with command as server:
        server.command = lambda: words
        server.start()
        for host in ("[::1]", "127.0.0.1", "localhost"):
            done = subprocess.run(
                ["curl", "-sS", "--cacert", str(pki["authority"][0]), f"https://{host}:{port}/health"],
                capture_output=True, text=True)
            assert '"health":"true"' in done.stdout, (host, done.stderr)


def test_a_certificate_of_ones_own_making_holds_as_long_as_is_said(pki):
    with SecureServer(pki["authority"], ("", ""), "--auto-tls", "--self-signed-cert-validity=3") as server:
        server.start(wait=False)
        made = server.data / "d/fixtures/client/cert.pem"
        eventually(made.exists)
        year = 365 * 86_400

        def holds(seconds):
            return subprocess.run(["openssl", "x509", "-in", made, "-checkend", str(seconds)],
                                  capture_output=True).returncode == 0

        assert holds(3 * year - 3600) and not holds(3 * year + 3600)
        name = subprocess.run(["openssl", "x509", "-in", made, "-noout", "-subject"], capture_output=True, text=True)
        assert name.stdout == "subject=O = etcd\n"


def test_a_certificate_that_is_over_is_named_at_start(pki, tmp_path):
    over = make(tmp_path, "over", pki["authority"], LOCAL)
    request = subprocess.run(["openssl", "req", "-new", "-key", over[1], "-subj", "/CN=over"],
                             check=True, capture_output=True).stdout
    subprocess.run(["openssl", "x509", "-req", "-days", "-1", "-out", over[0], "-CA", pki["authority"][0], "-CAkey",
                    pki["authority"][1], "-set_serial", "1"], input=request, check=True)
    with SecureServer(pki["authority"], over) as server:
        server.start(wait=False)
        line = eventually(lambda: next((json.loads(line) for line in server.log_text().splitlines()
                                        if "a certificate has expired" in line), None))
        assert (line["level"], line["flag"], line["file"]) == ("error", "--cert-file", str(over[0]))


@pytest.mark.timed
@pytest.mark.slow
def test_who_does_not_finish_his_greeting_is_let_go(pki):
    with SecureServer(pki["authority"], pki["server"]) as server:
        server.start()
        began = time.monotonic()
        silent, halting = (socket.create_connection(("127.0.0.1", server.client_port)) for _ in range(2))
        halting.sendall(b"\x16\x03\x01\x02\x00\x01")
        for each in (silent, halting):
            each.settimeout(20)
            assert each.recv(100) == b""
            each.close()
        assert 9 < time.monotonic() - began < 15
        eventually(lambda: "i/o timeout" in rejections(server))


def test_a_certificate_of_ones_own_making_names_the_member_that_listens_everywhere(tmp_path):
    with SecureServer(make(tmp_path, "unused"), ("", ""), "--auto-tls") as server:
        port, made = server.client_port, server.data / "d/fixtures/client"
        server.flags += [f"--listen-client-urls=https://0.0.0.0:{port}",
                         f"--advertise-client-urls=https://m.test:{port}"]
        # One without names is replaced.
        made.mkdir(parents=True)
        for file, name in zip(make(tmp_path, "nameless"), ("cert.pem", "key.pem")):
            file.rename(made / name)
        server.credentials = ["--cacert", str(made / "cert.pem")]
        server.start()
        for host in ("0.0.0.0", "localhost", "m.test"):
            done = server.curl("--fail", "--connect-to", f"::127.0.0.1:{port}", f"https://{host}:{port}/health")
            assert done.returncode == 0, done.stderr
        assert server.etcdctl("put", "k", "v")[0] == 0
