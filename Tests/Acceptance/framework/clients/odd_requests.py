"""Requests that releases of etcd apply in different ways, and the alarms and refusals that follow."""

from framework.clients.rpc import message, outcome
from framework.migration.mixed import PUT, enable_auth, run, token

TXN, OP = message("TxnRequest"), message("RequestOp")
ODD = [OP(request_put=PUT(key=b"odd")), OP(request_range=message("RangeRequest")(key=b"k", revision=1 << 40))]
RANGE, DELETE = message("RangeRequest"), message("DeleteRangeRequest")


def member_id(member):
    return f"{member.status().header.member_id:x}"


def alarm(member, action, kind):
    request = message("AlarmRequest")(action=action, alarm=kind, memberID=member.status().header.member_id)
    member.client().maintenance("Alarm", request)


def put(key, **fields):
    return OP(request_put=PUT(key=key, **fields))


def nested(*operations):
    return OP(request_txn=TXN(success=operations))


def txn(member, *operations, user=None):
    return outcome(member.client().kv, "Txn", TXN(success=operations), metadata=user)


def add_alice(member):
    """Turns authentication on, with a user who may write a/, b/ and c/, and gives her token."""
    grants = [f"role grant-permission r --prefix write {each}/" for each in "abc"]
    for command in ("user add alice:pw", "role add r", *grants, "user grant-role alice r"):
        run(member, *command.split())
    enable_auth(member)
    return token(member, "alice", "pw")


def assert_refused_for(name, result):
    assert result[1] == "FAILED_PRECONDITION" and f"member {name} runs etcd 3." in result[2], result
