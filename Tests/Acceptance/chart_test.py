"""What Helm makes of the chart. helm_test.py runs it on a node."""

import base64
import json
import re
import shutil
import subprocess

import pytest
import yaml

from servers import OURS, REPOSITORY
from shipped import examples, shell, succeeds

pytestmark = pytest.mark.skipif(not shutil.which("helm"), reason="there is no helm")

CHART = REPOSITORY / "conf/chart"
# All values that the manual shows.
MANUAL = "".join(
    each for heading in ("Install", "A password for root", "Backups", "Restore", "Monitoring")
    for each in examples("helm", heading) if re.match(r"\w+:\n", each))


def helm(command, values):
    return subprocess.run(
        ["helm", *command.split(), CHART, "--namespace=shop", "--values=-"], input=values, capture_output=True,
        text=True, check=False)


def render(values=""):
    done = helm("template store", values)
    assert done.returncode == 0, done.stderr
    return {(each["kind"], each["metadata"]["name"]): each for each in yaml.safe_load_all(done.stdout) if each}


def pod_of(objects):
    return objects["StatefulSet", "store-etcd"]["spec"]["template"]["spec"]


@pytest.mark.parametrize("values", [
    "", MANUAL, "tls: {source: cert-manager}", "tls: {source: secrets, secrets: {peer: given, server: given}}",
    "{tls: {peers: false, requireClientCertificate: false}, restore: {to: 7, from: 'old:'}, spreading: required}",
    "{extraVolumes: [{name: a, emptyDir: {}}], extraVolumeMounts: [{name: a, mountPath: /a}], nodeSelector: {a: b}}",
], ids=["default", "manual", "cert-manager", "secrets", "restore", "extras"])
def test_the_chart_lints_and_its_pod_has_all_that_it_names(values):
    assert (done := helm("lint --strict", values)).returncode == 0, done.stdout
    pod = pod_of(objects := render(values))
    containers = pod["containers"] + pod.get("initContainers", [])
    assert {each["command"][0] for each in containers} <= {"etcd", "etcdutl", "/tools/etcdutl"}
    mounted = {mount["name"] for each in containers for mount in each["volumeMounts"]}
    assert mounted == {"data", *(each["name"] for each in pod["volumes"])}
    made = {each.get("spec", {}).get("secretName", name) for (_, name), each in objects.items()}
    for secret in (each["secret"]["secretName"] for each in pod["volumes"] if "secret" in each):
        assert secret in made or secret in values
    flags = dict(each.split("=", 1) for each in containers[0]["command"][1:])
    folders = tuple(each["mountPath"] for each in containers[0]["volumeMounts"])
    assert all(each.startswith(folders) for each in flags.values() if each.startswith("/"))
    assert set(flags) <= set(re.findall(r"--[\w-]+", shell(f"{OURS} --help")))


def test_the_number_of_replicas_changes_the_list_and_no_pod():
    three, five = render(MANUAL), render(MANUAL + "replicas: 5")
    assert pod_of(three) == pod_of(five)
    assert five["ConfigMap", "store-etcd-members"]["data"]["members"].split() == [
        f"store-etcd-{number}=https://store-etcd-{number}.store-etcd:2380" for number in range(5)]


@pytest.mark.parametrize("moment", ["1000001041", "2026-11-22T09:05:54+01:00"])
def test_numbers_times_and_texts_reach_the_server_as_they_were_written(moment):
    command = pod_of(render(f"""
        flags: {{quota-backend-bytes: 4294967296, cors: 'a: "b" #c', reclaim-space: null, pre-vote: false}}
        backup: {{remote: "backup:"}}
        restore: {{to: {moment}}}"""))["containers"][0]["command"]
    assert {"--quota-backend-bytes=4294967296", '--cors=a: "b" #c', "--pre-vote=false", f"--restore-to={moment}",
            "--archive-max-bytes=8589934592"} <= set(command)
    assert "reclaim" not in str(command)


@pytest.mark.parametrize("values, refusal", [
    ("replicaCount: 5", "replicaCount"), ("replicas: 0", "replicas"), ("backup: {remote: /srv}", "remote"),
    ("restore: {to: newest}", "needs backup.remote"), ("restore: {to: yesterday, from: 'a:'}", "pattern"),
    ("tls: {source: secrets}", "needs tls.secrets"), ("tls: {secrets: {peer: a}}", "needs tls.source"),
    ("flags: {data-dir: /tmp}", "sets this flag itself"), ("fullnameOverride: a.b", "no host name"),
])
def test_wrong_values_are_refused(values, refusal):
    done = helm("template store", values)
    assert done.returncode == 1 and refusal in done.stderr


def test_no_certificate_of_a_client_is_good_at_the_peer_port(tmp_path):
    objects = render("tls: {extraNames: [etcd.example.org]}")
    for role in ("peer", "server", "client"):
        for name, text in objects["Secret", f"store-etcd-{role}-tls"]["data"].items():
            (tmp_path / f"{role}.{name}").write_bytes(base64.b64decode(text))

    def accepts(port, role, flags=""):
        return succeeds(f"cd {tmp_path}; openssl verify -no_check_time -trusted {port}.ca.crt {flags} {role}.tls.crt")

    assert accepts("peer", "peer") and accepts("server", "client")
    assert not accepts("peer", "client") and not accepts("peer", "server")
    for host in ("store-etcd-client", "store-etcd-4.store-etcd.shop.svc", "etcd.example.org"):
        assert accepts("client", "server", f"-verify_hostname {host}")
    objects = render("tls: {source: cert-manager, issuerRef: {name: company}}")
    assert objects["Certificate", "store-etcd-server"]["spec"]["issuerRef"] == {"name": "company"}
    assert objects["Certificate", "store-etcd-peer"]["spec"]["issuerRef"] == {"name": "store-etcd-peer-ca"}


def test_prometheus_accepts_the_rules_and_the_queries_of_the_dashboard(tmp_path):
    objects = render(MANUAL)
    (group,) = objects["PrometheusRule", "store-etcd"]["spec"]["groups"]
    job = objects["ServiceMonitor", "store-etcd"]["spec"]["endpoints"][0]["relabelings"][0]["replacement"]
    assert all(f'job="{job}"' in each["expr"] for each in group["rules"])
    panels = json.loads(objects["ConfigMap", "store-etcd-dashboard"]["data"]["swift-etcd.json"])["panels"]
    group["rules"] += [{"record": f"panel{each['id']}", "expr": each["targets"][0]["expr"]} for each in panels]
    (tmp_path / "rules.yml").write_text(yaml.safe_dump({"groups": [group]}))
    shell("promtool check rules rules.yml", cwd=tmp_path)
    known = (REPOSITORY / "docs/operating/metrics.md").read_text()
    for name in re.findall(r"\b(?:etcd|grpc|process)_\w+", str(panels)):
        assert f"`{name.removesuffix('_bucket')}`" in known


def test_the_plain_stateful_set_is_current_and_keeps_its_selector(tmp_path):
    shell(f"{REPOSITORY}/tools/generate-statefulset {tmp_path}/made.yaml")
    made = list(yaml.safe_load_all((tmp_path / "made.yaml").read_text()))
    assert made == list(yaml.safe_load_all((REPOSITORY / "conf/statefulset.yaml").read_text()))
    assert made[-1]["spec"]["selector"] == {"matchLabels": {"app.kubernetes.io/name": "etcd"}}
