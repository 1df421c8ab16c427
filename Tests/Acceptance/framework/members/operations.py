"""What the operations of etcd's guides have in common: clients that write meanwhile, and the check at the end."""

import concurrent.futures
import contextlib
import functools
import inspect
import time

from framework.clients.load import Watcher, Writers
from framework.clients.rpc import message
from framework.commands.tools import etcdctl, run

QUIET = "--log-level=warn"
# So often that every step of an operation meets a snapshot, and the log never holds what a member missed.
SNAPSHOTS_OFTEN = [QUIET, "--snapshot-count=20", "--experimental-snapshot-catchup-entries=5"]
STALL_MAX = 15.0


def both_ways(operation):
    """A test that runs `operation(flags, …)` twice at once: with snapshots all the time, and with the defaults."""
    def test(**arguments):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            runs = [pool.submit(operation, flags, **arguments) for flags in (SNAPSHOTS_OFTEN, [QUIET])]
        failed = [each.exception() for each in runs]
        if any(failed):
            raise ExceptionGroup("snapshots all the time: {}; defaults: {}".format(
                *("failed" if each else "passed" for each in failed)), [each for each in failed if each])

    functools.update_wrapper(test, operation)
    signature = inspect.signature(operation)
    test.__signature__ = signature.replace(parameters=list(signature.parameters.values())[1:])
    return test


@contextlib.contextmanager
def served(cluster, promised={}, stall_max=STALL_MAX):
    """Clients that write through every member. At the end each member must hold all that was acknowledged to them,
    and `promised`: what an earlier cluster had acknowledged before its data came to this one."""
    with Writers(cluster.members, pause=0.01, timeout=2) as writers:
        writers.wait_for_more(50)
        yield writers
        writers.wait_for_more(50)
    assert writers.longest_gap < stall_max, f"no write for {writers.longest_gap} s"
    assert not promised.keys() & writers.acknowledged.keys(), "revisions were given twice"
    for member in cluster.running:
        assert_kept(member, promised | writers.acknowledged)
    cluster.assert_equal_hashes()


def assert_kept(member, acknowledged):
    """Every acknowledged write is in the member's history, or was superseded before its last compaction."""
    client = member.client()
    compacted = max(0, client.maintenance("HashKV", message("HashKVRequest")()).compact_revision)
    everything = message("RangeRequest")(key=b"\0", range_end=b"\0", revision=compacted)
    kept = {pair.key: pair for pair in client.kv("Range", everything).kvs}
    current = client.kv("Range", message("RangeRequest")(key=b"\0")).header.revision
    client.close()
    assert current >= max(acknowledged), f"{member.name} is at revision {current}, not {max(acknowledged)}"
    with Watcher(member, compacted + 1) as watcher:
        watcher.wait_for(max(acknowledged))
    assert not watcher.faults, (member.name, watcher.faults[:3])

    def is_kept(revision, key, value):
        if revision > compacted:
            return watcher.events.get((revision, key)) == value
        pair = kept.get(key)
        return pair and (pair.mod_revision > revision or (pair.mod_revision, pair.value) == (revision, value))

    lost = [revision for revision, write in acknowledged.items() if not is_kept(revision, *write)]
    assert not lost, f"{member.name} lost {len(lost)} of {len(acknowledged)} writes, from revision {min(lost)} on"


def done(command, seconds=60):
    """Runs etcdctl until it succeeds, as its user does when the cluster says that it is not ready for a change."""
    deadline = time.monotonic() + seconds
    while True:
        status, output, errors = command()
        if status == 0:
            return output
        assert time.monotonic() < deadline, output + errors
        time.sleep(0.3)


def start_together(members):
    for each in members:
        each.start(wait=False)
    for each in members:
        each.wait_until_healthy()


def restore(cluster, snapshot, *flags, tool="etcdutl"):
    """Makes every member a data directory from one file, by our tool or by Debian's."""
    for member in cluster.members:
        arguments = [
            "snapshot", "restore", snapshot, "--name", member.name, "--data-dir", member.data / "d",
            "--initial-cluster", cluster.initial, "--initial-cluster-token", cluster.token,
            "--initial-advertise-peer-urls", member.peer_url, *flags]
        status, output, errors = etcdctl(*arguments) if tool == "etcdctl" else run("etcdutl", *arguments)
        assert status == 0, output + errors


def join(cluster, member):
    """Adds a member, new or with an empty disk, and starts it with what `member add` says."""
    others = [each for each in cluster.members if each is not member]
    done(lambda: others[0].etcdctl("member", "add", member.name, f"--peer-urls={member.peer_url}"))
    cluster.members = [*others, member]
    member.state, member.initial = "existing", cluster.initial_of(cluster.members)
    member.start()
    done(lambda: member.etcdctl("get", "a"))


def remove(cluster, member):
    """Removes a member by asking another one."""
    identity = cluster.ids()[member.name]
    cluster.members = [each for each in cluster.members if each is not member]
    done(lambda: cluster.members[0].etcdctl("member", "remove", identity))
