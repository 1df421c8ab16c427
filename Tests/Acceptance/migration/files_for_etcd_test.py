"""A real etcd can go on with the databases that we write for it: it compacts them, and has room in them."""

import re

import pytest

from framework.clients.rpc import Client
from framework.faults.damage import PUT, count_keys, put_many
from framework.members.servers import OURS, QUICK, REAL, Server
from framework.migration.moving import minor_version, revert
from framework.migration.reverting import files, restart_as, run


# Three records fill a leaf, and 123 leaves a branch.
@pytest.mark.parametrize("leaves", [123, 124, 125, 247])
@pytest.mark.slow(keep=1)
def test_etcd_compacts_the_last_leaf_of_a_tree(leaves):
    with Server(OURS) as server:
        count = 3 * (leaves - 1)
        put_many(server.start().downgrade(), count, size=1000)
        for _ in range(2):
            revision = Client(server.endpoint).kv("Put", PUT(key=b"twice", value=bytes(1000))).header.revision
        server.stop()
        assert revert(server, minor_version(REAL))[0] == 0
        server.flags = [*QUICK]
        run(restart_as(server, REAL), f"compact --physical {revision}")
        run(server, "del key --prefix")
        run(server, f"compact --physical {revision + 1}")
        assert count_keys(server) == 1


def test_revert_names_the_quota_that_etcd_needs_and_refuses_a_smaller_one():
    quota, target = "--quota-backend-bytes=2000000", minor_version(REAL)
    with Server(OURS, quota) as server:
        put_many(server.start().downgrade(), 500, size=2100)
        server.stop()
        before = files(server)
        code, _, err = revert(server, target, quota)
        assert code == 1 and files(server) == before
        needed = int(re.search(r"--quota-backend-bytes of at least (\d+)", err)[1])
        assert revert(server, target, f"--quota-backend-bytes={needed - 1}")[0] == 1
        server.flags = [f"--quota-backend-bytes={needed}"]
        assert revert(server, target, *server.flags)[0] == 0
        assert len(files(server)["db"]) > 2_000_000
        put_many(restart_as(server, REAL), 20, size=2100)
        assert run(server, "alarm list") == ""
        server.stop()
        restart_as(server, OURS).stop()
        code, _, err = revert(server, target)
        assert code == 0 and "needs a --quota-backend-bytes of at least" in err
