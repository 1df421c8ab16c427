"""The chart keeps its quorum under the StatefulSet controllers of Kubernetes 1.33 and 1.34, on a real node."""

import os
import pathlib

import pytest

from framework.deployment.helm import Service, apply, credentials, go_through, kubernetes, roll_out
from framework.deployment.machine import patiently
from framework.deployment.node import load_image
from framework.deployment.shipped import KUBERNETES, shell
from framework.members.clusters import in_own_network
from framework.members.servers import REPOSITORY

pytestmark = pytest.mark.release

CONTROLLERS = {
    "1.33": pathlib.Path(os.environ.get("KUBERNETES_1_33", REPOSITORY / ".build-kubernetes-1.33/bin")),
    "1.34": KUBERNETES}
# The commit of chart 1.1, whose members do not wait.
EARLIER = "1ee0f416"


def use_controller(node, release):
    """A controller-manager may be one release behind its apiserver."""
    program, image = CONTROLLERS[release] / "kube-controller-manager", f"localhost/controller:{release}"
    assert f" v{release}." in shell(f"{program} --version")
    load_image(node, [image], program)
    node(f"""cd /etc/kubernetes; sed 's,image: .*,image: {image},' manifests/kube-controller-manager.yaml >new
        mv new manifests/kube-controller-manager.yaml""")
    node.until(f"""kubectl get pods --namespace kube-system --output \
        'jsonpath={{..containerStatuses[?(@.ready==true)].image}}' | grep {image}""")


def install_earlier(node):
    shell(f"git -C {REPOSITORY} archive --prefix=earlier/ {EARLIER} conf | tar --extract", cwd=node.home)
    node.write("values.yaml", "{}")
    tag = node("sed -n 's/^appVersion: //p' chart/Chart.yaml").strip()
    node(f"helm install etcd earlier/conf/chart --set image.tag={tag} --wait --timeout 15m")
    service = Service(node, credentials(node, "etcd-client-tls"))
    service.wait_until_available()
    return service


def upgrade_the_chart(service, _):
    upgrade = "helm upgrade etcd ./chart --reuse-values"
    assert "2 of the 3 members must stay" in service.node(f"! {upgrade} --set replicas=1 2>&1")
    service.node(upgrade)
    service.wait_until_available()
    assert credentials(service.node, "etcd-client-tls") == service.credentials


def roll_out_while_a_member_is_down(service, writers):
    node = service.node
    node("kubectl cordon node; kubectl delete pod etcd-0 --wait=false")
    node.until("kubectl get pod etcd-0 --output jsonpath={.status.phase} | grep Pending")
    node("kubectl rollout restart statefulset/etcd")
    node.until("kubectl logs etcd-2 | grep 'not stopping yet.*etcd-0'")
    writers.wait_for_more(50)
    node("kubectl uncordon node")
    service.wait_until_available()
    assert writers.longest_gap < 5, writers.failures[-10:]


def wait_for_size(service, size):
    patiently(lambda: len(service.node("kubectl get pods --output name").split()) == size)
    patiently(lambda: len(service.voters()) == size)
    service.wait_until_available(size)


def grow_from_one(service, **other_changes):
    apply(service.node, replicas=1)
    wait_for_size(service, 1)
    apply(service.node, replicas=3, **other_changes)
    wait_for_size(service, 3)


def roll_back_to_one(service, **other_changes):
    grow_from_one(service, **other_changes)
    service.node("helm rollback etcd")
    wait_for_size(service, 1)


def shrink_grow_and_roll_back(service, writers):
    roll_back_to_one(service)
    assert writers.longest_gap < 5, writers.failures[-10:]


def roll_back_the_pods_too(service, _):
    """The controller deletes all three pods at once."""
    roll_back_to_one(service, podAnnotations={"changed": "yes"})


def roll_back_the_pods_while_a_surplus_one_is_down(service, _):
    """Neither of the others can be spared, and only a new pod gets the new list."""
    node = service.node
    grow_from_one(service, podAnnotations={"changed": "again"})
    node("kubectl cordon node; kubectl delete pod etcd-2 --wait=false")
    node.until("kubectl get pod etcd-2 --output jsonpath={.status.phase} | grep Pending")
    node("helm rollback etcd")
    node.until("kubectl logs etcd-0 | grep 'not stopping yet.*etcd-2'")
    node("kubectl uncordon node")
    wait_for_size(service, 1)


@pytest.mark.parametrize("release", CONTROLLERS)
@in_own_network
def test_rollouts_and_rollbacks_keep_the_quorum(tmp_path, release):
    with kubernetes(tmp_path) as node:
        use_controller(node, release)
        go_through(
            install_earlier(node), upgrade_the_chart, roll_out, roll_out_while_a_member_is_down,
            shrink_grow_and_roll_back, roll_back_the_pods_too, roll_back_the_pods_while_a_surplus_one_is_down)
