"""Clusters that have members of both etcd and this server."""

import contextlib
import json

import pytest

from framework.clients.rpc import message, outcome
from framework.members.clusters import Cluster
from framework.members.servers import OURS, REAL, REAL_3_4, eventually

BOTH = pytest.mark.parametrize("real", [REAL_3_4, REAL], ids=["3.4", "3.5"])
PUT = message("PutRequest")


def cluster_version(member):
    return json.loads(member.get("/version")[1])["etcdcluster"]


def swap(member):
    member.stop()
    member.binary = OURS
    return member.start()


@contextlib.contextmanager
def mixed(real, *flags, size=3):
    """A cluster of etcd whose first member was swapped for ours."""
    with Cluster("--bcrypt-cost=4", *flags, binary=real, size=size) as cluster:
        for each in cluster.members:
            eventually(lambda each=each: cluster_version(each) not in ("not_decided", "3.0.0"))
        # It serves before etcd has dialled it, and learns only by that what the others run.
        swap(cluster.members[0]).logged("another member runs etcd")
        yield cluster


def lead(cluster, member):
    target = member.status().header.member_id
    while (leader := cluster.leader()) is not member:
        outcome(leader.client().maintenance, "MoveLeader", message("MoveLeaderRequest")(targetID=target))


def run(member, *arguments):
    code, out, err = member.etcdctl(*arguments)
    assert code == 0, err
    return out


def assert_all_serve(cluster):
    for each in cluster.members:
        run(each, "put", "through", each.name)
    cluster.assert_equal_hashes()


def enable_auth(member):
    for command in ("user add root:secret", "user grant-role root root", "auth enable"):
        run(member, *command.split())


def token(member, name, password):
    request = message("AuthenticateRequest")(name=name, password=password)
    return [("token", member.client().unary("etcdserverpb.Auth", "Authenticate", request).token)]
