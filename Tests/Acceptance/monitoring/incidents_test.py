"""Incidents under a real Prometheus: the right alert fires, doctor names the cause first, and its advice cures it."""

import re
import shutil
import time

import pytest

from framework.commands.doctor import findings
from framework.faults.advice import shell
from framework.members.automatic import start, unstarted
from framework.members.clusters import Cluster, NamespaceCluster, in_own_network
from framework.members.prometheus import watching
from framework.members.servers import OURS, REAL, eventually
from framework.security.certificates import SecureCluster

# What a busy machine adds.
SLOW = {"EtcdSlowLog", "EtcdSlowDatabase", "EtcdSlowNetwork"}
NOISE = re.compile("slow disk|has slowed them down|changes of the leader")


def fires(prometheus, *names, besides=()):
    """Returns the summary of the first."""
    firing = eventually(lambda: set(names) <= (now := prometheus.firing()).keys() and now, 90)
    assert firing.keys() - SLOW - set(besides) == set(names)
    assert not any(re.search(r"\d\.\d{6}", each["annotations"]["summary"]) for each in firing.values())
    return firing[names[0]]["annotations"]["summary"]


def cause(cluster, pattern, *flags):
    """Returns the advice of the one problem, which comes first."""
    def seen():
        found = findings(cluster.endpoints, *flags)
        return found and re.search(pattern, f"{found[0].get('member', '')} {found[0]['text']}") and found

    found = eventually(seen, 60)
    assert [each for each in found[1:] if each["severity"] == "problem"] == []
    return found[0]["next"]


def is_cured(cluster, prometheus, *flags):
    deadline = time.monotonic() + 60
    while left := [each for each in findings(cluster.endpoints, *flags) if not NOISE.search(each["text"])]:
        assert time.monotonic() < deadline, left
    return eventually(lambda: prometheus.firing().keys() <= SLOW, 90)


def test_members_are_down_and_then_history_fills_the_store(tmp_path):
    with unstarted(Cluster("--quota-backend-bytes=3000000")) as cluster:
        first, second, third = cluster.members
        for each in cluster.members:
            each.environment["INVOCATION_ID"] = "as systemd sets it"
        start(cluster.members)
        with watching(cluster, tmp_path, 2) as prometheus:
            third.kill()
            assert third.endpoint in fires(prometheus, "EtcdMemberDown")
            assert cause(cluster, "^m3 does not answer") == "systemctl status etcd  # on the machine of m3"
            second.kill()
            fires(prometheus, "EtcdNoMajority", "EtcdNoLeader", "EtcdMemberDown")
            advice = cause(cluster, "has no majority")
            assert advice.startswith("systemctl start etcd  # on the machine of ") and "m2" in advice and "m3" in advice
            start([second, third])
            assert is_cured(cluster, prometheus)

            first.etcdctl("put", "/innocent/large", stdin="x" * 300_000)
            number = 0
            while first.etcdctl("put", f"/queue/{(number := number + 1)}", stdin="x" * 100_000)[0] == 0:
                first.etcdctl("del", f"/queue/{number}")
            assert "NOSPACE" in fires(prometheus, "EtcdAlarm", besides=["EtcdSpace"])
            advice = cause(cluster, r'NOSPACE.*Old revisions .*: \S+ MB below "/queue/". Automatic compaction is off')
            shell(advice)
            assert first.etcdctl("put", "/queue/next", "v")[0] == 0 and is_cured(cluster, prometheus)


@in_own_network
def test_a_follower_is_behind_a_firewall(tmp_path):
    with NamespaceCluster() as cluster, watching(cluster, tmp_path, 2) as prometheus:
        follower = cluster.followers()[0]
        cluster.cut_from_peers(follower)
        assert follower.endpoint in fires(prometheus, "EtcdCutOff")
        told = f"^{follower.name} is cut off from the other members.*cannot lose another member"
        probe = f"{' '.join(follower.prefix)} {cause(cluster, told)}"
        assert "etcdserver" not in shell(f"{probe.partition('#')[0]} || true")
        cluster.heal()
        assert "etcdserver" in shell(probe) and is_cured(cluster, prometheus)


@pytest.mark.slow
@pytest.mark.parametrize("is_listed", [True, False])
def test_a_machine_has_founded_a_cluster_of_its_own(tmp_path, is_listed):
    with unstarted(Cluster()) as cluster:
        stray = cluster.members[0]
        stray.initial = cluster.initial_of([stray])
        stray.start().etcdctl("put", "stray", "v")
        stray.stop()
        stray.initial = None
        start(cluster.members)
        with watching(cluster, tmp_path, 2) as prometheus:
            fires(prometheus, "EtcdTwoClusters")
            assert "#two-clusters" in cause(cluster, "another cluster|different clusters")
            assert len(findings(cluster.endpoints)) == len(findings(cluster.members[1].endpoint)) == 1
            # The steps of that page.
            stray.stop()
            shutil.move(stray.data / "d", stray.data / "away")
            if not is_listed:
                staying = cluster.members[1]
                lines = staying.etcdctl("member", "list")[1].splitlines()
                (line,) = (each for each in lines if stray.peer_url in each)
                eventually(lambda: staying.etcdctl("member", "remove", line.split(",")[0])[0] == 0)
                addition = ("member", "add", stray.name, f"--peer-urls={stray.peer_url}")
                eventually(lambda: staying.etcdctl(*addition)[0] == 0)
            stray.state = "auto"
            stray.start()
            assert is_cured(cluster, prometheus)


class LastingCluster(SecureCluster):
    days = 90


def test_a_certificate_runs_out_while_prometheus_scrapes_with_tls(tmp_path):
    with LastingCluster(tmp_path, "--peer-cert-allowed-cn=m1,m2,m3") as cluster:
        files = {"ca.crt": cluster.trusted, "client.crt": cluster.pair[0], "client.key": cluster.pair[1]}
        with watching(cluster, tmp_path, 2, files) as prometheus:
            member, cluster.days = cluster.members[1], 3
            member.renew(cluster.authority)
            assert fires(prometheus, "EtcdCertificate").endswith(f"of {member.endpoint} ends in 3 days")
            warning = eventually(lambda: [
                each for each in findings(cluster.endpoints, *cluster.credentials) if not NOISE.search(each["text"])])
            assert [(each["member"], "certificate that expires" in each["text"]) for each in warning] == [("m2", True)]
            assert "notAfter=" in shell(warning[0]["next"])
            cluster.days = 90
            member.renew(cluster.authority)
            assert is_cured(cluster, prometheus, *cluster.credentials)


@pytest.mark.slow
def test_a_move_from_etcd_a_rolling_restart_and_a_defragmentation_fire_nothing(tmp_path):
    with Cluster(binary=REAL) as cluster, watching(cluster, tmp_path, 10) as prometheus:
        for _ in ("move", "restart"):
            left = list(cluster.members)
            while left:
                # The worst order: the leader, whenever it is still to do.
                member = leader if (leader := cluster.leader()) in left else left[0]
                left.remove(member)
                member.stop()
                member.binary = OURS
                member.start()
                time.sleep(3)
        assert cluster.etcdctl("defrag")[0] == 0
        time.sleep(60)
        assert prometheus.ever_fired() - SLOW == set()
