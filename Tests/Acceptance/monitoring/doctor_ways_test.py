"""Each way to reach a cluster, by each state of it: `doctor` names one cause once, and what it could not ask apart."""

import concurrent.futures
import json
import os
import re
import subprocess
import time
import typing

import pytest

from framework.clients.rpc import Client, outcome
from framework.commands.tools import PROGRAMS
from framework.faults.advice import delete_log
from framework.faults.damage import PUT
from framework.members.automatic import unstarted
from framework.members.clusters import Cluster
from framework.members.proxies import Gateway, Proxy
from framework.members.servers import OURS, QUICK, REAL, Server, eventually, free_ports
from framework.security.certificates import SecureCluster, SecureMember, flags, make

FLAGS = [*QUICK, "--quota-backend-bytes=1000000", "--bcrypt-cost=4"]
# The findings in each state. A member goes on healing only while another one is down.
SEEN = {
    "healthy": [],
    "full": ["takes no writes .*alarm NOSPACE"],
    "one down": ["does not answer.*connection refused"],
    "no majority": ["has no majority[: ](?!.*overloaded)"],
    "healing": ["no majority:|no leader", "is healing"],
}
# Without the list of members, those that were not named show only in the metrics of the one that was.
UNLISTED = SEEN | {"one down": ["has no connection to member"], "healing": ["no leader", "has no connection"]}
BLIND = {state: [] for state in SEEN}
# The warnings that a busy machine, short-lived certificates, and the ways with wrong flags add.
NOISE = re.compile("slow disk|has slowed them down|changes of the leader|certificate that expires|has locked out")


class Way(typing.NamedTuple):
    """The flags of doctor, and what it has to say."""

    flags: list
    findings: dict = SEEN
    # What could not be asked, with the command that helps: in every state, or by state.
    unasked: str | dict = ""
    # The command that runs etcdctl.
    place: tuple = ()


def check(way, state):
    """Asks until the members have noticed the state, and with more patience each time."""
    unasked = way.unasked if isinstance(way.unasked, str) else way.unasked.get(state, "")
    expected, deadline, seconds = way.findings[state], time.monotonic() + 90, 0.3
    while True:
        done = subprocess.run(
            [*way.place, PROGRAMS / "etcdctl", "doctor", "-wjson", *way.flags,
             f"--command-timeout={seconds}s", f"--dial-timeout={seconds}s"],
            capture_output=True, text=True, timeout=120, env={"PATH": os.environ["PATH"]}, check=False)
        report = json.loads(done.stdout)
        found = [each["text"] for each in report["findings"] if not NOISE.search(each["text"])]
        missing = " ".join(f"{each['text']} {each['next']}" for each in report["unasked"])
        if len(found) == len(expected) and all(map(re.search, expected, found)) and re.search(unasked or "^$", missing):
            break
        assert time.monotonic() < deadline, f"{state}, {way.flags}: {found} {missing}"
        seconds = min(seconds * 2, 5)
    assert done.returncode == int(bool(found) or not report["conclusive"])
    assert not re.search(r"[{\\]", "".join(found)) and "secret" not in done.stdout
    assert not (way.findings is BLIND and report["conclusive"])


def walk(cluster, ways, *login):
    """Takes the cluster through the states. Its first member stays up."""
    first, second, third = cluster.members

    def examine(state):
        with concurrent.futures.ThreadPoolExecutor(len(ways)) as pool:
            list(pool.map(lambda way: check(way, state), ways))

    examine("healthy")
    eventually(lambda: "space exceeded" in first.etcdctl(*login, "put", "large", stdin="x" * 1_100_000)[2])
    examine("full")
    eventually(lambda: first.etcdctl(*login, "alarm", "disarm")[:2] == (0, ""))
    third.kill()
    examine("one down")
    second.kill()
    examine("no majority")
    delete_log(second)
    second.start(wait=False).logged("the member is healing")
    examine("healing")


def among(*folders):
    """Runs a command where /run and /etc hold only these folders."""
    script = f'mount -t tmpfs none /run; mount -t tmpfs none /etc; mkdir -p {" ".join(folders)}; exec "$@"'
    return ("unshare", "--map-root-user", "--mount", "sh", "-ec", script, "-")


POD = ("env", "KUBERNETES_SERVICE_HOST=127.0.0.1")


@pytest.mark.parametrize(("place", "command"), [
    (among("/run/.containerenv"), "podman"), (among("/run") + POD, "kubectl"),
    (among("/etc/kubernetes/pki/etcd") + POD, "crictl"), (among("/run/systemd/system"), "systemctl")])
@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_the_advice_goes_by_what_runs_the_members_or_else_by_their_machine(binary, place, command):
    with unstarted(Cluster(*FLAGS, binary=binary)) as cluster:
        running = cluster.members[:2]
        for each in running:
            each.start(wait=False, prefix=("env", "--unset=INVOCATION_ID", *place) if binary == OURS else ())
        running[0].wait_until_healthy()
        own = among("/run/.containerenv") + POD if binary == OURS else place
        done = subprocess.run([*own, PROGRAMS / "etcdctl", "doctor", f"--endpoints={running[0].endpoint}"],
                              capture_output=True, text=True, env={"PATH": os.environ["PATH"]}, check=False)
        assert set(re.findall("systemctl|kubectl|crictl|podman|docker", done.stdout)) == {command}


def test_plain_and_through_something_in_between():
    with Cluster(*FLAGS) as cluster:
        first = cluster.members[0].endpoint
        one = f"--endpoints={first}"
        with Gateway(one) as gateway, Proxy(first) as proxy:
            walk(cluster, [
                Way([f"--endpoints={cluster.endpoints}"]),
                Way([one]),
                Way([f"--endpoints={gateway.address}"]),
                Way([f"--endpoints={proxy.address}"], UNLISTED, "proxy lists only itself"),
                Way([one, "--insecure-skip-tls-verify"], BLIND, "does not speak TLS .*--endpoints=http://"),
            ])


class OpenMember(SecureMember):
    """Speaks TLS, and wants no certificate of its clients."""

    def __init__(self, cluster, name):
        super().__init__(cluster, name)
        self.flags += ["--client-cert-auth=false", "--trusted-ca-file="]


class OpenCluster(SecureCluster):
    member_class = OpenMember


def test_tls(tmp_path):
    with OpenCluster(tmp_path, *FLAGS) as cluster:
        one = f"--endpoints={cluster.members[0].endpoint}"
        walk(cluster, [
            Way([one, *flags(cluster.authority)]),
            Way([one], BLIND, "it speaks TLS.*https://.*--cacert=FILE"),
            Way([one, *flags(make(tmp_path, "stranger"))], BLIND, "unknown authority.*--cacert=FILE"),
            Way([one, f"--cacert={tmp_path}/missing"], BLIND, "missing"),
        ])


def test_certificates(tmp_path):
    with SecureCluster(tmp_path, *FLAGS, "--peer-cert-allowed-cn=m1,m2,m3") as cluster:
        one = f"--endpoints={cluster.members[0].endpoint}"
        walk(cluster, [
            Way([one, *cluster.credentials]),
            Way([one], BLIND, "--cacert=/etc/kubernetes/pki/etcd/ca.crt", among("/etc/kubernetes/manifests/etcd.yaml")),
            Way([one, *flags(cluster.authority)], BLIND, "wants a client certificate.*--cert=FILE --key=FILE"),
        ])


def test_users():
    with Cluster(*FLAGS) as cluster:
        def is_done(words):
            status, _, errors = cluster.etcdctl(*words.split())
            return status == 0 or "already exists" in errors or "user name is empty" in errors

        for words in ("user add root:secret", "user grant-role root root", "user add ann:secret", "auth enable"):
            eventually(lambda words=words: is_done(words))
        one, root = f"--endpoints={cluster.members[0].endpoint}", "--user=root:secret"
        waiting = dict.fromkeys(["no majority", "healing"], "a login needs a majority")
        logged_in = SEEN | {"healing": UNLISTED["healing"]}
        walk(cluster, [
            Way([one, root], logged_in, waiting),
            Way([one, "--user=ann:secret"], logged_in, dict.fromkeys(SEEN, "hashes.*--user=root") | waiting),
            Way([one], UNLISTED, "no user was given.*--user=root"),
            Way([one, "--user=root:wrong"], UNLISTED, "authentication failed|a login needs a majority"),
        ], root)


def test_members_whose_advertised_urls_lead_elsewhere_are_not_called_down():
    cluster = Cluster(*FLAGS)
    first, second, third = cluster.members
    for each in (first, second):
        each.flags.append(f"--advertise-client-urls=http://127.0.0.1:{free_ports(1)[0]}")
    with Server(OURS) as stranger:
        third.flags.append(f"--advertise-client-urls=http://{stranger.start().endpoint}")
        with cluster:
            check(Way([f"--endpoints={first.endpoint}"], BLIND, r"m[23].*m[23]\): that address does not"), "healthy")
            check(Way([f"--endpoints={cluster.endpoints}"]), "healthy")


def test_an_endpoint_at_which_nothing_listens_says_nothing_about_a_majority():
    check(Way([f"--endpoints=127.0.0.1:{free_ports(1)[0]}"], unasked="for its members"), "one down")


@pytest.mark.parametrize(("binary", "text"), [(OURS, r"uses only \d\d? % of its quota"), (REAL, "has no space left")],
                         ids=["ours", "etcd"])
def test_after_a_compaction_the_quota_is_held_against_what_the_member_counts(binary, text):
    with Server(binary, "--quota-backend-bytes=2000000") as server:
        client = Client(server.start().endpoint)
        revision = 1
        while outcome(client.kv, "Put", PUT(key=b"large", value=bytes(50_000)))[0] == "ok":
            revision += 1
        way = Way([f"--endpoints={server.endpoint}"],
                  {"full": ["has no space left", "has one member"], "compacted": [text, "has one member"]})
        check(way, "full")
        client.compact(revision, physical=True)
        client.close()
        check(way, "compacted")
