"""A real apiserver and controller-manager."""

import contextlib
import itertools
import json
import ssl
import urllib.error
import urllib.request

from framework.deployment.shipped import KUBERNETES, running, shell
from framework.members.servers import eventually, free_ports
from framework.security.certificates import LOCAL, make


class ControlPlane:
    """The two programs, and their administrator."""

    def __init__(self, cluster, folder, endpoints=None):
        self.endpoints = endpoints or cluster.endpoints
        self.cluster, self.folder = cluster, folder
        (self.port,) = free_ports(1)
        self.server = make(folder, "apiserver", cluster.authority, LOCAL)
        self.administrator = make(folder, "admin", cluster.authority, subject="/CN=admin/O=system:masters")
        self.tls = ssl.create_default_context(cafile=cluster.trusted)
        self.tls.load_cert_chain(*self.administrator)
        self.kubeconfig = folder / "kubeconfig"
        self.processes = []
        self.sizes = itertools.count(2)

    @contextlib.contextmanager
    def apiserver(self, *flags):
        cluster, (certificate, key) = self.cluster, self.server
        self.kubectl(f"config set-cluster test --server https://127.0.0.1:{self.port} "
                     f"--certificate-authority {cluster.trusted}")
        self.kubectl("config set-credentials admin --client-certificate {} --client-key {}".format(*self.administrator))
        self.kubectl("config set-context test --cluster test --user admin")
        self.kubectl("config use-context test")
        apiserver = [
            KUBERNETES / "kube-apiserver", f"--etcd-servers={self.endpoints}", f"--etcd-cafile={cluster.trusted}",
            f"--etcd-certfile={cluster.pair[0]}", f"--etcd-keyfile={cluster.pair[1]}", "--etcd-compaction-interval=10s",
            "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
            f"--secure-port={self.port}", f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}",
            f"--client-ca-file={cluster.trusted}", "--authorization-mode=RBAC", "--service-account-issuer=test",
            f"--service-account-key-file={certificate}", f"--service-account-signing-key-file={key}",
            "--service-cluster-ip-range=10.96.0.0/16", *flags]
        with running(apiserver, self.folder / "apiserver.log") as process:
            eventually(lambda: self.attempt("GET", "/readyz"), 300)
            self.processes = [process]
            yield self
            process.kill()

    @contextlib.contextmanager
    def started(self):
        manager = [KUBERNETES / "kube-controller-manager", f"--kubeconfig={self.kubeconfig}", "--secure-port=0",
                   f"--flex-volume-plugin-dir={self.folder}/plugins"]
        with self.apiserver(), running(manager, self.folder / "controller-manager.log") as process:
            self.processes.append(process)
            yield self

    def kubectl(self, arguments):
        return shell(f"{KUBERNETES}/kubectl --kubeconfig {self.kubeconfig} --cache-dir {self.folder} {arguments}")

    def open(self, method, path, body=None):
        request = urllib.request.Request(
            f"https://127.0.0.1:{self.port}{path}", body and json.dumps(body).encode(),
            {"Content-Type": "application/json"}, method=method)
        return urllib.request.urlopen(request, context=self.tls, timeout=120)

    def attempt(self, *request):
        """The body of the answer, or None after a failure."""
        with contextlib.suppress(urllib.error.URLError, ConnectionError), self.open(*request) as answer:
            return answer.read()

    def items(self, path):
        return json.loads(eventually(lambda: self.attempt("GET", path), 120))["items"]

    def assert_works(self):
        """The controllers give a Deployment another number of pods, and neither program has ended."""
        size = next(self.sizes)
        if size == 2:
            self.kubectl("create deployment web --image web")
        self.kubectl(f"scale deployment web --replicas {size}")
        eventually(lambda: len(self.items("/api/v1/pods?labelSelector=app=web")) == size, 300)
        assert [each.poll() for each in self.processes] == [None, None]
