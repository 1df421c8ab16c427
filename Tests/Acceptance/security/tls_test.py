"""TLS on the client, metrics and peer ports, as etcdctl, curl, grpcio and openssl meet it."""

import json
import socket
import subprocess

import pytest

from framework.security.certificates import LOCAL, SecureServer, bundle, flags, make
from framework.members.logs import rejections
from framework.clients.rpc import Client, message
from framework.members.servers import OURS, Server, eventually, free_ports


@pytest.fixture(scope="module")
def pki(tmp_path_factory):
    directory = tmp_path_factory.mktemp("pki")
    authority = make(directory, "authority")
    other = make(directory, "other")
    return {
        "directory": directory,
        "authority": authority,
        "server": make(directory, "server", authority, LOCAL),
        "client": make(directory, "client", authority),
        "stranger": make(directory, "stranger", other),
    }


@pytest.fixture(scope="module")
def server(pki):
    with SecureServer(pki["authority"], pki["server"], pair=pki["client"]) as each:
        yield each.start()


def test_etcdctl_curl_and_grpcio_are_served(server, pki):
    assert server.etcdctl("put", "k", "v")[:2] == (0, "OK\n")
    assert server.etcdctl("get", "k", "--print-value-only")[1] == "v\n"
    assert server.get("/health")[:2] == (200, '{"health":"true","reason":""}')
    assert "etcd_server_has_leader 1" in server.get("/metrics")[1]
    authority, (certificate, key) = pki["authority"], pki["client"]
    client = Client(server.endpoint, credentials=[each.read_bytes() for each in (authority[0], key, certificate)])
    assert client.kv("Range", message("RangeRequest")(key=b"k")).kvs[0].value == b"v"
    client.close()


@pytest.mark.parametrize("version", ["-tls1_2", "-tls1_3"])
@pytest.mark.parametrize("alpn", ["h2", "http/1.1"])
def test_openssl_agrees_on_version_and_protocol(server, pki, version, alpn):
    shown = ["-cert", pki["client"][0], "-key", pki["client"][1], "-CAfile", pki["authority"][0]]
    done = subprocess.run(
        ["openssl", "s_client", "-connect", server.endpoint, version, "-alpn", alpn, "-verify_return_error", *shown],
        input="", capture_output=True, text=True, errors="replace", timeout=30)
    assert done.returncode == 0, done.stderr
    assert f"ALPN protocol: {alpn}" in done.stdout
    assert "Verify return code: 0 (ok)" in done.stdout


def test_who_does_not_belong_is_refused_and_named_in_the_log(server, pki):
    authority = pki["authority"]
    assert server.curl(f"https://{server.endpoint}/health", credentials=flags(authority)).returncode != 0
    assert server.curl(f"https://{server.endpoint}/health", credentials=flags(authority, pki["stranger"])).returncode
    plain = server.curl(f"http://{server.endpoint}/health", credentials=[])
    assert "Empty reply from server" in plain.stderr
    expected = ["tls: client didn't provide a certificate",
                "tls: failed to verify certificate: x509: certificate signed by unknown authority",
                "tls: first record does not look like a TLS handshake"]
    eventually(lambda: set(expected) <= set(rejections(server)))


def test_https_and_http_stand_beside_each_other_also_at_one_address(pki):
    apart, shared, metrics = free_ports(3)
    certificate, key = pki["server"]
    urls = f"https://127.0.0.1:{apart},https://127.0.0.1:{shared},http://127.0.0.1:{shared}"
    with Server(OURS, "--cert-file", str(certificate), "--key-file", str(key),
                "--listen-metrics-urls", f"https://127.0.0.1:{metrics}") as server:
        place = server.command().index("--listen-client-urls") + 1
        command = server.command()
        command[place] += "," + urls
        server.command = lambda: command
        server.start()
        trusting = ["--cacert", str(pki["authority"][0])]
        for url in f"{urls},https://127.0.0.1:{metrics}".split(","):
            done = subprocess.run(["curl", "-sS", *trusting, f"{url}/health"], capture_output=True, text=True)
            assert '"health":"true"' in done.stdout, (url, done.stderr)
        with socket.create_connection(("127.0.0.1", server.client_port), timeout=30) as wrong:
            wrong.sendall(b"\x16\x03\x01\x02\x00\x01")
            assert wrong.recv(1000).startswith(b"HTTP/1.1 400 ")
        eventually(lambda: any("TLS" in each for each in rejections(server)))


def test_the_flags_of_a_kubeadm_static_pod_start_it_unchanged(pki, tmp_path):
    client, peer, metrics = free_ports(3)
    node = make(pki["directory"], "node", pki["authority"], LOCAL)
    command = [OURS, *f"""--advertise-client-urls=https://127.0.0.1:{client} --cert-file={node[0]}
        --client-cert-auth=true --data-dir={tmp_path}/etcd --feature-gates=InitialCorruptCheck=true
        --initial-advertise-peer-urls=https://127.0.0.1:{peer} --initial-cluster=node=https://127.0.0.1:{peer}
        --key-file={node[1]} --listen-client-urls=https://127.0.0.1:{client},https://127.0.0.1:{client}
        --listen-metrics-urls=http://127.0.0.1:{metrics} --listen-peer-urls=https://127.0.0.1:{peer} --name=node
        --peer-cert-file={node[0]} --peer-client-cert-auth=true --peer-key-file={node[1]}
        --peer-trusted-ca-file={pki["authority"][0]} --snapshot-count=10000
        --trusted-ca-file={pki["authority"][0]} --watch-progress-notify-interval=5s""".split()]
    with Server(OURS) as server:
        server.client_port, server.command = client, lambda: command
        server.credentials = flags(pki["authority"], pki["client"])
        server.start(wait=False)

        def ready():
            assert server.process.poll() is None, server.log_text()
            probe = subprocess.run(["curl", "-s", f"http://127.0.0.1:{metrics}/readyz"], capture_output=True, text=True)
            return probe.stdout == "ok\n"

        eventually(ready, 60)
        assert server.etcdctl("endpoint", "health")[0] == 0


@pytest.mark.parametrize("case", ["missing", "mismatched", "encrypted", "authority", "revocations", "none"])
def test_a_file_that_is_no_good_is_named_with_its_flag(pki, tmp_path, case):
    certificate, key = (str(each) for each in pki["server"])
    locked = tmp_path / "locked.key"
    if case == "encrypted":
        subprocess.run(["openssl", "pkey", "-in", key, "-aes128", "-passout", "pass:x", "-out", locked], check=True)
    given, expected = {
        "missing": (["--cert-file=/nowhere", f"--key-file={key}"],
                    "--cert-file: open /nowhere: no such file or directory"),
        "mismatched": ([f"--cert-file={certificate}", f"--key-file={pki['client'][1]}"],
                       "--key-file: tls: private key does not match public key"),
        "encrypted": ([f"--cert-file={certificate}", f"--key-file={locked}"],
                      f"--key-file: tls: the private key in {locked} is encrypted"),
        "authority": ([f"--cert-file={certificate}", f"--key-file={key}", f"--trusted-ca-file={key}"],
                      "--trusted-ca-file: tls: failed to find any PEM data"),
        "revocations": ([f"--cert-file={certificate}", f"--key-file={key}", f"--client-crl-file={key}"],
                        "--client-crl-file: x509: "),
        "none": ([], "TLS key/cert (--cert-file, --key-file) must be provided for client url"),
    }[case]
    with Server(OURS, "--listen-client-urls=https://127.0.0.1:1", *given) as server:
        server.start(wait=False)
        assert server.process.wait(timeout=30) == 1
        assert expected in json.loads(server.log_text().splitlines()[-1])["msg"]


def test_auto_tls_makes_its_own_certificate_and_keeps_it(pki):
    with SecureServer(pki["authority"], ("", ""), "--auto-tls", "--peer-auto-tls") as server:
        server.credentials = ["--insecure-skip-tls-verify", "--insecure-transport=false"]
        get = server.get

        def insecurely(path, timeout=10):
            server.credentials, kept = ["-k"], server.credentials
            try:
                return get(path, timeout)
            finally:
                server.credentials = kept

        server.get = insecurely
        server.start()
        assert server.etcdctl("put", "k", "v")[0] == 0
        made = server.data / "d/fixtures/client/cert.pem"
        before = made.read_bytes()
        server.stop()
        server.start()
        assert made.read_bytes() == before
        assert (made.parent / "key.pem").stat().st_mode & 0o777 == 0o600


def test_intermediates_in_the_file_of_authorities_are_sent_to_clients_that_know_only_the_root(tmp_path):
    root = make(tmp_path, "root")
    middle = tmp_path / "middle.crt", tmp_path / "middle.key"
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=middle", "-CA", root[0],
         "-CAkey", root[1], "-out", middle[0], "-keyout", middle[1]], check=True, capture_output=True)
    bundle(tmp_path / "both.crt", root, middle)
    client = make(tmp_path, "client", root)
    with SecureServer((tmp_path / "both.crt",), make(tmp_path, "own", middle, LOCAL), pair=client) as server:
        done = server.start().curl(f"https://{server.endpoint}/version", credentials=flags(root, client))
        assert done.returncode == 0, done.stderr
