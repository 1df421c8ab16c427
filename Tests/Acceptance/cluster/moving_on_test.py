"""Our own clients and proxies leave a member that is frozen, or cut off from its peers."""

import signal

import pytest

from framework.clients.programs import programs
from framework.clients.rpc import revision
from framework.commands.tools import run
from framework.members.clusters import Cluster, NamespaceCluster, in_own_network
from framework.members.proxies import Gateway, Proxy, Watch, creation, watchers
from framework.members.servers import OURS, REAL, eventually

__all__ = ["programs"]


def freeze(_, member):
    member.process.send_signal(signal.SIGSTOP)


def cut_off(cluster, member):
    for other in set(cluster.members) - {member}:
        cluster.mute(member, other)
        cluster.mute(other, member)
    eventually(lambda: not member.status().leader)


def beginning_with(member, cluster):
    return ",".join(each.endpoint for each in sorted(cluster.members, key=lambda each: each is not member))


@pytest.mark.slow(keep=1)
@pytest.mark.parametrize("fault", [cut_off, freeze])
@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
@in_own_network
def test_programs_leave_a_sick_first_endpoint(binary, fault, programs):
    with NamespaceCluster(binary=binary) as cluster:
        leader, sick = cluster.leader(), cluster.followers()[0]
        endpoints = beginning_with(sick, cluster)
        programs.start("swift-client", endpoints, "page", "Configuration")
        eventually(lambda: any(map(watchers, cluster.members)))
        fault(cluster, sick)
        etcdctl = ["etcdctl", "--endpoints", endpoints]
        for level in "abc":
            assert run(*etcdctl, "put", "config/log-level", level) == (0, "OK\n", "")
            assert run(*etcdctl, "get", "config/log-level", "--print-value-only") == (0, f"{level}\n", "")
        assert programs.start("swift-client", endpoints, "put", "100").wait(60) == 0
        assert run("benchmark", "--endpoints", endpoints, "--dial-timeout=1s", "put", "--total=10")[0] == 0
        assert revision(leader) == 1 + 3 + 100 + 10
        programs.expect(*(f"log level: {level}" for level in ("info", *"abc")))


@pytest.mark.slow
@pytest.mark.parametrize("fault", [freeze, cut_off])
@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
@in_own_network
def test_the_proxy_takes_its_watchers_to_another_member(binary, fault):
    with NamespaceCluster(binary=binary) as cluster, Proxy(cluster.endpoints) as proxy:
        watch = Watch(proxy.address, creation(b"key"))
        sick = next(filter(watchers, cluster.members))
        sound = [each for each in cluster.members if each is not sick]
        fault(cluster, sick)
        cluster.leader(among=sound)
        eventually(lambda: any(map(watchers, sound)))
        assert [proxy.etcdctl("put", "key", value)[0] for value in "ab"] == [0, 0]
        assert watch.events(2) == [(0, b"key", b"a", 2), (0, b"key", b"b", 3)]
        watch.close()


def test_clients_of_the_gateway_get_past_a_frozen_member():
    with Cluster() as cluster, Gateway("--endpoints", cluster.endpoints) as gateway:
        freeze(cluster, cluster.followers()[0])
        for _ in range(6):
            assert gateway.etcdctl("put", "key", "value", "--command-timeout=15s") == "OK\n"


def test_a_serializable_read_needs_no_majority():
    with Cluster() as cluster:
        etcdctl = ["etcdctl", "--endpoints", cluster.endpoints, "--command-timeout=20s"]
        assert cluster.members[2].etcdctl("put", "key", "value")[0] == 0
        cluster.members[0].kill()
        freeze(cluster, cluster.members[1])
        assert run(*etcdctl, "get", "key", "--consistency=s") == (0, "key\nvalue\n", "")
