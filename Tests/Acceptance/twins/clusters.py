"""Builds the cluster of a story: each member has a network namespace and volumes of its own."""

import contextlib
import os
import pathlib
import random
import subprocess
import zlib
from collections.abc import Iterator

from framework.clients.rpc import message
from framework.faults.relays import run
from framework.faults.small_disks import in_memory
from framework.host.cloud_volumes import cloud_volume
from framework.host.distances import long_link
from framework.members.clusters import Member, NamespaceCluster
from framework.members.servers import REAL
from framework.migration.mixed import enable_auth, lead
from framework.security.certificates import SecureNamespaceCluster
from twins.story import AT_VOLUME, OF_DATABASE, OF_WAL, Story

LOGIN = "--user=root:secret"
# The readers of GoOrdinary take these keys in turn.
OLD_KEY_COUNT, OLD_VALUE_SIZE = 300, 40_000
# TCP doubles its pause up to minutes. Which side resumes first after an isolation would then depend on when each has
# sent its last packet. Linux has the first setting since 6.15, and the second keeps connections from giving up sooner.
STEADY_TCP = ["net.ipv4.tcp_rto_max_ms=1000", "net.ipv4.tcp_retries2=255"]


@contextlib.contextmanager
def cluster_of(story: Story, binary: str, folder: pathlib.Path) -> Iterator[NamespaceCluster]:
    """Gives it with member 1 as its leader, and as yet without users. The logs stay in the folder.

    Each member gets the attribute `volumes`, which has the folders of its volumes "data" and "wal".
    """
    setup = story.setup
    flags = ["--bcrypt-cost=4"]
    if setup.retention_seconds:
        flags.append(f"--auto-compaction-retention={setup.retention_seconds}s")
    options = {"size": setup.size, "binary": binary, "is_routed": setup.round_trip_milliseconds > 0}
    if setup.has_tls:
        cluster = SecureNamespaceCluster(folder, *flags, **options)
    else:
        cluster = NamespaceCluster(*flags, **options)
    with contextlib.ExitStack() as stack:
        if cluster.is_routed:
            stack.enter_context(long_link(setup.round_trip_milliseconds / 1000))
        for number, member in enumerate(cluster.members, 1):
            data = wal = stack.enter_context(volume_of(story, number))
            if setup.has_wal_dir:
                wal = stack.enter_context(volume_of(story, number))
                member.flags.append(f"--wal-dir={wal / member.name}")
            member.volumes = {"data": data, "wal": wal}
            member.data, member.log_path = data / member.name, folder / f"{member.name}.log"
            member.binary = REAL if number in setup.of_etcd else binary
        for prefix in ([], *(each.prefix for each in cluster.members)):
            subprocess.run([*prefix, "sysctl", "--quiet", "--ignore", *STEADY_TCP], check=True)
        stack.enter_context(cluster)
        if any(each.kind in ("evict", *OF_DATABASE, *OF_WAL) for each in story.incidents):
            write_old_keys(cluster)
        lead(cluster, cluster.members[0])
        yield cluster


def volume_of(story: Story, number: int) -> contextlib.AbstractContextManager[pathlib.Path]:
    """The model of a cloud volume takes processor time, so only a member whose volume will fail gets it."""
    if any(each.kind in AT_VOLUME and number in each.members for each in story.incidents):
        return cloud_volume(gibibytes=story.setup.volume_mebibytes / 1024)
    return in_memory(story.setup.volume_mebibytes << 20)


def beginning_of_value(number: int) -> bytes:
    """The value of that old key can be found in the database by these bytes, which no compression shrinks."""
    return random.Random(number).randbytes(20)


def write_old_keys(cluster: NamespaceCluster) -> None:
    """Returns when the keys are in the database of each member, which a backup waits for."""
    with contextlib.closing(cluster.leader().client()) as client:
        for number in range(OLD_KEY_COUNT):
            # A third of the keys does not compress.
            noise = os.urandom(OLD_VALUE_SIZE if number < OLD_KEY_COUNT // 3 else OLD_VALUE_SIZE // 2)
            value = beginning_of_value(number) + noise.ljust(OLD_VALUE_SIZE)
            # The readers verify this checksum.
            value += zlib.crc32(value).to_bytes(4, "big")
            client.kv("Put", message("PutRequest")(key=b"old/%d" % number, value=value))
    for member in cluster.members:
        run(member, "snapshot", "save", str(cluster.folder / "backup"))


def enable_users(member: Member) -> None:
    """The user "client" is the name in the certificate of the clients."""
    run(member, "user", "add", "client", "--no-password")
    run(member, "user", "grant-role", "client", "root")
    enable_auth(member)
