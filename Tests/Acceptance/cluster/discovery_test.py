"""Members that were not told of each other found a cluster: through another etcd, and through DNS."""

import os
import subprocess

import pytest

from framework.security.certificates import make
from framework.members.clusters import Cluster, Member, NamespaceCluster, in_own_network
from framework.host.name_service import NameService
from framework.members.servers import ETCDCTL, OURS, REAL, Server
from framework.commands.tools import PROGRAMS


class Founder(Member):
    """A member that finds the others by the flags of its cluster."""

    def command(self):
        words = super().command()
        for flag in ("--initial-cluster", "--initial-cluster-token"):
            at = words.index(flag)
            del words[at:at + 2]
        return words


class FoundCluster(Cluster):
    def new_member(self, name):
        return Founder(self, name)


@pytest.mark.parametrize("registry", [OURS, REAL])
@pytest.mark.slow(keep=1)
def test_a_token_and_another_etcd_are_enough(registry):
    with Server(registry) as server:
        server.start()
        size = "/_etcd/registry/one/_config/size"
        flags = [f"--discovery-endpoints={server.endpoint}", "--discovery-token=one"]
        with Server(OURS, *flags) as early:
            early.command = without_cluster(early)
            assert early.start(wait=False).process.wait(timeout=30) == 1
            assert f"put the number of members at {size}" in early.log_text()
        assert server.etcdctl("put", size, "3")[0] == 0
        with FoundCluster(*flags) as cluster:
            assert len(cluster.ids()) == 3
            assert cluster.leader().etcdctl("put", "a", "b")[0] == 0
            with Server(OURS, *flags) as late:
                late.command = without_cluster(late)
                assert late.start(wait=False).process.wait(timeout=30) == 1
                assert "cluster is full" in late.log_text()


def without_cluster(server):
    words = server.command()
    at = words.index("--initial-cluster")
    return lambda: words[:at] + words[at + 2:]


def test_a_registry_asks_for_its_user():
    with Server(OURS) as server:
        server.start()
        assert server.etcdctl("put", "/_etcd/registry/one/_config/size", "1")[0] == 0
        for words in [
            ["user", "add", "root:se:cret"], ["user", "grant-role", "root", "root"], ["auth", "enable"],
        ]:
            assert server.etcdctl(*words)[0] == 0
        flags = [f"--discovery-endpoints=http://{server.endpoint}", "--discovery-token=one"]
        with Server(OURS, *flags) as refused:
            refused.command = without_cluster(refused)
            assert refused.start(wait=False).process.wait(timeout=30) == 1
            assert "user name is empty" in refused.log_text()
        with Server(OURS, *flags, "--discovery-user=root:se:cret") as known:
            known.command = without_cluster(known)
            assert known.start().etcdctl("put", "a", "b")[0] == 0


# DNS.

class NamedCluster(NamespaceCluster):
    """Its members ask a name server that stands beside them."""

    def new_member(self, name):
        member = super().new_member(name)
        member.__class__ = type("NamedFounder", (Founder, type(member)), {})
        return member


def secured(cluster, directory):
    """Has the members speak TLS, with a certificate of the domain that the system trusts."""
    authority = make(directory, "authority")
    certificate, key = make(directory, "domain", authority, names="DNS:example.test")
    for each in cluster.members:
        each.__class__ = type("SecureFounder", (type(each),), {
            "peer_url": property(lambda self: f"https://{self.host}:{self.peer_port}")})
        each.flags += [f"--peer-cert-file={certificate}", f"--peer-key-file={key}"]
        each.environment = {"SSL_CERT_FILE": str(authority[0])}


@in_own_network
@pytest.mark.parametrize("service", ["_etcd-server-one", "_etcd-server-ssl-one"])
@pytest.mark.slow(keep=1)
def test_the_domain_knows_the_founders(service, tmp_path):
    cluster = NamedCluster("--discovery-srv=example.test", "--discovery-srv-name=one")
    if "ssl" in service:
        secured(cluster, tmp_path)
    names = NameService(tmp_path, address="10.77.0.254")
    for each in cluster.members:
        each.prefix += names.prefix
        names.host(f"{each.name}.example.test", each.host)
    names.service(
        f"{service}._tcp.example.test", *((f"{each.name}.example.test", each.peer_port) for each in cluster.members))
    names.service(
        "_etcd-client-one._tcp.example.test",
        *((f"{each.name}.example.test", each.client_port) for each in cluster.members))
    place = cluster.members[0]

    try:
        lost = subprocess.run(
            [*place.prefix, OURS, "--discovery-srv=other.test", f"--data-dir={cluster.folder}/lost"],
            capture_output=True, text=True, timeout=30)
        assert lost.returncode == 1 and "_etcd-server-ssl._tcp.other.test" in lost.stderr
        with cluster:
            assert set(cluster.ids()) == {each.name for each in cluster.members}
            assert cluster.leader().etcdctl("put", "a", "b")[0] == 0
            domain = ["--discovery-srv=example.test", "--discovery-srv-name=one"]

            def read(tool, *flags):
                done = subprocess.run(
                    [*place.prefix, tool, *flags, "get", "a"], capture_output=True, text=True, timeout=30,
                    env={"PATH": os.environ["PATH"], "ETCDCTL_API": "3"})
                assert done.stdout == "a\nb\n", done.stderr

            for tool in (PROGRAMS / "etcdctl", ETCDCTL):  # clients find the members there, too
                read(tool, *domain)
            proxy = subprocess.Popen(
                [*place.prefix, OURS, "grpc-proxy", "start", *domain, "--insecure-discovery"], stderr=subprocess.PIPE,
                text=True)
            try:
                assert "started gRPC proxy" in proxy.stderr.readline()
                read(ETCDCTL, "--endpoints=127.0.0.1:23790")
            finally:
                proxy.kill()
                proxy.communicate()
    finally:
        cluster.__exit__()
