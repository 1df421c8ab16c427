"""--reclaim-space: after a compaction the files shrink and NOSPACE ends, without an operator."""

import contextlib
import itertools
import json
import os
import time

import grpc

from framework.clients.rpc import message
from framework.members.clusters import Cluster
from framework.members.servers import OURS, REAL, eventually
from framework.migration.moving import insist

QUOTA, VALUE = 8 << 20, os.urandom(200_000)
LIMITED = f"--quota-backend-bytes={QUOTA}"


def call(member, method, request):
    with contextlib.closing(member.client()) as client:
        return insist(lambda: client.kv(method, request))


def has_alarm(member):
    return any("NOSPACE" in each for each in member.status(timeout=30).errors)


def fill(member):
    """Writes until the alarm is raised."""
    with contextlib.closing(member.client()) as client:
        for number in itertools.count():
            with contextlib.suppress(grpc.RpcError):
                client.kv("Put", message("PutRequest")(key=b"k%04d" % number, value=VALUE))
            if has_alarm(member):
                return


def keep_keys(member, count):
    """Deletes the other keys, and compacts."""
    deletion = call(member, "DeleteRange", message("DeleteRangeRequest")(key=b"k%04d" % count, range_end=b"l"))
    compaction = ("compaction", "--physical", str(deletion.header.revision))
    eventually(lambda: "compacted" in "".join(member.etcdctl(*compaction)[1:]))


def let_members_look():
    """Gives them the time in which they would act. On a slow machine that proves less, and fails nothing."""
    time.sleep(2.5)


def defragmentation(member):
    """The times at which its first one began and ended."""
    return [json.loads(member.logged(text)[0])["ts"] for text in ('"defragmenting"', "finished defragmenting")]


def test_a_full_cluster_that_is_emptied_shrinks_member_by_member_and_takes_writes_again():
    with Cluster(LIMITED, "--reclaim-space", "--backend-batch-limit=1") as cluster:
        first = cluster.members[0]
        fill(first)
        keep_keys(first, 36)
        let_members_look()
        assert has_alarm(first)
        keep_keys(first, 1)
        for each in cluster.members:
            eventually(lambda each=each: not has_alarm(each) and each.status(timeout=30).dbSize < QUOTA / 4, 60)
        times = [moment for span in sorted(map(defragmentation, cluster.members)) for moment in span]
        assert times == sorted(times)
        call(first, "Put", message("PutRequest")(key=b"again"))
        assert call(first, "Range", message("RangeRequest")(key=b"k0000")).kvs[0].value == VALUE


def test_beside_etcd_the_alarm_stays_and_without_the_flag_nothing_shrinks():
    with Cluster(LIMITED, binary=REAL) as cluster:
        theirs, plain, reclaiming = cluster.members
        reclaiming.flags.append("--reclaim-space")
        for each in (plain, reclaiming):
            eventually(lambda each=each: each.versions()["etcdcluster"] not in ("not_decided", "3.0.0"))
            each.stop()
            each.binary = OURS
            each.start()
        fill(theirs)
        keep_keys(theirs, 1)
        reclaiming.logged("finished defragmenting")
        let_members_look()
        assert has_alarm(theirs) and "defragmenting" not in plain.log_text()
