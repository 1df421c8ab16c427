"""The life of a release of the chart on a real node, by the manual. Nobody repairs anything with etcdctl."""

import os
import shutil
import time

import pytest
import yaml

from framework.backup.s3 import rclone_conf, serve_command
from framework.deployment.helm import Service, apply, credentials, go_through, kubernetes, roll_out
from framework.deployment.machine import patiently
from framework.deployment.node import OUTSIDE, load_image
from framework.deployment.shipped import examples, running
from framework.members.clusters import in_own_network
from framework.members.servers import REAL, Server

pytestmark = pytest.mark.release

QUOTA = 16 << 20


def install(node):
    load_image(node, ["localhost/rclone:1"], shutil.which("rclone"))
    node.write("password", "secret\n")
    node.write("rclone.conf", rclone_conf(f"{OUTSIDE}:9000"))
    secrets, values = zip(examples("helm", "A password for root"), examples("helm", "Backups"), strict=True)
    node("".join(secrets))
    node.write("values.yaml", "".join(values) + "  image: localhost/rclone:1\n  interval: 20s\n")
    apply(node, flags={"quota-backend-bytes": QUOTA, "auto-compaction-retention": "10s"})
    node.until(examples("helm", "Install")[1])
    service = Service(node, credentials(node, "etcd-client-tls"))
    assert service.call("Auth", "Authenticate", name="root", password="secret").token
    service.wait_until_available()
    return service


def lose_a_volume(service, _):
    before = service.voters()
    volume = "kubectl get persistentvolumeclaim data-etcd-0 --output jsonpath={.spec.volumeName}"
    lost = service.node(volume)
    service.node("kubectl delete persistentvolumeclaim/data-etcd-0 pod/etcd-0")
    service.wait_until_available()
    patiently(lambda: service.metric("etcd_server_is_healing") == [0, 0, 0])
    assert service.node(volume) != lost
    patiently(lambda: service.voters().keys() == before.keys())
    assert {name for name, number in service.voters().items() if number != before[name]} == {"etcd-0"}


def grow_and_shrink(service, _):
    pods = "kubectl get pods etcd-{0,1,2} --output jsonpath={..metadata.uid}"
    before = service.node(pods)
    for size in (5, 3):
        apply(service.node, replicas=size)
        patiently(lambda size=size: sorted(service.voters()) == [f"etcd-{number}" for number in range(size)])
        service.wait_until_available(size)
    assert service.node(pods) == before
    assert credentials(service.node, "etcd-client-tls") == service.credentials
    for value, refusal in (("headlessService.name=other", "must stay etcd"), ("tls.peers=false", "cannot be changed")):
        assert refusal in service.node(f"! helm upgrade etcd ./chart --values values.yaml --set {value} 2>&1")


def renew_certificates(service, _):
    node, roles = service.node, ("peer", "server", "client")

    def save(age):
        for role in roles:
            authority, _, certificate = credentials(node, f"etcd-{role}-tls")
            node.write(f"{age}-{role}.ca", authority.decode())
            node.write(f"{age}-{role}.crt", certificate.decode())

    save("old")
    node("kubectl delete secret etcd-{peer,server,client,gateway}-tls")
    apply(node)
    save("new")
    for role in roles:
        for kind in ("ca", "crt"):
            old, new = (
                node(f"openssl x509 -noout -enddate -dateopt iso_8601 <{age}-{role}.{kind}") for age in ("old", "new"))
            assert old < new
        node(f"openssl verify -trusted old-{role}.ca new-{role}.crt")
        node(f"openssl verify -trusted new-{role}.ca old-{role}.crt")
    service.credentials = credentials(node, "etcd-client-tls")


def fill_and_empty(service, writers):
    def is_refused():
        result = service.attempt("KV", "Put", key=b"fill/" + os.urandom(8), value=os.urandom(1 << 20))
        return "database space exceeded" in str(result)

    patiently(is_refused)
    service.call("KV", "DeleteRange", key=b"fill/", range_end=b"fill0")
    writers.wait_for_more(10, 300)
    patiently(lambda: max(service.metric("etcd_mvcc_db_total_size_in_bytes")) < QUOTA / 2)


def lose_all_volumes(service, writers):
    copied, archived_at = writers.acknowledged.copy(), time.time() + 2
    patiently(lambda: max(service.metric("etcd_archive_copied_timestamp_seconds")) > archived_at)
    value, remove = examples("helm", "Restore")
    service.node(remove)
    assert service.node("kubectl get persistentvolumeclaims --output name") == ""
    last = max(writers.acknowledged)
    writers.acknowledged = copied
    apply(service.node, **yaml.safe_load(value))
    writers.wait_for_more(10, 120)
    assert max(writers.acknowledged.copy()) > last + 10**8


def restart_all(service, _):
    """The value that restores is still set, and must not undo what was written since."""
    def pods():
        return set(service.node("kubectl get pods --output jsonpath={..metadata.uid}").split())

    before = pods()
    # kubectl's own wait may not end when a pod returns at once under its name.
    service.node("kubectl delete pods --all --now --wait=false")
    patiently(lambda: len(pods() - before) == 3)
    service.node("kubectl wait pods --all --for condition=Ready --timeout 5m")
    service.wait_until_available()
    assert "nothing is fetched" in service.node("kubectl logs etcd-0 --container fetch")
    assert service.call("KV", "Range", key=b"any").header.revision < 2 * 10**9


@in_own_network
def test_a_release_looks_after_itself_and_loses_no_write(tmp_path):
    (store := tmp_path / "s3").mkdir()
    with kubernetes(tmp_path) as node, running(serve_command(store, f"{OUTSIDE}:9000"), tmp_path / "s3.log"):
        go_through(
            install(node), roll_out, lose_a_volume, grow_and_shrink, renew_certificates, fill_and_empty,
            lose_all_volumes, restart_all)


@in_own_network
def test_a_release_starts_from_a_snapshot_of_etcd(tmp_path):
    with Server(REAL) as source:
        source.start().etcdctl("put", "saved", "by etcd")
        source.etcdctl("snapshot", "save", tmp_path / "backup.db")
    with kubernetes(tmp_path) as node:
        node.copy(tmp_path / "backup.db")
        node("""install -D --mode=644 backup.db /srv/0/backup.db; kubectl create --filename - <<<'{
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "snapshots"}, "spec": {
            "volumeName": "volume-0", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}'
            kubectl wait persistentvolumeclaim/snapshots --for 'jsonpath={.status.phase}=Bound' --timeout 5m""")
        node.write("values.yaml", examples("helm", "Start from a snapshot")[0])
        apply(node)
        service = Service(node, credentials(node, "etcd-client-tls"))
        assert service.call("KV", "Range", key=b"saved").kvs[0].value == b"by etcd"


@in_own_network
def test_a_pod_of_the_plain_stateful_set_returns_without_its_volume(tmp_path):
    with kubernetes(tmp_path) as node:
        node(examples("containers", "StatefulSet")[0])
        service = Service(node)
        service.wait_until_available()
        go_through(service, lose_a_volume)
