"""The container image in podman, containerd and Docker, by the commands of the manual.

There is no kubelet: the tests turn a pod into the command of a runtime, and ask its probes.
"""

import contextlib
import functools
import json
import os
import pathlib

import pytest
import yaml

from framework.deployment.shipped import KUBERNETES, PACKAGE, examples, running, shell, succeeds
from framework.members.clusters import in_own_network
from framework.members.servers import REPOSITORY, eventually

pytestmark = pytest.mark.release

# The runtimes keep their state where they always do. Bash stays, to reap the processes that they leave behind.
MACHINE = f"""
mount -t tmpfs tmpfs /run
mkdir /run/upper /run/work
mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work overlay /etc
for folder in /var/lib /opt; do mount -t tmpfs tmpfs $folder; done
hostname node
ip link add eth0 type bridge
ip address add 10.0.0.11/24 dev eth0
ip link set eth0 up
ip route add default dev eth0
PATH={KUBERNETES}:{PACKAGE}:$PATH "$@"
exit
"""
on_own_machine = functools.partial(in_own_network, more=[
    "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc", "bash", "-ec", MACHINE, "machine"])


def load(runtime):
    (command,) = (each for each in examples("containers", "Load the image")[0].splitlines() if each.startswith(runtime))
    shell(command, cwd=PACKAGE)


@contextlib.contextmanager
def containerd(folder):
    (folder / "containerd.toml").write_text('version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n')
    with running(["containerd", "--config", folder / "containerd.toml"], folder / "containerd.log"):
        eventually(lambda: succeeds("ctr version"))
        yield


@pytest.fixture
def dockerd(tmp_path):
    """Debian's Docker is only unpacked, so that it does not replace one that the machine has."""
    if "IN_OWN_NETWORK" not in os.environ:
        shell("apt-get download docker.io && dpkg-deb --extract docker.io*.deb .", cwd=tmp_path)
        os.environ["DOCKER_PROGRAMS"] = f"{tmp_path}/usr/sbin:{tmp_path}/usr/bin"

    @contextlib.contextmanager
    def start():
        os.environ["PATH"] = f"{os.environ['DOCKER_PROGRAMS']}:{os.environ['PATH']}"
        with containerd(tmp_path), running(["dockerd", "--iptables=false"], tmp_path / "dockerd.log"):
            eventually(lambda: succeeds("docker info"), 120)
            load("docker")
            yield
    return start


def passes_probes(container):
    ports = {each["name"]: each["containerPort"] for each in container["ports"]}
    probes = [container[f"{kind}Probe"]["httpGet"] for kind in ("startup", "liveness", "readiness")]
    return all(succeeds(f"curl -sf {each['host']}:{ports[each['port']]}{each['path']}") for each in probes)


@on_own_machine
def test_podman_runs_one_member_and_its_volume_keeps_the_data():
    # Debian's crun refuses a machine that has cgroups of both versions.
    pathlib.Path("/etc/containers/containers.conf").write_text('[engine]\nruntime = "runc"\n')
    load("podman")
    start, ask = examples("containers", "One member")
    for _ in range(2):
        shell(start)
        eventually(lambda: succeeds(ask))
        assert succeeds("etcdctl put a b && podman exec etcd etcdutl version")
        revision = json.loads(shell("etcdctl get a -w json"))["header"]["revision"]
        shell("podman stop etcd && podman rm etcd")
    assert revision == 3


@on_own_machine
def test_any_user_can_keep_the_data_in_a_named_volume(dockerd):
    start, ask = (each.replace("podman", "docker") for each in examples("containers", "One member"))
    with dockerd():
        shell(start.replace("docker run", "docker run --user 1234:1234"))
        eventually(lambda: succeeds(ask))
        shell("docker rm --force etcd")


def test_the_image_names_its_media_types_and_its_platform():
    def read(name):
        return json.loads(shell(f"tar --extract --to-stdout --file *.oci.tar {name}", cwd=PACKAGE))

    entry, for_kubeadm = read("index.json")["manifests"]
    assert {**for_kubeadm, "annotations": entry["annotations"]} == entry
    assert read("index.json")["mediaType"] == "application/vnd.oci.image.index.v1+json"
    assert read("blobs/" + entry["digest"].replace(":", "/"))["mediaType"] == entry["mediaType"]
    assert entry["platform"] == {"os": "linux", "architecture": shell("dpkg --print-architecture").strip()}


def static_pod(name):
    return yaml.safe_load(pathlib.Path(f"/etc/kubernetes/manifests/{name}.yaml").read_text())["spec"]


def serves_kubernetes(folder, configuration):
    """Runs the apiserver as kubeadm sets it up, and stores something through it."""
    shell(f"kubeadm init phase control-plane apiserver --config {configuration}")
    kubectl = "kubectl --kubeconfig /etc/kubernetes/super-admin.conf"
    with running(static_pod("kube-apiserver")["containers"][0]["command"], folder / "apiserver.log") as apiserver:
        eventually(lambda: succeeds(f"{kubectl} get --raw /readyz"), 300)
        shell(f"{kubectl} create namespace {configuration.stem}")
        apiserver.kill()


@on_own_machine
def test_containerd_runs_the_pod_that_kubeadm_writes_and_an_apiserver_uses_it_stacked_and_external(tmp_path):
    stacked, external = tmp_path / "stacked.yaml", tmp_path / "external.yaml"
    version = f"kubernetesVersion: {shell('kubeadm version -o short')}"
    stacked.write_text(examples("kubernetes", "Stacked")[0] + version)
    external.write_text(examples("kubernetes", "External")[0] + version)
    for phase in ("certs all", "kubeconfig super-admin", "etcd local"):
        shell(f"kubeadm init phase {phase} --config {stacked}")
    pod = static_pod("etcd")
    (container,) = pod["containers"]
    paths = {each["name"]: each["hostPath"]["path"] for each in pod["volumes"]}
    mounts = [
        f"--mount=type=bind,src={paths[each['name']]},dst={each['mountPath']},options=rbind:rw"
        for each in container["volumeMounts"]]
    run = ["ctr", "-n", "k8s.io", "run", "--rm", "--net-host", "--seccomp", *mounts, container["image"], "etcd"]
    with containerd(tmp_path):
        load("ctr")
        with running([*run, *container["command"]], tmp_path / "etcd.log"):
            eventually(lambda: passes_probes(container), 120)
            serves_kubernetes(tmp_path, stacked)
            shell("cd /etc/kubernetes/pki && mkdir -p /etc/etcd/pki && cp etcd/ca.crt /etc/etcd/pki && "
                  "for end in crt key; do cp apiserver-etcd-client.$end /etc/etcd/pki/client.$end; done")
            serves_kubernetes(tmp_path, external)
            inside = examples("kubernetes", "Stacked")[2].replace(
                "kubectl -n kube-system exec etcd-$(hostname) --", "ctr -n k8s.io task exec --exec-id ask etcd")
            keys = shell(inside.replace("endpoint health", "get --prefix --keys-only /registry/namespaces/")).split()
            assert {"/registry/namespaces/stacked", "/registry/namespaces/external"} <= set(keys)


@on_own_machine
def test_compose_starts_three_members_that_keep_their_data(dockerd):
    up, down = (each.replace("docker compose", "docker-compose") for each in examples("containers", "Compose"))
    with dockerd():
        shell(up + "etcdctl put a b", cwd=REPOSITORY / "conf")
        shell(down + up, cwd=REPOSITORY / "conf")
        for port in (2379, 22379, 32379):
            eventually(lambda port=port: succeeds(f"etcdctl --endpoints=127.0.0.1:{port} get a | grep -x b"), 120)
        shell(down, cwd=REPOSITORY / "conf")
