"""What later releases of etcd tell in their answers is told to every client: older ones pass it over."""

import json

from framework.clients.rpc import Client, message
from framework.members.servers import OURS, Server


def test_answers_have_the_fields_of_later_releases():
    with Server(OURS).start() as server:
        client = Client(server.endpoint)
        revision = client.kv("Put", message("PutRequest")(key=b"k")).header.revision
        status = client.maintenance("Status", message("StatusRequest")())
        assert status.storageVersion == ".".join(status.version.split(".")[:2]) + ".0"
        assert status.dbSizeQuota == 2 << 30
        assert status.HasField("downgradeInfo") and not status.downgradeInfo.enabled
        assert client.maintenance("HashKV", message("HashKVRequest")()).hash_revision == revision
        snapshot = client.channel.unary_stream(
            "/etcdserverpb.Maintenance/Snapshot", request_serializer=lambda m: m.SerializeToString(),
            response_deserializer=message("SnapshotResponse").FromString)
        assert {part.version for part in snapshot(message("SnapshotRequest")(), timeout=20)} == {status.storageVersion}
        assert json.loads(server.get("/version")[1])["storage"] == status.storageVersion
