"""The smallest quota of a cluster holds, whichever member takes the writes."""

from framework.clients.rpc import message
from framework.members.clusters import Cluster
from framework.members.servers import eventually


def test_the_member_that_is_over_its_quota_raises_the_alarm():
    cluster = Cluster(size=2)
    roomy, tight = cluster.members
    tight.flags.append(f"--quota-backend-bytes={64 << 10}")
    with cluster:
        client = roomy.client()

        def alarms():
            answer = client.maintenance("Alarm", message("AlarmRequest")())
            return [(each.memberID, each.alarm) for each in answer.alarms]

        assert not alarms()
        client.kv("Put", message("PutRequest")(key=b"k", value=b"v" * (64 << 10)))
        assert eventually(alarms) == [(tight.status().header.member_id, 1)]
        assert "database space exceeded" in roomy.etcdctl("put", "k", "v")[2]
