"""What the start scripts of Bitnami's image and the manifests of kubeadm expect of etcd and its tools."""

import contextlib
import re
import subprocess
import urllib.error
import urllib.request

import pytest

from framework.commands.tools import run
from framework.members.clusters import Cluster
from framework.members.servers import OURS, QUICK, REAL, Server, eventually, free_ports

BOTH = pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])


def test_member_add_prints_the_line_of_etcd_for_what_was_asked():
    with Server(OURS) as server:
        server.start()
        for flags, words in [([], "added"), (["--learner"], "added as learner")]:
            peer = f"--peer-urls=http://127.0.0.1:{free_ports(1)[0]}"
            _, out, err = run("etcdctl", "--endpoints", server.endpoint, "member", "add", "m2", peer, *flags)
            member = re.match(rf"Member +(\w+) {words} to cluster +\w+\n\nETCD_NAME=\"m2\"\n", out).group(1)
            assert ("begins as a learner" in err) == (not flags)
            out = run("etcdctl", "--endpoints", server.endpoint, "member", "remove", member)[1]
            assert re.fullmatch(r"Member +\w+ removed from cluster +\w+\n", out)


@BOTH
def test_a_member_of_another_cluster_says_so_in_the_words_of_etcd(binary):
    cluster = Cluster(*QUICK, size=2, binary=binary)
    try:
        first, second = cluster.members
        first.start(wait=False)
        cluster.token = "another"
        second.start(wait=False).logged('"error":"cluster ID mismatch"')
    finally:
        cluster.__exit__()


@BOTH
def test_a_member_that_is_known_under_another_id_says_so_in_the_words_of_etcd(binary):
    """The cluster has a new member at the address at which an old one starts."""
    with Cluster(*QUICK, "--strict-reconfig-check=false", binary=binary) as cluster:
        old = cluster.followers()[0]
        old.logged("established TCP streaming connection with remote peer")
        others = [each for each in cluster.members if each is not old]
        identity = f"{old.status().header.member_id:x}"
        old.kill()
        elsewhere = f"--peer-urls=http://127.0.0.1:{free_ports(1)[0]}"
        assert others[0].etcdctl("member", "update", identity, elsewhere)[0] == 0
        assert others[0].etcdctl("member", "add", "new", "--learner", f"--peer-urls={old.peer_url}")[0] == 0
        old.start(wait=False).logged("ignored streaming request; ID mismatch")


@BOTH
def test_a_start_that_fails_has_a_fatal_line(binary):
    with Server(binary, "--initial-cluster-state=existing") as server:
        server.flags.append(f"--initial-cluster=m2=http://127.0.0.1:{free_ports(1)[0]}")
        assert server.start(wait=False).process.wait(30) == 1
        server.logged('"level":"fatal"')


@BOTH
@pytest.mark.parametrize("flags", [
    "--experimental-initial-corrupt-check=true --experimental-watch-progress-notify-interval=5s",
    "--feature-gates=InitialCorruptCheck=true --watch-progress-notify-interval=5s",
], ids=["until 3.5", "since 3.6"])
def test_the_flags_and_probes_of_kubeadm_work(binary, flags):
    if binary == REAL and flags.partition("=")[0] not in subprocess.getoutput(f"{REAL} --help"):
        flags = ""  # kubeadm gives these flags to other releases.
    metrics = f"http://127.0.0.1:{free_ports(1)[0]}"

    def succeeds(probe):
        # Another event loop than the first may answer, which can begin to serve a moment later.
        with contextlib.suppress(urllib.error.HTTPError):
            return urllib.request.urlopen(metrics + probe, timeout=20).status == 200

    with Server(binary, *QUICK, *flags.split(), "--snapshot-count=10000", f"--listen-metrics-urls={metrics}") as server:
        server.start()
        for probe in ("/livez", "/readyz", "/health?exclude=NOSPACE&serializable=true", "/health?serializable=false"):
            eventually(lambda probe=probe: succeeds(probe))


def test_the_image_of_bitnami_turns_authentication_on():
    """With its variables, many of them empty, and its files in the data directory."""
    empty = ["NAME", "INITIAL_CLUSTER", "LISTEN_PEER_URLS", "INITIAL_CLUSTER_TOKEN", "CERT_FILE", "TRUSTED_CA_FILE"]
    variables = {f"ETCD_{name}": "" for name in empty} | {"ETCD_AUTO_TLS": "false", "ETCD_ROOT_PASSWORD": "secret"}
    with Server(OURS, "--bcrypt-cost=4", environment=variables) as server:
        (server.data / "d").mkdir()
        (server.data / "d/new_member_envs").write_text('ETCD_NAME="m1"\n')
        server.start()

        def etcdctl(line, stdin=None):
            status, out, err = run("etcdctl", f"--endpoints=http://{server.endpoint}", *line.split(), stdin=stdin)
            assert status == 0, err
            return out

        listed = etcdctl("member list --write-out simple").split(", ")
        assert listed[2:4] == ["m1", f"http://127.0.0.1:{server.peer_port}"]
        assert "Authentication Status: false" in etcdctl("auth status")
        etcdctl("user add root --interactive=false", stdin="secret\n")
        etcdctl("user grant-role root root")
        etcdctl("auth enable")
        assert "Authentication Status: true" in etcdctl("auth status")
        assert "secret" not in server.log_text()
