"""A store under seeded writes, and a model that says what each of its keys may have."""

import re

import grpc

from framework.clients.rpc import Client, message, outcome
from framework.faults.healing import EVERYTHING, RECONNECTING, answer_of

KEYS = [b"key-%02d-end" % number for number in range(30)]
LEASES = [0x4C65617365000000 + number for number in range(3)]
RANGE, TXN = message("RangeRequest"), message("TxnRequest")


class Connection:
    """To one member, as root if authentication is on."""

    def __init__(self, server, has_auth):
        self.client, self.metadata = Client(server.endpoint, *RECONNECTING), None
        if has_auth:
            request = message("AuthenticateRequest")(name="root", password="secret")
            answer = answer_of(self.client.unary, "etcdserverpb.Auth", "Authenticate", request)
            self.metadata = [("token", answer.token)]

    def call(self, service, method, request, response=None):
        return self.client.unary(f"etcdserverpb.{service}", method, request, response, metadata=self.metadata)

    def revision(self):
        return answer_of(self.call, "KV", "Range", RANGE(key=b"none", serializable=True)).header.revision

    def values(self):
        return {each.key: each.value for each in self.call("KV", "Range", EVERYTHING).kvs}

    def hash(self):
        """None if it tells none."""
        found = outcome(self.call, "Maintenance", "HashKV", message("HashKVRequest")())
        return (found[1].hash, found[1].compact_revision) if found[0] == "ok" else None


class KnownStore:
    def __init__(self, chance):
        self.chance, self.revision = chance, 0
        # A key has several values after a write without an answer. None stands for its absence.
        self.values = {key: {None} for key in KEYS}
        self.changed = dict.fromkeys(KEYS, 0)

    def write(self, connection, count):
        """Returns false if the member has stopped answering."""
        return all(self.change(connection, self.chance.choice(KEYS)) for _ in range(count))

    def change(self, connection, key):
        old, *others = self.values[key]
        new = self.chance.randbytes(24) * self.chance.choice([1, 1, 8, 200])
        put = {"request_put": {"key": key, "value": new, "lease": self.chance.choice([0, 0, *LEASES])}}
        way = "put" if old is None or others else self.chance.choice(["put", "delete", "revision", "value", "keep"])
        request = TXN(success=[put])
        if way == "delete":
            new, request = None, TXN(success=[{"request_delete_range": {"key": key}}])
        elif way == "revision":
            request.compare.add(key=key, target="MOD", mod_revision=self.changed[key])
        elif way == "value":
            request.compare.add(key=key, target="VALUE", value=old)
        elif way == "keep":
            new, request = old, TXN(success=[{"request_put": {"key": key, "ignore_value": True}}])
        try:
            answer = connection.call("KV", "Txn", request)
        except grpc.RpcError as error:
            if error.code() == grpc.StatusCode.DATA_LOSS:
                return True
            # The second value stands for a revision that is not known.
            self.values[key] |= {new, b"in doubt"}
            return False
        assert answer.succeeded, (key, way)
        self.values[key], self.changed[key], self.revision = {new}, answer.header.revision, answer.header.revision
        return True

    def check(self, connection):
        """Each answer of a member that has caught up is right, or an error."""
        for key in KEYS:
            found = outcome(connection.call, "KV", "Range", RANGE(key=key, serializable=True))
            if found[0] == "ok":
                assert next((each.value for each in found[1].kvs), None) in self.values[key], key

    def check_copy(self, found, losses=""):
        """Each key is right in a restored copy, unless the lines of a salvage cover it."""
        if re.search("Any key may|writes that only the WAL has|any writes behind", losses):
            return
        span = re.search(r"at revisions (\d+) to (\d+)", losses)
        assert set(found) <= set(KEYS) or "flipped bit" in losses, found.keys()
        for key in KEYS:
            is_covered = f'"{key.decode()}"' in losses or span and int(span[1]) <= self.changed[key] <= int(span[2])
            assert is_covered or found.get(key) in self.values[key], (key, self.changed[key], losses)
