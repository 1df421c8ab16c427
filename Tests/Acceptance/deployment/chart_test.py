"""What Helm makes of the chart. helm_test.py runs it on a node."""

import base64
import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import textwrap

import pytest
import yaml

from framework.deployment.shipped import examples, shell, succeeds
from framework.members.servers import OURS, REPOSITORY, Server, free_ports

pytestmark = pytest.mark.skipif(not shutil.which("helm"), reason="there is no helm")

CHART = REPOSITORY / "conf/chart"
# All values that the manual shows.
MANUAL = "".join(
    each for heading in ("Install", "A password for root", "Backups", "Restore", "Monitoring")
    for each in examples("helm", heading) if re.match(r"\w+:\n", each))


def helm(command, values, chart=CHART):
    return subprocess.run(
        ["helm", *command.split(), chart, "--namespace=shop", "--values=-"], input=values, capture_output=True,
        text=True, check=False)


def template(values):
    """Plays a namespace without Secrets. kubernetes_test.py asks a real one."""
    with tempfile.TemporaryDirectory() as folder:
        certificates = shutil.copytree(CHART, pathlib.Path(folder) / "chart") / "templates/certificates.yaml"
        certificates.write_text(certificates.read_text().replace('lookup "v1" "Secret" .Release.Namespace ""', "true"))
        return helm("template store", values, certificates.parents[1])


def render(values=""):
    done = template(values)
    assert done.returncode == 0, done.stderr
    return {(each["kind"], each["metadata"]["name"]): each for each in yaml.safe_load_all(done.stdout) if each}


def pod_of(objects):
    return objects["StatefulSet", "store-etcd"]["spec"]["template"]["spec"]


def test_the_pod_always_names_its_account_so_that_none_survives_from_another_chart():
    assert [pod_of(render(each))["serviceAccountName"] for each in ("", "serviceAccountName: a")] == ["default", "a"]


@pytest.mark.parametrize("values", [
    "", MANUAL, "tls: {source: cert-manager}", "tls: {source: secrets, secrets: {peer: given, server: given}}",
    "{tls: {peers: false, requireClientCertificate: false}, restore: {to: 7, from: 'old:'}, spreading: required}",
    "{extraVolumes: [{name: a, emptyDir: {}}], extraVolumeMounts: [{name: a, mountPath: /a}], nodeSelector: {a: b}}",
    *examples("helm", "Start from a snapshot"), examples("bitnami", "Prepare")[1],
], ids=["default", "manual", "cert-manager", "secrets", "restore", "extras", "snapshot", "bitnami"])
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


def test_a_release_with_backups_guards_their_copy():
    guard = {"name": "ETCD_GUARD_ARCHIVE_COPY", "value": "true"}
    pods = (pod_of(render(each)) for each in ("", "backup: {remote: 'backup:'}"))
    assert [guard in each["containers"][0]["env"] for each in pods] == [False, True]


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
    ("restore: {snapshot: {file: a}}", "both claim and file"), ("service: {nodePort: 30000}", "needs the service.type"),
    ("restore: {to: 7, from: 'a:', snapshot: {claim: a, file: a}}", "exclude each other"),
    ("service: {name: store-etcd}", "headless"), ("livenessProbe: {enabled: true}", "enabled"),
    ("disruptionBudget: {minAvailable: 2, maxUnavailable: 1}", "disruptionBudget"),
])
def test_wrong_values_are_refused(values, refusal):
    done = template(values)
    assert done.returncode == 1 and refusal in done.stderr


def test_a_template_that_cannot_read_the_present_authorities_makes_no_new_ones():
    refused = helm("template store", "")
    assert refused.returncode == 1 and "--dry-run=server" in refused.stderr
    assert helm("template store " + re.search(r"--set \S+", refused.stderr)[0], "").returncode == 0


def test_the_values_that_users_of_bitnamis_chart_set_reach_their_objects():
    objects = render("""
        image: {registry: mirror.example.org, tag: "7"}
        service: {name: store, type: NodePort, port: 12379, nodePort: 32379, annotations: {a: b}}
        headlessService: {name: pods}
        storage: {annotations: {c: d}}
        affinity: {nodeAffinity: {e: f}}
        topologySpreadConstraints: [{maxSkew: 1}]
        livenessProbe: {timeoutSeconds: 3, initialDelaySeconds: 60}
        disruptionBudget: {minAvailable: 51%}
        extraEnv: [{name: G, value: h}]
        extraEnvFrom: [{secretRef: {name: i}}]\n""" + textwrap.indent(examples("helm", "OpenShift")[0], 8 * " "))
    service, pods = objects["Service", "store"], objects["StatefulSet", "store-etcd"]["spec"]
    assert (service["metadata"]["annotations"], service["spec"]["type"]) == ({"a": "b"}, "NodePort")
    assert service["spec"]["ports"] == [{"name": "client", "port": 12379, "targetPort": 2379, "nodePort": 32379}]
    assert pods["serviceName"] == "pods" and objects["Service", "pods"]["spec"]["clusterIP"] == "None"
    assert "//store-etcd-0.pods.shop.svc.cluster.local:" in str(objects["ConfigMap", "store-etcd-members"])
    assert pods["volumeClaimTemplates"][0]["metadata"]["annotations"] == {"c": "d"}
    assert objects["PodDisruptionBudget", "store-etcd"]["spec"].keys() == {"minAvailable", "selector"}
    (server,) = (pod := pod_of(objects))["containers"]
    assert pod["affinity"].keys() == {"nodeAffinity", "podAntiAffinity"} and pod["topologySpreadConstraints"]
    assert not pod["securityContext"].keys() & {"runAsUser", "runAsGroup", "fsGroup"}
    assert server["image"] == "mirror.example.org/swift-etcd/etcd:7"
    assert server["livenessProbe"]["timeoutSeconds"] == 3 and server["livenessProbe"]["httpGet"]
    assert server["env"][-1] == {"name": "G", "value": "h"} and server["envFrom"] == [{"secretRef": {"name": "i"}}]
    objects = render("{disruptionBudget: {enabled: false}, affinity: {podAntiAffinity: {j: k}}}")
    assert ("PodDisruptionBudget", "store-etcd") not in objects
    assert pod_of(objects)["affinity"] == {"podAntiAffinity": {"j": "k"}}


def test_the_chart_has_no_link_for_flux_to_drop():
    assert not [each for each in CHART.rglob("*") if each.is_symlink()]


def write_certificates(objects, folder):
    for role in ("peer", "server", "client", "gateway"):
        for name, text in objects["Secret", f"store-etcd-{role}-tls"]["data"].items():
            (folder / f"{role}.{name}").write_bytes(base64.b64decode(text))


def test_a_client_of_the_gateway_logs_in_with_the_certificate_for_it(tmp_path):
    write_certificates(render(), tmp_path)
    (tmp_path / "password").write_text("secret")
    (port,) = free_ports(1)
    with Server(
        OURS, f"--listen-client-urls=https://127.0.0.1:{port}", f"--root-password-file={tmp_path}/password",
        f"--cert-file={tmp_path}/server.tls.crt", f"--key-file={tmp_path}/server.tls.key", "--client-cert-auth",
        f"--trusted-ca-file={tmp_path}/server.ca.crt",
    ) as server:
        def post(role, path, body, *token):
            return shell(
                f"curl -sS --cacert {role}.ca.crt --cert {role}.tls.crt --key {role}.tls.key -d '{json.dumps(body)}' "
                f"https://127.0.0.1:{port}/v3/{path} " + "".join(f"-H 'Authorization: {each}'" for each in token),
                cwd=tmp_path)

        server.start(wait=False).logged("ready to serve")
        login = {"name": "root", "password": "secret"}
        assert "CommonName" in post("client", "auth/authenticate", login)
        token = json.loads(post("gateway", "auth/authenticate", login))["token"]
        assert "revision" in post("gateway", "kv/put", {"key": "YQ=="}, token)
        assert "user name is empty" in post("gateway", "kv/put", {"key": "YQ=="})


def test_no_certificate_of_a_client_is_good_at_the_peer_port(tmp_path):
    write_certificates(render("tls: {extraNames: [etcd.example.org]}"), tmp_path)

    def accepts(port, role, flags=""):
        return succeeds(f"cd {tmp_path}; openssl verify -no_check_time -trusted {port}.ca.crt {flags} {role}.tls.crt")

    assert accepts("peer", "peer") and accepts("server", "client")
    assert not accepts("peer", "client") and not accepts("peer", "server") and not accepts("peer", "gateway")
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
