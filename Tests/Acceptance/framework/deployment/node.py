"""A machine as the only node of Kubernetes, set up by kubeadm. Its images are made of this machine's programs."""

import contextlib
import hashlib
import json
import os
import re
import shutil
import tempfile

import yaml

from framework.deployment.machine import NODE_PACKAGES, booted
from framework.deployment.shipped import KUBERNETES, examples, shell

# The addresses of the test and of the node.
OUTSIDE, NODE = "10.0.0.1", "10.0.0.11"

SET_UP = f"""
ip address add {NODE}/24 dev eth0; ip link set eth0 up; ip route add default via {OUTSIDE}
echo {NODE} node >>/etc/hosts
echo 1 >/proc/sys/net/ipv4/ip_forward
mv kube{{adm,ctl,let,-proxy}} coredns helm /usr/bin
mkdir -p .kube /etc/cni/net.d; ln -s /etc/kubernetes/super-admin.conf .kube/config
# The kubelet must not touch the kernel, so plain files with the values that it wants stand in.
ln -s null /dev/kmsg
for each in kernel/panic_on_oops=1 vm/overcommit_memory=1 kernel/panic=10; do
  echo "${{each#*=}}" >"/run/${{each#*/}}"; mount --bind "/run/${{each#*/}}" "/proc/sys/${{each%=*}}"
done
cat >/etc/containerd/config.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/k8s/pause:3.10.1"
  restrict_oom_score_adj = true
  disable_apparmor = true
  disable_hugetlb_controller = true
  cni.bin_dir = "/usr/lib/cni"
END
cat >/etc/cni/net.d/pods.conf <<END
{{"cniVersion": "1.0.0", "name": "pods", "type": "bridge", "isDefaultGateway": true,
  "ipam": {{"type": "host-local", "subnet": "10.244.0.0/24"}}}}
END
cat >/etc/systemd/system/kubelet.service <<END
[Service]
ExecStart=/usr/bin/kubelet --kubeconfig=/etc/kubernetes/kubelet.conf --config=/var/lib/kubelet/config.yaml
Restart=always
RestartSec=2
END
systemctl daemon-reload; systemctl restart dbus containerd
"""

# What follows the manual's ClusterConfiguration.
KUBEADM = """
imageRepository: localhost/k8s
dns: {disabled: true}
proxy: {disabled: true}
controllerManager: {extraArgs: [{name: leader-elect, value: "false"}]}
scheduler: {extraArgs: [{name: leader-elect, value: "false"}]}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
nodeRegistration: {taints: [], ignorePreflightErrors: [SystemVerification, NumCPU, Swap]}
timeouts: {controlPlaneComponentHealthCheck: 10m, kubernetesAPICall: 3m}
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: cgroupfs
failSwapOn: false
syncFrequency: 10s
imageGCHighThresholdPercent: 100
evictionHard: {nodefs.available: "0%", imagefs.available: "0%"}
"""

# The times of the DNS are those that kubeadm sets.
ADD_ONS = """
cat >Corefile <<END
. {
  kubernetes cluster.local {
    kubeconfig /root/.kube/config kubernetes-super-admin@kubernetes
    ttl 30
  }
  cache 30
}
END
systemd-run coredns -conf /root/Corefile
systemd-run kube-proxy --kubeconfig /root/.kube/config --conntrack-max-per-core=0
"""

DIAGNOSIS = """
kubectl get pods --all-namespaces --output wide; kubectl get events | tail -n 40
journalctl --lines 40; tail -n 200 /var/log/pods/*etcd*/*/*
"""


def load_image(node, names, program, *arguments):
    """Gives the node an image with one program and its libraries."""
    # ldd does not name the loader of a program that needs nothing else, so it is also asked about the shell.
    libraries = set(re.findall(r"(/\S+) \(0x", shell(f"ldd /bin/sh {program} || true")))
    with tempfile.TemporaryDirectory(dir=node.home) as path:
        folder = node.home / path
        shell(f"""install -D --target-directory=usr/local/bin {program}
            tar --create --dereference --file layer.tar usr {" ".join(libraries)}""", cwd=folder)
        digest = hashlib.sha256((folder / "layer.tar").read_bytes()).hexdigest()
        (folder / "config.json").write_text(json.dumps({
            "architecture": shell("dpkg --print-architecture").strip(), "os": "linux",
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
            "config": {"Env": ["PATH=/usr/local/bin"], "Cmd": [os.path.basename(program), *arguments]}}))
        manifest = {"Config": "config.json", "RepoTags": names, "Layers": ["layer.tar"]}
        (folder / "manifest.json").write_text(json.dumps([manifest]))
        node(f"cd {folder.name}; tar --create layer.tar *.json | ctr --namespace k8s.io images import --no-unpack -")


def versions(node):
    """The version of Kubernetes to begin with, and the one to upgrade to. The programs are the same."""
    present = node("kubeadm version --output short").strip()
    return present.rpartition(".")[0] + ".0", present


@contextlib.contextmanager
def prepared(folder):
    """A node before `kubeadm init`, for a test that runs `in_own_network`. All addresses of 10/8 lead to it."""
    assert "IN_OWN_NETWORK" in os.environ
    with booted(folder) as node:
        shell(f"""ip link add node type veth peer name eth0 netns {node.pid}
            ip address add {OUTSIDE}/24 dev node; ip link set node up; ip route add 10.0.0.0/8 via {NODE}""")
        programs = ("kubeadm", "kubectl", "kubelet", "kube-proxy", "coredns")
        node.copy(shutil.which("helm"), *(KUBERNETES / each for each in programs))
        node(f"apt-get install {NODE_PACKAGES}" + SET_UP)
        node(examples("containers", "Load the image")[0].splitlines()[-1])
        load_image(node, ["localhost/k8s/pause:3.10.1"], shutil.which("sleep"), "infinity")
        for name in ("kube-apiserver", "kube-controller-manager", "kube-scheduler"):
            load_image(node, [f"localhost/k8s/{name}:{each}" for each in versions(node)], KUBERNETES / name)
        try:
            yield node
        finally:
            (folder / "node.log").write_text(node(f"exec 2>&1; set +e{DIAGNOSIS}true"))


def initialise(node, configuration=None):
    """Runs `kubeadm init`, by default with this server's image."""
    stacked, command, _ = examples("kubernetes", "Stacked")
    version = f"kubernetesVersion: {versions(node)[0]}"
    node.write("kubeadm.yaml", f"{configuration or stacked}{version}{KUBEADM}clusterDNS: [{NODE}]\n")
    node(command)


def serve_applications(node):
    """Adds services, their DNS, and empty volumes that are used once. Pods must meet the policy `restricted`."""
    here = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}
    node.write("volumes.yaml", yaml.safe_dump_all({
        "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"volume-{number}"},
        "spec": {"capacity": {"storage": "20Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": f"/srv/{number}"},
                 "nodeAffinity": {"required": {"nodeSelectorTerms": [here]}}}} for number in range(20)))
    node(ADD_ONS + """mkdir /srv/{0..19}; kubectl create --filename volumes.yaml
        kubectl label namespace default pod-security.kubernetes.io/enforce=restricted""")
