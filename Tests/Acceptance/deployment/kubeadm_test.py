"""`kubeadm upgrade` by the manual, under a real kubelet: this server stays, and its certificates are renewed."""

import re

import pytest

from framework.commands.pages import blocks
from framework.deployment.machine import patiently
from framework.deployment.node import initialise, load_image, prepared, versions
from framework.deployment.shipped import examples
from framework.members.clusters import in_own_network
from framework.members.servers import REAL, minor_of

pytestmark = pytest.mark.release

PKI = "/etc/kubernetes/pki/etcd"
MANIFEST = "cat /etc/kubernetes/manifests/etcd.yaml"
STACKED = examples("kubernetes", "Stacked")[0]
TAG = re.search(r"imageTag: (\S+)", STACKED)[1]


def certificate_ends(node):
    """When the certificates end that the member shows at its two ports, and that of the health check."""
    return node(f"""for port in 2379 2380; do
          openssl s_client -connect node:$port -cert {PKI}/peer.crt -key {PKI}/peer.key | openssl x509 -noout -enddate
        done
        openssl x509 -noout -enddate -in {PKI}/healthcheck-client.crt""").splitlines()


def assert_upgrades(node, heading):
    node.until("kubectl wait --for condition=Ready node/node")
    kept = node("kubectl create configmap kept-$RANDOM --output name")
    before = certificate_ends(node)
    commands = "".join(examples("kubernetes", heading))
    # The node has no pods of CoreDNS, and its pause image cannot run the job of the check.
    unattended = "apply --yes --ignore-preflight-errors=all"
    node(f"VERSION={versions(node)[1]}\n" + commands.replace("apply", unattended))
    patiently(lambda: set(certificate_ends(node)).isdisjoint(before), 30)
    assert "\netcd_server_release{" in node("curl --silent 127.0.0.1:2381/metrics")
    node.until(f"kubectl get {kept}")


@in_own_network
def test_an_upgrade_keeps_the_image(tmp_path):
    with prepared(tmp_path) as node:
        initialise(node)
        assert "--experimental" not in node(MANIFEST)
        assert_upgrades(node, "Upgrade")
        assert TAG in node(MANIFEST)


@in_own_network
def test_after_the_move_from_etcd_one_upgrade_keeps_the_mount_and_the_next_brings_the_image(tmp_path):
    theirs = f"3.{minor_of(REAL)}.0-0"
    with prepared(tmp_path) as node:
        load_image(node, [f"localhost/real/etcd:{theirs}"], REAL)
        initialise(node, STACKED.replace("swift-etcd", "real").replace(TAG, theirs))
        node("".join(lines for heading, _, lines in blocks("migrate") if heading == "Come from etcd under kubeadm"))
        assert_upgrades(node, "Upgrade with the mounted program")
        editor = f"sed -i s,/real,/swift-etcd,;s,{theirs},{TAG},"
        node(f"KUBE_EDITOR='{editor}' " + examples("kubernetes", "Change the image")[0])
        assert_upgrades(node, "Upgrade")
        assert TAG in node(MANIFEST) and "/opt/swift-etcd" not in node(MANIFEST)
