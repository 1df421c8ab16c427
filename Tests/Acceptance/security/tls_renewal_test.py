"""Certificates, authorities, revocation lists and token keys that are replaced while members run."""

import json
import shutil
import subprocess
import threading

import grpc
import pytest

from framework.security.certificates import LOCAL, SecureCluster, SecureServer, bundle, flags, make, revoke
from framework.members.logs import rejections
from framework.clients.rpc import Client, message
from framework.members.servers import OURS, Server, eventually


class Load(threading.Thread):
    """Puts through one member, each on a connection of its own, until stopped; what failed is kept."""

    def __init__(self, member):
        super().__init__(daemon=True)  # one that nobody stops, for its test failed, does not keep pytest from ending
        self.member = member
        self.count = 0
        self.failures = []
        self.stopping = threading.Event()
        self.start()

    def run(self):
        put = message("PutRequest")(key=self.member.name.encode(), value=b"x")
        lasting = self.member.client()
        while not self.stopping.is_set():
            try:
                lasting.kv("Put", put)
                # Options of its own: gRPC would share the connection.
                fresh = Client(self.member.endpoint, ("grpc.primary_user_agent", str(self.count)),
                               credentials=self.member.cluster.channel_credentials)
                fresh.kv("Put", put)
                fresh.close()
                self.count += 1
            except grpc.RpcError as error:
                self.failures.append(error.details())
        lasting.close()

    def stop(self):
        self.stopping.set()
        self.join()
        return self.failures


def serves(member, authority):
    """The member shows a certificate that this authority has signed."""
    trusting = ["--cacert", str(authority[0]), *member.credentials[2:]]
    return member.curl("-o/dev/null", f"https://{member.endpoint}/health", credentials=trusting).returncode == 0


@pytest.mark.slow
def test_the_authority_of_a_running_cluster_is_replaced_under_load(tmp_path):
    with SecureCluster(tmp_path) as cluster:
        old, new = cluster.authority, make(tmp_path, "successor")
        loads = [Load(member) for member in cluster.members]
        for member in cluster.members:
            member.trust(old, new)
        bundle(cluster.trusted, old, new)
        for member in cluster.members:
            assert member.logged("certificates were renewed")
        for member in cluster.members:
            member.renew(new)
            eventually(lambda: serves(member, new))
        cluster.pair = make(tmp_path, "client2", new)
        for member in cluster.members:
            before = member.log_text().count("certificates were renewed")
            member.trust(new)
            eventually(lambda: member.log_text().count("certificates were renewed") > before)
        bundle(cluster.trusted, new)
        counts = [load.count for load in loads]
        eventually(lambda: all(load.count > count for load, count in zip(loads, counts)))
        assert [load.stop() for load in loads] == [[], [], []]
        # Members find each other again with nothing but the new certificates.
        member = cluster.followers()[0]
        member.stop()
        member.start()
        cluster.assert_equal_hashes()


@pytest.fixture(scope="module")
def pki(tmp_path_factory):
    directory = tmp_path_factory.mktemp("pki")
    authority = make(directory, "authority")
    return {"directory": directory, "authority": authority, "client": make(directory, "client", authority),
            "alice": make(directory, "alice", authority), "root": make(directory, "root", authority)}


def test_half_written_files_change_nothing_and_revoked_clients_are_shut_out(pki, tmp_path):
    own = make(tmp_path, "own", pki["authority"], LOCAL, days=10)
    revoke(tmp_path, pki["authority"])
    with SecureServer(pki["authority"], own, "--client-crl-file", str(tmp_path / "revoked.crl"),
                      pair=pki["client"]) as server:
        server.start()
        metric = f'etcd_server_certificate_expiry_days{{file="{own[0]}"}} 9.'
        eventually(lambda: metric in server.get("/metrics")[1])
        assert f'etcd_server_certificate_expiry_seconds{{file="{own[0]}"}} 86' in server.get("/metrics")[1]
        assert '"flag":"--cert-file"' in server.logged("a certificate expires soon")[0]
        whole = own[1].read_text()
        own[1].write_text(whole[:100])
        assert server.logged("--key-file: tls: ")
        assert server.get("/health")[0] == 200
        assert len(server.logged("is no good")) == 1
        own[1].write_text(whole)
        assert server.logged("certificates were renewed")
        revoke(tmp_path, pki["authority"], pki["client"][0])
        eventually(lambda: server.curl(f"https://{server.endpoint}/health").returncode != 0)
        eventually(lambda: any("revoked" in each for each in rejections(server)))


def test_the_common_name_of_a_certificate_is_the_user(pki, tmp_path):
    own = make(tmp_path, "own", pki["authority"], LOCAL)
    with SecureServer(pki["authority"], own, pair=pki["root"]) as server:
        server.start()
        for line in ["user add root:x", "user add --no-password alice", "role add r", "user grant-role root root",
                     "role grant-permission r read k", "user grant-role alice r", "auth enable", "put k v"]:
            code, out, err = server.etcdctl(*line.split())
            assert code == 0, (line, out, err)
        server.credentials = flags(pki["authority"], pki["alice"])
        assert server.etcdctl("get", "k")[1] == "k\nv\n"
        assert "permission denied" in server.etcdctl("put", "k", "v")[2]
        files = (pki["authority"][0], pki["alice"][1], pki["alice"][0])
        client = Client(server.endpoint, credentials=[each.read_bytes() for each in files])
        with pytest.raises(grpc.RpcError, match="user name is empty"):
            client.kv("Range", message("RangeRequest")(key=b"k"), metadata=[("grpcgateway-accept", "*/*")])
        client.close()
        server.credentials = flags(pki["authority"], pki["client"])
        assert server.etcdctl("get", "k")[0] != 0


def test_token_keys_are_certificates_and_renewed(pki, tmp_path):
    kind = ("rsa", "rsa_keygen_bits:2048")
    certificate, key = make(tmp_path, "signer", kind=kind)
    option = f"jwt,pub-key={certificate},priv-key={key},sign-method=RS256,ttl=10m"
    with Server(OURS, f"--auth-token={option}") as server:
        server.start()
        for line in ["user add root:x", "user grant-role root root", "auth enable"]:
            assert server.etcdctl(*line.split())[0] == 0
        client = Client(server.endpoint)

        def token():
            request = message("AuthenticateRequest")(name="root", password="x")
            return client.unary("etcdserverpb.Auth", "Authenticate", request).token

        def accepts(token):
            try:
                client.kv("Range", message("RangeRequest")(key=b"k"), metadata=[("token", token)])
                return True
            except grpc.RpcError as error:
                assert "invalid auth token" in error.details()
                return False

        old = token()
        assert accepts(old)
        for new, path in zip(make(tmp_path, "next", kind=kind), (certificate, key)):
            shutil.move(new, path)
        eventually(lambda: not accepts(old))
        assert accepts(token())
        client.close()
    locked = tmp_path / "locked.key"
    subprocess.run(["openssl", "pkey", "-in", key, "-aes128", "-passout", "pass:x", "-out", locked], check=True)
    with Server(OURS, f"--auth-token=jwt,priv-key={locked},sign-method=RS256") as server:
        server.start(wait=False)
        assert server.process.wait(timeout=30) == 1
        assert f"priv-key {locked} is encrypted" in json.loads(server.log_text().splitlines()[-1])["msg"]


RSA = ("rsa", "rsa_keygen_bits:2048")


def test_a_key_of_another_algorithm_than_the_certificate_is_never_used(pki, tmp_path):
    own = make(tmp_path, "own", pki["authority"], LOCAL, kind=RSA)
    refusal = "--key-file: tls: private key type does not match public key type"
    with SecureServer(pki["authority"], own) as server:
        server.start()
        make(tmp_path, "elliptic")[1].rename(own[1])
        assert server.logged(refusal, seconds=10)
        assert server.get("/health")[0] == 200 and "were renewed" not in server.log_text()
        server.stop()
        server.start(wait=False)
        assert server.process.wait(timeout=30) == 1 and server.log_text().count(refusal) == 2


def test_token_keys_that_are_no_pair_are_never_used(tmp_path):
    public, private = make(tmp_path, "tokens")
    with Server(OURS, f"--auth-token=jwt,sign-method=ES256,pub-key={public},priv-key={private}") as server:
        server.start()
        for command in ("user add root:secret", "auth enable"):
            assert server.etcdctl(*command.split())[0] == 0
        make(tmp_path, "other")[1].rename(private)
        assert server.logged("keys don't match", seconds=10)
        assert server.etcdctl("--user", "root:secret", "put", "k", "v")[0] == 0
        server.stop()
        server.start(wait=False)
        assert server.process.wait(timeout=30) == 1
