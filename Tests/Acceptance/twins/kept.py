"""Stories that have shown a difference, cut down to what shows it. `tools/test twins NAME` plays one."""

from twins.story import Client, Incident, Setup, Story

ALL = (1, 2, 3)
# The streams of a client of these members begin on a follower.
FROM_FOLLOWER = (3, 1, 2)

STORIES = {
    "watches-with-a-password-outlast-an-election": Story(
        Setup(has_users=True),
        [Client(("quiet-watch",), members, has_password=True) for members in (ALL, FROM_FOLLOWER, (2,))],
        [Incident("cut", ALL, at=0.5, seconds=4)],
        calm_seconds=4, keeps_streams=True),
    "a-login-outlasts-the-loss-of-the-leader": Story(
        Setup(has_users=True),
        [Client(("write", "quiet-watch"), (2, 1, 3), front="nginx", has_password=True, deadline=10) for _ in range(2)],
        [Incident("kill", (1, 2), at=1, seconds=3)],
        calm_seconds=5),
    "nginx-disables-no-member": Story(
        Setup(),
        [Client(("quiet-watch", "session", "write", "read"), ALL, front="nginx", deadline=10)],
        [Incident("cut", ALL, at=0.5, seconds=4.5)],
        keeps_streams=True),
    "quiet-watches-outlast-a-cut-and-a-compaction": Story(
        Setup(retention_seconds=1),
        [Client(("write",), (1,)), Client(("quiet-watch",), FROM_FOLLOWER)],
        [Incident("cut", (3,), at=0.5, seconds=4)],
        calm_seconds=2, keeps_streams=True),
    "an-evicted-page-resets-no-connection": Story(
        Setup(),
        [Client(("write", "read", "quiet-watch"), (3,), deadline=10) for _ in range(3)],
        [Incident("hang", (3,), at=0.5, seconds=3), Incident("evict", (3,), at=0.7)],
        calm_seconds=1, keeps_streams=True),
    "few-attempts-outlast-a-lost-majority": Story(
        Setup(),
        [Client(("write",), ALL, deadline=10, attempts=attempts) for attempts in (3, 14)],
        [Incident("cut", ALL, at=0.5, seconds=5.5)],
        calm_seconds=1),
    "a-patient-client-outlasts-a-long-outage": Story(
        Setup(),
        [Client(("write", "read"), members, deadline=deadline) for members, deadline in ((ALL, None), ((2,), 60))],
        [Incident("kill", (1, 3), at=0.5, seconds=30)],
        calm_seconds=3),
    "a-plain-watch-gets-only-its-events": Story(
        Setup(),
        [Client(("quiet-watch",), FROM_FOLLOWER)],
        [Incident("cut", (3,), at=0.5, seconds=3.5)],
        calm_seconds=1, keeps_streams=True),
    "a-watch-of-the-proxy-outlasts-a-pause": Story(
        Setup(retention_seconds=1),
        [Client(("write",), (1,)), Client(("quiet-watch",), (2, 3), front="grpc-proxy")],
        # Our proxy chooses its member by chance, so both pause in turn.
        [Incident("freeze", (2,), at=1.5, seconds=2.5), Incident("freeze", (3,), at=4.5, seconds=2.5)],
        calm_seconds=0.5, keeps_streams=True),
    "a-renewal-at-the-proxy-outlasts-a-cut": Story(
        Setup(),
        [Client(("renew-once",), (3,), front="grpc-proxy", deadline=None)],
        [Incident("cut", (3,), at=0.5, seconds=10)],
        calm_seconds=2),
    "a-call-at-the-proxy-waits-for-its-member": Story(
        Setup(),
        [Client(("write",), (3,), front="grpc-proxy", deadline=None)],
        [Incident("kill", (3,), at=0.5, seconds=9)],
        calm_seconds=8),
    "a-write-at-the-proxy-outlasts-a-lost-majority": Story(
        Setup(),
        [Client(("write",), (1,), front="grpc-proxy", deadline=None)],
        [Incident("cut", ALL, at=0.5, seconds=12)],
        calm_seconds=4),
    "a-write-at-the-proxy-outlasts-a-leaderless-etcd": Story(
        Setup(of_etcd=(1,)),
        [Client(("write",), (1,), front="grpc-proxy", deadline=None)],
        [Incident("cut", ALL, at=0.5, seconds=12)],
        calm_seconds=4),
    "a-loop-that-has-hung-times-no-later-call-out": Story(
        Setup(has_wal_dir=True, retention_seconds=1),
        [Client(("write",), (1,)), Client(("write", "read", "watch", "renew-once"), (3,), deadline=10)],
        [Incident("hang", (3,), at=2, seconds=14), Incident("evict", (3,), at=2.25)],
        calm_seconds=2),
    "writes-outlast-a-pause-of-all-members": Story(
        Setup(),
        [Client(("write", "lock"), (member,), front="nginx", deadline=30) for member in (2, 2, 3, 3)],
        [Incident("freeze", ALL, at=1, seconds=9)],
        calm_seconds=8),
    "a-thin-follower-slows-no-writer": Story(
        Setup(),
        [Client(("heavy-write",), (1,))],
        [Incident("thin", (3,), at=0, seconds=15, amount=12)],
        calm_seconds=0),
    "a-new-member-of-etcd-serves-at-once": Story(
        Setup(of_etcd=(3,), round_trip_milliseconds=10),
        [Client(("write",), (1,)), Client(("write", "read"), (3,), deadline=10)],
        [Incident("replace", (3,), at=0.5, seconds=6)],
        calm_seconds=9),
    "a-new-leader-of-etcd-floods-no-hung-follower": Story(
        Setup(of_etcd=(1, 2)),
        # Each read makes the leader send a heartbeat.
        [Client(("heavy-write",), (2,), megabytes=1), *(Client(("read",), (2,)) for _ in range(4))],
        [Incident("hang", (3,), at=0, seconds=7), Incident("transfer", (2,), at=0.5)],
        calm_seconds=0),
    "a-follower-is-not-flooded-after-a-pause": Story(
        Setup(has_users=True, round_trip_milliseconds=2),
        [Client(("heavy-write",), ALL, has_password=True, megabytes=1),
         *(Client(("write", "read", "watch"), ALL, has_password=True) for _ in range(4)),
         Client(("read", "renew-once", "lock"), (2,), front="nginx", has_password=True, deadline=1)],
        # The streams of the member are closed meanwhile.
        [Incident("freeze", (2,), at=0.5, seconds=11)],
        calm_seconds=2),
    "forwarded-writes-outlast-a-cut": Story(
        Setup(),
        [Client(("write",), (3,), deadline=None)],
        # A few timeouts would count as chance. So the member is killed while writes that it has lost still wait.
        [Incident("cut", (3,), at=0.5, seconds=5.8), Incident("kill", (3,), at=7.3, seconds=0.5)],
        calm_seconds=1),
    "no-hash-stops-a-slow-member-of-etcd": Story(
        Setup(of_etcd=(1, 2)),
        [Client(("write",), (2,)), Client(("watch",), (1,))],
        # It is compared every 30 s.
        [Incident("slow", (1,), at=0.5, seconds=36, amount=0.02), Incident("evict", (1,), at=0.75)],
        calm_seconds=1),
    "a-start-stops-no-slow-member-of-etcd": Story(
        Setup(of_etcd=(1, 2)),
        [Client(("write",), (2,), deadline=1)],
        [Incident("slow", (2,), at=0.5, seconds=8, amount=0.02), Incident("evict", (2,), at=0.75),
         Incident("restart", (3,), at=1, seconds=0.5)],
        calm_seconds=1),
    "writes-at-etcd-outlast-its-pause": Story(
        Setup(of_etcd=(3,)),
        [Client(("write",), (3,), deadline=None)],
        [Incident("freeze", (3,), at=0.5, seconds=7)],
        calm_seconds=2),
    "a-large-write-is-not-sent-again-and-again": Story(
        Setup(size=2),
        [Client(("heavy-write",), (2,), megabytes=1)],
        [Incident("cut", (2,), at=1, seconds=14)],
        calm_seconds=3),
    "a-flipped-bit-costs-no-more-than-a-restart": Story(
        Setup(),
        [Client(("write", "read", "watch", "session"), members) for members in (FROM_FOLLOWER, (3,))],
        [Incident("flip_value", (3,), at=1, amount=7)],
        calm_seconds=4),
    "a-flipped-bit-without-a-spare-costs-one-key": Story(
        Setup(size=2, volume_mebibytes=640),
        [Client(("write", "read", "watch"), (1,)), Client(("heavy-write",), (2,))],
        [Incident("flip_value", (1,), at=18, amount=74)],
        calm_seconds=5),
    "a-lost-wal-costs-no-more-than-a-replacement": Story(
        Setup(),
        [Client(("write", "read", "watch", "session"), members) for members in (FROM_FOLLOWER, (3,))],
        [Incident("lose_wal", (3,), at=1, seconds=1)],
        calm_seconds=7),
}
