"""No space: the quota is used up, or the disk is full; by etcd's etcdctl, while clients write."""

import json
import os
import shutil
import subprocess
import time

import pytest

from framework.host.rights import needs_namespaces
from framework.members.clusters import Cluster
from framework.members.operations import both_ways, served, start_together


def write_until_refused(cluster, size=100_000):
    """Puts large values until one fails; what etcdctl said."""
    deadline = time.monotonic() + 120
    while time.monotonic() < deadline:
        status, _, errors = cluster.members[0].etcdctl("put", "large", stdin=os.urandom(size // 2).hex())
        if status != 0:
            return errors
    raise AssertionError("everything was written")


@both_ways
@pytest.mark.slow
def test_a_cluster_whose_quota_is_used_up_is_compacted_defragmented_and_goes_on(flags):
    with Cluster(*flags, "--quota-backend-bytes=8000000") as cluster:
        with served(cluster, stall_max=60) as writers:
            assert "mvcc: database space exceeded" in write_until_refused(cluster)
            assert cluster.etcdctl("alarm", "list")[1].count("alarm:NOSPACE") >= 1
            assert cluster.etcdctl("get", "large", "--keys-only")[0] == 0
            status = json.loads(cluster.members[0].etcdctl("endpoint", "status", "-w", "json")[1])
            revision = str(status[0]["Status"]["header"]["revision"])
            for command in (["compaction", "--physical", revision], ["defrag"], ["alarm", "disarm"]):
                status, output, errors = cluster.etcdctl(*command)
                assert status == 0, output + errors
            writers.wait_for_more(50)
            assert cluster.etcdctl("alarm", "list")[1] == ""


@needs_namespaces
@both_ways
@pytest.mark.slow(keep=1)
def test_a_member_whose_disk_is_full_goes_on_from_a_larger_one(flags):
    cluster = Cluster(*flags, size=1)
    member = cluster.members[0]
    member.data.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=160m", "tmpfs", str(member.data)], check=True)
    try:
        with cluster:
            with served(cluster) as writers:
                pass
            promised = writers.acknowledged
            write_until_refused(cluster, size=1_000_000)
            member.process.wait(timeout=60)
            assert "no space left" in member.log_text().lower()
            small = member.data
            member.data = cluster.folder / "larger"
            shutil.copytree(small / "d", member.data / "d")
            start_together(cluster.members)
            with served(cluster, promised):
                pass
    finally:
        subprocess.run(["umount", str(cluster.folder / "m1")], check=True)
        shutil.rmtree(cluster.folder, ignore_errors=True)
