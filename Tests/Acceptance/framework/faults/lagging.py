"""Makes a leader of this server lose the entries that a member lacks, so that only a snapshot helps that member."""

import os

from framework.clients.rpc import message
from framework.faults.damage import segments
from framework.members.servers import eventually

ONE_SEGMENT = "--max-wals=1"


def fill_segment(member, client):
    """Writes until the WAL begins another segment, and returns the full one. The keys stay as they are."""
    full = segments(member)[-1]
    put = message("RequestOp")(request_put=message("PutRequest")(key=b"never", value=os.urandom(1_400_000)))
    while segments(member)[-1] == full:
        client.kv("Txn", message("TxnRequest")(failure=[put]))
    return full


def drop_segment(member, client, segment=None):
    """Writes until a member with ONE_SEGMENT has made a snapshot, and has removed that segment or its present one."""
    full = fill_segment(member, client) if segment in (None, segments(member)[-1]) else segment
    put = client.channel.unary_unary("/etcdserverpb.KV/Put")
    request = message("PutRequest")(key=b"filler").SerializeToString()

    def is_gone():
        for response in [put.future(request, timeout=30) for _ in range(20)]:
            response.result()
        return not full.exists()

    eventually(is_gone, seconds=60)
