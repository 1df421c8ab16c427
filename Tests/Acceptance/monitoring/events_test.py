"""What happened to a cluster, found in the logs of its members alone."""

import re
import time

import pytest

from framework.members.clusters import Cluster
from framework.clients.load import Writers
from framework.members.logs import find, lines, wait_for
from framework.clients.rpc import message


@pytest.mark.timed
def test_a_lost_leader_a_learner_and_a_moved_leadership_are_in_the_logs():
    with Cluster() as cluster:
        ids = cluster.ids()
        first = cluster.leader()
        others = [each for each in cluster.members if each is not first]
        with Writers(others) as writers:
            writers.wait_for_more(50)
            first.kill()
            second = cluster.leader(among=others)
            writers.wait_for_more(50)
            first.start()
            learner = cluster.add("m4", learner=True, through=second)
            learner.start()
            third = next(each for each in others if each is not second)
            code, out, err = second.etcdctl("move-leader", ids[third.name])
            assert code == 0, out + err
            writers.wait_for_more(50)
        old, new, last = ids[first.name], ids[second.name], ids[third.name]
        added = cluster.ids()["m4"]

        # Who led at first, who missed it and for how long, and who was elected by whom.
        assert wait_for(second, f"elected leader {old} at term")
        lost = wait_for(second, f"lost leader {old} at term") + find(second, f"changed leader from {old} to")
        assert re.search(r"heartbeat missed for \d+\.\d s", lost[0]["reason"]), lost
        assert wait_for(second, f"{new} became leader at term")
        assert wait_for(third, f"cast MsgVote for {new} at term")
        # The connection with it, lost and back.
        for each in others:
            ended = wait_for(each, "lost TCP streaming connection with remote peer", remote_peer_id=old)
            assert ended[0]["error"]
            assert wait_for(each, "peer became inactive", peer_id=old)
            assert len(wait_for(each, "peer became active", peer_id=old)) == 2
        # The learner, on every member.
        for each in cluster.members:
            assert wait_for(each, "added member", added_peer_id=added, added_peer_is_learner=True)
        # The leadership was moved because somebody asked for it.
        moved = wait_for(second, "leadership transfer starting", transferee_member_id=last)
        assert moved[0]["reason"] == "it was asked for"
        assert wait_for(second, "leadership transfer finished", transferee_member_id=last)
        told = find(second, f"from {new} to {last} at term") + find(second, f"lost leader {new} at term")
        assert told[0]["reason"] == f"handed over to {last}"
        assert wait_for(third, f"{last} became leader at term")
        # Each is told once: nothing repeats itself while nothing happens.
        counts = [len(lines(each)) for each in cluster.members]
        time.sleep(3)
        for each, count in zip(cluster.members, counts):
            assert all("cluster version" in line["msg"] for line in lines(each)[count:])


def test_maintenance_alarms_and_users_are_in_the_log():
    with Cluster(size=1) as cluster:
        member = cluster.members[0]
        client = member.client()
        for number in range(10):
            client.kv("Put", message("PutRequest")(key=b"k", value=b"%d" % number))
        client.compact(5, physical=True)
        client.maintenance("Defragment", message("DefragmentRequest")())
        identity = client.maintenance("Status", message("StatusRequest")()).header.member_id
        for action in (1, 2):
            client.maintenance("Alarm", message("AlarmRequest")(action=action, memberID=identity, alarm=1))
        for command in [
            "user add root:secret", "role add r", "role grant-permission r readwrite k", "user add u:secret",
            "user grant-role u r", "user revoke-role u r", "user passwd u --interactive=false", "auth enable",
            "--user root:secret role revoke-permission r k", "--user root:secret role delete r",
            "--user root:secret user delete u", "--user root:secret auth disable",
        ]:
            code, out, err = member.etcdctl(*command.split(), stdin="other\n")
            assert code == 0, command + out + err
        assert wait_for(member, "disabled authentication")
        assert wait_for(member, "finished scheduled compaction", compact_revision=5)[0]["took"]
        assert find(member, "compact tree index", revision=5)
        assert find(member, "defragmenting")[0]["current-db-size-bytes"] > 0
        assert find(member, "finished defragmenting directory")[0]["took"].endswith("s")
        for text in ["alarm raised", "alarm disarmed"]:
            assert len(find(member, text, alarm="NOSPACE", **{"from": f"{identity:x}"})) == 1
        for text, fields in [
            ("added a user", {"user-name": "u"}), ("created a role", {"role-name": "r"}),
            ("granted/updated a permission to a role", {"role-name": "r", "key": "k"}),
            ("granted a role to a user", {"user-name": "u", "added-role-name": "r"}),
            ("revoked a role from a user", {"user-name": "u", "revoked-role-name": "r"}),
            ("changed a password of a user", {"user-name": "u"}), ("enabled authentication", {}),
            ("revoked a permission on range", {"role-name": "r", "key": "k"}),
            ("deleted a role", {"role-name": "r"}), ("deleted a user", {"user-name": "u"}),
            ("disabled authentication", {}),
        ]:
            assert len(find(member, text, **fields)) == 1, text
        assert "secret" not in member.log_text() and "other" not in member.log_text()


def test_slow_requests_are_named_with_times_as_go_prints_them():
    with Cluster("--warning-apply-duration=1ns", size=1) as cluster:
        member = cluster.members[0]
        client = member.client()
        client.kv("Put", message("PutRequest")(key=b"a\xff", value=b"12345"))
        client.kv("Range", message("RangeRequest")(key=b"a", range_end=b"b"))
        member.logged("put:<")
        written = wait_for(member, "apply request took too long", prefix="")
        put = next(line for line in written if "put:<" in line["request"])
        assert put["request"].endswith(r'put:<key:"a\xff" value_size:5 >')
        read = wait_for(member, "apply request took too long", prefix="read-only range ")[0]
        assert read["request"] == 'key:"a" range_end:"b" '
        assert read["response"] == "range_response_count:1"
        for line in (put, read):
            assert line["expected-duration"] == "1ns"
            assert re.fullmatch(r"\d+(\.\d+)?(µs|ms|s)", line["took"]), line["took"]
