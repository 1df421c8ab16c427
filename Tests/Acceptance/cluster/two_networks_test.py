"""Members with two peer URLs go on over the second network when the first one goes silent."""

import contextlib

import pytest

from framework.clients.rpc import message
from framework.commands.doctor import findings
from framework.faults.relays import run
from framework.members.clusters import Member, NamespaceCluster, in_own_network, ip
from framework.members.servers import eventually


class TwoNetworkMember(Member):
    """Its clients use the second network."""

    @property
    def first_host(self):
        return self.host.replace("10.77.", "10.76.")

    @property
    def peer_urls(self):
        return [f"http://{host}:{self.peer_port}" for host in (self.first_host, self.host)]

    @property
    def peer_url(self):
        return ",".join(self.peer_urls)


class TwoNetworkCluster(NamespaceCluster):
    member_class = TwoNetworkMember

    def new_member(self, name):
        member = super().new_member(name)
        ip("-n", member.space, "addr", "add", f"{member.first_host}/24", "dev", "eth0")
        return member

    @staticmethod
    def initial_of(members):
        return ",".join(f"{each.name}={url}" for each in members for url in each.peer_urls)

    @contextlib.contextmanager
    def first_network_silent(self):
        """Its frames go to an address that nobody has. A route to nowhere would fail each dial at once."""
        pairs = [(one.space, other.first_host) for one in self.members for other in self.members if one is not other]
        for space, host in pairs:
            ip("-n", space, "neighbour", "replace", host, "dev", "eth0", "lladdr", "02:00:00:00:00:01")
        yield
        for space, host in pairs:
            ip("-n", space, "neighbour", "delete", host, "dev", "eth0")

    def urls_named_by_doctor(self):
        texts = " ".join(each["text"] for each in findings(self.endpoints))
        return [url for each in self.members for url in each.peer_urls if url in texts]


@in_own_network
@pytest.mark.slow
def test_followers_reach_the_leader_by_its_second_url_and_doctor_names_the_first():
    with TwoNetworkCluster() as cluster:
        with contextlib.closing(cluster.leader().client()) as client:
            client.lease("LeaseGrant", message("LeaseGrantRequest")(ID=7, TTL=600))
        with cluster.first_network_silent():
            for each in cluster.members:
                each.wait_until_healthy()
            for each in cluster.followers():
                assert "granted with TTL(600s)" in run(each, "lease", "timetolive", "7")
                assert "keepalived with TTL(600)" in run(each, "lease", "keep-alive", "--once", "7")
                run(each, "member", "update", cluster.ids()[each.name], f"--peer-urls={each.peer_url}")
            eventually(lambda: cluster.urls_named_by_doctor() == [each.peer_urls[0] for each in cluster.members])
        eventually(lambda: not cluster.urls_named_by_doctor())
