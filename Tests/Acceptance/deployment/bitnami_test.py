"""docs/operating/bitnami.md on a real node: three members of etcd, laid out as by Bitnami's chart, move and go back."""

import functools
import pathlib
import shutil

import pytest

from framework.clients.rpc import message
from framework.deployment.helm import Service, go_through, kubernetes
from framework.deployment.machine import patiently
from framework.deployment.node import load_image
from framework.deployment.shipped import examples
from framework.members.clusters import in_own_network
from framework.members.servers import REAL
from framework.migration.moving import minor_version

pytestmark = pytest.mark.release

KEEP, VALUES = examples("bitnami", "Prepare")
(MOVE,) = examples("bitnami", "Move")
DATABASES = "sha256sum /srv/*/data/member/{snap/db,wal/*.wal}"


class ServiceWithLogin(Service):
    """Its clients keep the token that etcd gave them at first, for as long as that lasts."""

    token = None

    def log_in(self):
        self.token = None
        self.token = self.call("Auth", "Authenticate", name="root", password="secret").token

    def client(self):
        client = super().client()
        if self.token:
            client.unary = functools.partial(client.unary, metadata=[("token", self.token)])
        return client

    def assert_runs(self, repository):
        self.wait_until_available()
        images = self.node("kubectl get pods --output jsonpath={.items[*].spec.containers[0].image}").split()
        assert [repository in each for each in images] == [True] * 3
        self.log_in()


def install_bitnami(node):
    load_image(node, ["localhost/real/etcd:1"], REAL)
    shutil.copytree(pathlib.Path(__file__).with_name("Bitnami"), node.home / "bitnami/etcd")
    node("helm install etcd bitnami/etcd --set replicaCount=3 --wait --timeout 15m")
    service = ServiceWithLogin(node, name="etcd")
    client = service.client()
    for method, fields in (
        ("UserAdd", {"name": "root", "password": "secret"}), ("UserGrantRole", {"user": "root", "role": "root"}),
    ):
        client.unary("etcdserverpb.Auth", method, message(f"Auth{method}Request")(**fields), f"Auth{method}Response")
    service.call("Auth", "AuthEnable")
    service.log_in()
    return service


def move(service, _):
    before = service.voters()
    service.node(KEEP)
    assert "must stay etcd-headless" in service.node("! helm upgrade etcd ./chart --reset-values 2>&1")
    service.node.write("values.yaml", VALUES)
    service.node(MOVE)
    assert service.voters() == before
    service.assert_runs("swift-etcd")


def go_back(service, _):
    service.node(examples("bitnami", "Go back")[0].replace("version=3.6", f"version={minor_version(REAL)}"))
    service.assert_runs("real")


def replace_a_dependency(service, _):
    """The release gives up its StatefulSet, and another is installed: first with the default values."""
    node, install = service.node, "helm install ours ./chart --set fullnameOverride=etcd"
    node("mkdir parent; cp bitnami/etcd/Chart.yaml parent; helm upgrade etcd ./parent")
    patiently(lambda: node("kubectl get pods --output name") == "")
    before = node(DATABASES)
    node(install)
    for number in range(3):
        node.until(f"kubectl logs etcd-{number} | grep 'is not taken over.*--members-file has none of them'")
    node("helm uninstall ours --wait")
    patiently(lambda: node("kubectl get pods --output name") == "")
    assert node(DATABASES) == before
    node(f"{install} --values values.yaml --wait --timeout 15m")
    service.endpoint = Service(node, name="etcd").endpoint
    service.assert_runs("swift-etcd")


@in_own_network
def test_a_release_of_bitnamis_chart_moves_over_and_back_and_loses_no_write(tmp_path):
    with kubernetes(tmp_path) as node:
        go_through(install_bitnami(node), move, go_back, replace_a_dependency)
