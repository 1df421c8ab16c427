"""docs/operating/tls.md as written, and the members of conf/three-nodes-tls with the certificates it makes."""

import re
import shutil
import subprocess

import pytest

from framework.security.certificates import Secure, flags
from framework.members.clusters import Cluster, Member
from framework.commands.pages import FROM_LOOPBACK, certificate_commands, on, section, walk
from framework.host.rights import needs_namespaces
from framework.members.servers import REPOSITORY


class GuidedMember(Secure, Member):
    """A member started by its environment file alone, which is moved to loopback and a folder of the test."""

    def __init__(self, cluster, name):
        super().__init__(cluster, name)
        self.number = name[-1]
        self.credentials = flags((cluster.pki / "ca.crt",), (cluster.pki / "client.crt", cluster.pki / "client.key"))

    def start(self, wait=True, prefix=()):
        text = (REPOSITORY / f"conf/three-nodes-tls/etcd{self.number}.conf").read_text()
        for each in self.cluster.members:
            text = text.replace(f"10.0.0.1{each.number}:2380", f"127.0.0.1:{each.peer_port}")
            text = text.replace(f"10.0.0.1{each.number}:2379", f"127.0.0.1:{each.client_port}")
        text = text.replace(",https://127.0.0.1:2379", "").replace("/var/lib/etcd", str(self.data))
        text = text.replace("/etc/etcd/pki", str(self.cluster.pki / f"etcd{self.number}"))
        self.environment = dict(re.findall(r'^(\w+)="(.*)"$', text, re.M))
        return super().start(wait, prefix)

    def command(self):
        return [self.binary]


class GuidedCluster(Cluster):
    def __init__(self, pki):
        self.pki = pki
        super().__init__()

    def new_member(self, name):
        return GuidedMember(self, name)


def test_the_page_makes_the_certificates_of_a_cluster_that_serves(tmp_path):
    page = (REPOSITORY / "docs/operating/tls.md").read_text()
    script = certificate_commands()
    subprocess.run(["bash", "-euc", script], cwd=tmp_path, check=True, capture_output=True)
    with GuidedCluster(tmp_path) as cluster:
        question = re.search(r"ETCDCTL_API=3 etcdctl (.*?)\n\n", page, re.S).group(1).replace("\\\n", " ")
        words = question.replace("127.0.0.1:2379", cluster.members[0].endpoint).split()
        done = subprocess.run([shutil.which("etcdctl"), *words], cwd=tmp_path, capture_output=True, text=True,
                              env={"ETCDCTL_API": "3"})
        assert done.returncode == 0 and "is healthy" in done.stdout + done.stderr
        assert len(cluster.ids()) == 3


@needs_namespaces
@pytest.mark.slow
def test_a_running_cluster_gets_tls_and_takes_writes_after_every_step():
    copy = on("on every machine", "install -D -o etcd -t /etc/etcd/pki $(hostname)/{ca.crt,member.crt,member.key}\n")
    both, check, peers, only = section("tls", "Turn it on in a running cluster")
    walk("", certificate_commands(), copy, both, "etcdctl put first value\n",
         f"if {check}then exit 1; fi\n", FROM_LOOPBACK, check, peers, """
        etcdctl put second value
        export ETCDCTL_CACERT=ca.crt ETCDCTL_CERT=client.crt ETCDCTL_KEY=client.key
        etcdctl put third value
        """, only, """
        is_whole 'early first second third'
        if etcdctl member list | cat - etcd?/etcd.conf | grep http:; then exit 1; fi
        for url in http{,s}://10.0.0.1{1,2,3}:23{79,80}; do
          if curl --disable --silent --fail --cacert ca.crt "$url/version"; then exit 1; fi
        done
        """)
