"""A real apiserver and controller-manager on three members with mutual TLS and authentication."""

import concurrent.futures
import contextlib
import itertools
import json
import math
import threading
import time
import urllib.error
import urllib.request

import pytest

from framework.backup.restores import restore, save
from framework.commands.tools import run
from framework.deployment.control_plane import ControlPlane
from framework.deployment.shipped import shell
from framework.faults.relays import lead
from framework.host.cloud_volumes import cloud_volume, delayed
from framework.members.operations import start_together
from framework.members.servers import OURS, REAL, REPOSITORY, eventually
from framework.migration.moving import MovingCluster

pytestmark = pytest.mark.release

MAPS = "/api/v1/namespaces/default/configmaps"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
FLAGS = ["--experimental-watch-progress-notify-interval=5s", "--snapshot-count=10000"]


def follow(plane):
    """The names of the test's ConfigMaps in the order in which an informer learns of them, up to `last`.

    The apiserver ends its watches if it reaches a member during an election, as with etcd. An informer then lists anew.
    """
    names = []
    while "last" not in names:
        listed = json.loads(eventually(lambda: plane.attempt("GET", f"{MAPS}?labelSelector=test"), 120))
        found = sorted((int(each["metadata"]["resourceVersion"]), each["metadata"]["name"]) for each in listed["items"])
        assert [name for _, name in found[:len(names)]] == names
        names = [name for _, name in found]
        path = f"{MAPS}?labelSelector=test&watch=true&resourceVersion={listed['metadata']['resourceVersion']}"
        with contextlib.suppress(urllib.error.HTTPError), plane.open("GET", path) as stream:
            while "last" not in names and (event := json.loads(stream.readline() or "{}")).get("type") == "ADDED":
                names.append(event["object"]["metadata"]["name"])
    return names


@contextlib.contextmanager
def written_and_watched(plane):
    """ConfigMaps are made beside the block. An informer must see all that were acknowledged, once and in order."""
    acknowledged, is_over = [], threading.Event()

    def create(name):
        if plane.attempt("POST", MAPS, {"metadata": {"name": name, "labels": {"test": "yes"}}}):
            acknowledged.append(name)

    def write():
        for number in itertools.count():
            create(f"map-{number}")
            if is_over.wait(0.05):
                return create("last")

    with concurrent.futures.ThreadPoolExecutor() as pool:
        informer, writer = pool.submit(follow, plane), pool.submit(write)
        try:
            yield
        finally:
            is_over.set()
        writer.result()
        assert len(acknowledged) > 10
        assert [name for name in informer.result() if name in acknowledged] == acknowledged
    assert {each["metadata"]["name"] for each in plane.items(MAPS)} >= set(acknowledged)


def survive_a_killed_leader(cluster, plane):
    leader = cluster.leader()
    leader.kill()
    cluster.leader()
    eventually(lambda: plane.attempt("GET", "/readyz/etcd"), 120)
    plane.assert_works()
    leader.start()
    plane.assert_works()


def wait_for_a_compaction(cluster):
    """The apiserver compacts by itself; the members then hold the same."""
    before = cluster.hashes()[0][1]
    eventually(lambda: len(hashes := set(cluster.hashes())) == 1 and hashes.pop()[1] > before, 120)


def test_a_new_cluster_serves_through_a_killed_leader_and_takes_the_stateful_set(tmp_path):
    with MovingCluster(tmp_path, OURS, *FLAGS) as cluster, ControlPlane(cluster, tmp_path).started() as plane:
        with written_and_watched(plane):
            plane.assert_works()
            survive_a_killed_leader(cluster, plane)
        wait_for_a_compaction(cluster)
        plane.kubectl("create namespace store")
        plane.kubectl("label namespace store pod-security.kubernetes.io/enforce=restricted")
        plane.kubectl(f"apply --namespace store --validate=strict --filename {REPOSITORY}/conf/statefulset.yaml")
        eventually(lambda: [each["spec"]["hostname"] for each in plane.items("/api/v1/namespaces/store/pods")] == [
            "etcd-0", "etcd-1", "etcd-2"], 120)
        plane.kubectl("delete namespace store --timeout 5m")
        assert "store-etcd-peer-ca" in shell(
            f"helm template store {REPOSITORY}/conf/chart --dry-run=server --namespace=new "
            f"--kubeconfig={plane.kubeconfig}")


def test_the_cache_of_an_apiserver_that_runs_on_is_right_after_a_restore_without_flags(tmp_path):
    def cached():
        # With this version the apiserver answers from its cache, however old that is.
        return {each["metadata"]["name"] for each in plane.items(f"{MAPS}?labelSelector=test&resourceVersion=0")}

    def create(name):
        eventually(lambda: plane.attempt("POST", MAPS, {"metadata": {"name": name, "labels": {"test": "yes"}}}), 120)

    with MovingCluster(tmp_path, OURS, *FLAGS) as cluster, ControlPlane(cluster, tmp_path).apiserver() as plane:
        create("kept")
        backup = save(cluster.members[0], tmp_path / "backup.db")
        for number in range(20):
            create(f"lost-{number}")
        eventually(lambda: len(cached()) == 21)
        for each in cluster.members:
            each.kill()
            restore(each, backup)
        start_together(cluster.members)
        create("later")
        eventually(lambda: cached() == {"kept", "later"}, 120)
        assert plane.processes[0].poll() is None


@pytest.mark.parametrize("knows_all", [True, False], ids=["all-members", "as-kubeadm"])
def test_no_write_of_a_lease_fails_while_the_volume_of_a_follower_hangs(tmp_path, knows_all):
    with cloud_volume(gibibytes=2) as volume:
        cluster = MovingCluster(tmp_path, OURS, *FLAGS)
        sick, sound, _ = cluster.members
        sick.data = volume / sick.name
        with cluster, ControlPlane(cluster, tmp_path, None if knows_all else sick.client_url).apiserver() as plane:
            lead(cluster, sound)
            lease = json.loads(eventually(lambda: plane.attempt("POST", LEASES, {"metadata": {"name": "held"}})))
            with delayed(volume, math.inf):
                # This outlasts a compaction by the apiserver.
                for number in range(150):
                    lease["spec"] = {"holderIdentity": str(number)}
                    with plane.open("PUT", f"{LEASES}/held?timeout=5s", lease) as response:
                        lease = json.load(response)
                    time.sleep(0.1)
                # The apiserver answers this from what its watch has brought.
                eventually(lambda: plane.items(f"{LEASES}?resourceVersion=0")[0]["spec"] == lease["spec"])
                assert sick.get("/health")[0] == 503
            sick.wait_until_healthy()
            wait_for_a_compaction(cluster)


def test_a_deleted_namespace_is_brought_back_from_behind_a_compaction(tmp_path):
    archive = tmp_path / "archive"
    with (MovingCluster(tmp_path, OURS, *FLAGS, f"--archive-dir={archive}") as cluster,
          ControlPlane(cluster, tmp_path).started() as plane):
        def objects():
            listed = plane.kubectl("get configmaps,secrets,deployments --namespace shop --output json")
            return {each["metadata"]["name"]: (each["metadata"]["uid"], each.get("data"))
                    for each in json.loads(listed)["items"] if each["metadata"]["name"] != "kube-root-ca.crt"}

        def undo(*words):
            return run("etcdctl", f"--endpoints={cluster.endpoints}", *cluster.credentials, "--command-timeout=60s",
                       "undo", f"--to-revision={revision}", *words)

        for made in ("namespace shop", "configmap prices --from-literal tea=3", "deployment till --image till",
                     "secret generic safe --from-literal code=42"):
            plane.kubectl(f"--namespace shop create {made}")
        before, revision = objects(), max(each.status().header.revision for each in cluster.members)
        plane.kubectl("delete namespace shop --timeout 5m")
        assert len(before) == 3 and not objects()
        eventually(lambda: "is compacted" in undo("/registry/namespaces/shop")[2], 120)
        kinds = [[f"/registry/{each}/shop/", "--prefix"] for each in ("configmaps", "secrets", "deployments")]
        for keys in (["/registry/namespaces/shop"], *kinds):
            # A controller may be quicker with kube-root-ca.crt, which the next plan then keeps.
            eventually(lambda keys=keys: undo(*keys, "--keep-newer", f"--archive={archive}", "--yes")[0] == 0, 120)
        eventually(lambda: objects() == before)
        assert "Active" in plane.kubectl("get namespace shop")
        eventually(lambda: plane.items("/api/v1/namespaces/shop/pods"), 300)


def test_a_cluster_moves_over_from_etcd_under_kubernetes(tmp_path):
    with MovingCluster(tmp_path, REAL, *FLAGS) as cluster, ControlPlane(cluster, tmp_path).started() as plane:
        with written_and_watched(plane):
            plane.assert_works()
            for member in (*cluster.followers(), cluster.leader()):
                member.swap()
                plane.assert_works()
            assert all(each.is_ours for each in cluster.members)
            survive_a_killed_leader(cluster, plane)
        wait_for_a_compaction(cluster)
