"""Members that crash and lose their files, and the check that the cluster is whole again."""

import shutil

from framework.faults.advice import KEYS, has_keys
from framework.faults.damage import flush, put_many
from framework.faults.healing import database
from framework.members.servers import eventually

HEALED = "the member has healed"
FORCE = "--force-new-cluster"
LAZY = "--backend-batch-interval=60s"


def delete_state(member):
    shutil.rmtree(database(member).parent)


def crash(member):
    """Kills it when its database has all keys, so that only the log knows its vote."""
    eventually(lambda: has_keys(member))
    flush(member)
    member.kill()


def fill(cluster):
    put_many(cluster.leader(), KEYS)
    cluster.assert_equal_hashes()


def assert_whole(cluster, ids):
    for each in cluster.members:
        each.wait_until_healthy()
        eventually(lambda each=each: has_keys(each))
        assert not (each.data / "d/member/healing").exists()
    assert eventually(cluster.ids) == ids
    cluster.assert_equal_hashes()
