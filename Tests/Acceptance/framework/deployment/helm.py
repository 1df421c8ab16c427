"""Installs and rolls out the Helm chart on a real node."""

import base64
import contextlib
import json
import re
import time

import yaml

from framework.clients.load import Writers
from framework.clients.rpc import Client, message, outcome
from framework.deployment.machine import patiently
from framework.deployment.node import initialise, prepared, serve_applications
from framework.deployment.shipped import examples

UNPACK = "tar --extract --file swift-etcd-v*.tar.gz --strip-components=2 --wildcards '*/conf/*'"


class Service:
    """The members as an application reaches them, at the address of the client service."""

    def __init__(self, node, credentials=None, name="etcd-client"):
        self.node, self.credentials = node, credentials
        self.endpoint = node(f"kubectl get service {name} --output jsonpath={{.spec.clusterIP}}") + ":2379"

    def client(self):
        options = ("grpc.ssl_target_name_override", "etcd-client.default.svc"), ("grpc.use_local_subchannel_pool", 1)
        return Client(self.endpoint, *options, credentials=self.credentials)

    def attempt(self, service, method, **fields):
        with contextlib.closing(self.client()) as client:
            return outcome(client.unary, f"etcdserverpb.{service}", method, message(f"{method}Request")(**fields))

    def call(self, *method, **fields):
        return patiently(lambda: (result := self.attempt(*method, **fields))[0] == "ok" and result, 60)[1]

    def voters(self):
        return {each.name: each.ID for each in self.call("Cluster", "MemberList").members if not each.isLearner}

    def metric(self, name):
        """Its value in each pod."""
        text = self.node("""for address in $(kubectl get pods --output 'jsonpath={..status.podIP}'); do
            curl --silent --max-time 20 $address:2381/metrics; done""")
        return [float(each) for each in re.findall(rf"^{name} (\S+)$", text, re.MULTILINE)]

    def wait_until_available(self, size=3):
        self.node("kubectl rollout status statefulset/etcd --timeout 10m")
        self.node(f"kubectl wait statefulset/etcd --for 'jsonpath={{.status.availableReplicas}}={size}' --timeout 5m")

    def assert_has(self, acknowledged):
        expected = set(acknowledged.copy().items())
        assert expected, "no write was acknowledged"
        pairs = self.call("KV", "Range", key=b"load/", range_end=b"load0").kvs
        assert expected and not expected - {(each.mod_revision, (each.key, each.value)) for each in pairs}


def apply(node, **changes):
    """Changes values of the release."""
    values = yaml.safe_load((node.home / "values.yaml").read_text())
    node.write("values.yaml", yaml.safe_dump(values | changes))
    node(examples("helm", "Install")[0])


def credentials(node, secret):
    data = json.loads(node(f"kubectl get secret {secret} --output json"))["data"]
    return [base64.b64decode(data[name]) for name in ("ca.crt", "tls.key", "tls.crt")]


def roll_out(service, writers):
    writers.reset_gap()
    service.node("kubectl rollout restart statefulset/etcd")
    service.wait_until_available()
    writers.wait_for_more(10)
    assert writers.longest_gap < 2, writers.failures[-10:]


def go_through(service, *steps):
    with Writers([service], count=1, pause=0.1, keys=2**64) as writers:
        writers.wait_for_more(10)
        for step in steps:
            step(service, writers)
            writers.wait_for_more(10, 120)
            service.assert_has(writers.acknowledged)
            print(f"{time.strftime('%T')} {step.__name__}: the longest pause was {writers.longest_gap:.1f} s")
            writers.reset_gap()


@contextlib.contextmanager
def kubernetes(folder):
    with prepared(folder) as node:
        initialise(node)
        serve_applications(node)
        node(UNPACK)
        yield node
