"""Names are resolved, compared and waited for as etcd does it: each form is given to both programs."""

import contextlib
import http.client
import json
import os
import signal
import socket
import ssl
import subprocess

import pytest

from framework.commands.tools import PROGRAMS
from framework.host.name_service import REFUSED, SERVFAIL, SILENCE, NameService
from framework.members.clusters import in_own_network, ip
from framework.members.servers import ETCDCTL, ETCDCTL_3_4, OURS, QUICK, REAL, Server, eventually, free_ports
from framework.security.certificates import SecureServer, make


class Named(Server):
    """A member that listens at all addresses, and whose flags alone say how it finds its cluster."""

    def __init__(self, binary, names, *flags, scheme="http", **more):
        super().__init__(binary, *QUICK, *flags, **more)
        self.prefix = names.prefix if names else []
        self.peer_scheme = scheme

    def command(self):
        client = f"http://{self.endpoint}"
        words = [
            "--name", self.name, "--data-dir", str(self.data / "d"), "--listen-client-urls", client,
            "--advertise-client-urls", client, f"--listen-peer-urls={self.peer_scheme}://0.0.0.0:{self.peer_port}",
            f"--initial-advertise-peer-urls={self.peer_scheme}://127.0.0.1:{self.peer_port}", *self.flags]
        return [*self.prefix, self.binary, *(each.replace("PORT", str(self.peer_port)) for each in words)]

    def serves(self):
        """Waits until it does, or has ended."""
        try:
            self.wait_until_healthy()
        except AssertionError:
            assert self.process.poll() is not None, self.log_text()
        return self.process.poll() is None

    def peer_urls(self):
        members = json.loads(self.etcdctl("member", "list", "-w", "json")[1])["members"]
        return sorted(url for each in members for url in each["peerURLs"])


@pytest.fixture
def stack():
    with contextlib.ExitStack() as made:
        yield made


def silence(stack, address, port):
    """Has a port drop every handshake, by filling its backlog."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    stack.enter_context(socket.create_server((address, port), family=family, backlog=0))
    stack.enter_context(socket.create_connection((address, port)))


def reads(names, tool, *flags):
    done = subprocess.run(
        [*names.prefix, tool, *flags, "get", "a"], capture_output=True, text=True, timeout=60,
        check=False, env={"PATH": os.environ["PATH"]})
    return done.returncode == 0


@in_own_network
def test_a_peer_is_known_by_any_name_of_its_address(tmp_path, stack):
    names = NameService(tmp_path)
    names.hosts(
        "127.0.1.1 pod pod.etcd.test\n127.0.1.2 pod.client.test\n127.0.1.2 pod.etcd.test.\n"
        "127.0.1.3 pod.client.test # pod.etcd.test\n127.0.1.99 listed.test\n127.0.1.4 other LISTED.test\n")
    names.pointers("127.0.1.3", "pod.etcd.test")
    names.pointers("127.0.1.5", "pod.client.test", "pod.etcd.test")
    names.pointers("127.0.1.6", "pod.client.test", "podetcd.test", "etcd.test")
    names.pointers("127.0.1.7", "pod|etcd.test")
    names.pointers("fd00::1", "pod.client.test", "deep.pod.etcd.test")
    ip("addr", "add", "fd00::1/128", "dev", "lo", "nodad")
    names.host("many.test", *(f"127.0.2.{number}" for number in range(1, 26)))
    names.failures["25.2.0.127.in-addr.arpa"] = SERVFAIL
    forms = {
        "127.0.1.1": True, "127.0.1.2": True, "127.0.1.3": False, "127.0.1.4": True, "127.0.1.5": True,
        "127.0.1.6": False, "127.0.1.7": False, "127.0.1.8": False, "fd00::1": True, "127.0.2.25": True}
    authority = make(tmp_path, "authority")
    pair = make(tmp_path, "peer", authority, "DNS:*.etcd.test,DNS:listed.test,DNS:many.test")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.load_verify_locations(authority[0])
    context.load_cert_chain(*pair)

    def is_served(server, source):
        connection = http.client.HTTPSConnection(
            source, server.peer_port, source_address=(source, 0), context=context, timeout=20)
        with contextlib.closing(connection), contextlib.suppress(ConnectionError, ssl.SSLError):
            connection.request("GET", "/version")
            return connection.getresponse().status == 200
        return False

    for binary in (REAL, OURS):
        server = stack.enter_context(Named(
            binary, names, "--initial-cluster=m1=https://127.0.0.1:PORT", f"--peer-cert-file={pair[0]}",
            f"--peer-key-file={pair[1]}", f"--peer-trusted-ca-file={authority[0]}", "--peer-client-cert-auth",
            scheme="https")).start()
        assert {source: is_served(server, source) for source in forms} == forms, binary


@in_own_network
def test_a_client_finds_the_address_that_works(tmp_path, stack):
    names = NameService(tmp_path, search="refused.test failing.test cluster.test")
    names.failures = {"refused.test": REFUSED, "failing.test": SERVFAIL}
    server = stack.enter_context(Server(REAL, *QUICK)).start()
    for address in ("::1", "127.0.0.2"):
        silence(stack, address, server.client_port)
    names.hosts("127.0.0.3 lines\n127.0.0.1 lines\n127.0.0.1 dotted.test Upper.Test final.test.\n")
    names.host("both.test", "::1", "127.0.0.1")
    names.host("second.test", "127.0.0.2", "127.0.0.1")
    names.host("short.cluster.test", "127.0.0.1")
    names.service("_etcd-client._tcp.etcd.ns.cluster.test", ("short.cluster.test", server.client_port))
    names.failures["_etcd-client-ssl._tcp.etcd.ns.cluster.test"] = SERVFAIL
    hosts = ["lines", "dotted.test.", "upper.test", "final.test", "both.test", "second.test", "short"]
    forms = [f"--endpoints={host}:{server.client_port}" for host in hosts]
    forms += ["--discovery-srv=etcd.ns", "--discovery-srv=etcd.ns.cluster.test."]
    for tool in (ETCDCTL, PROGRAMS / "etcdctl"):
        patient = ["--dial-timeout=8s", "--command-timeout=8s"]
        # Go gives the first of two addresses of one family half of its 20 s.
        tried = [each for each in forms if tool != ETCDCTL or "second" not in each]
        assert [each for each in tried if not reads(names, tool, each, *patient)] == [], tool
        assert not reads(names, tool, "--discovery-srv=etcd.ns."), tool


@in_own_network
def test_the_domain_must_be_in_the_certificate_only_without_insecure_discovery(tmp_path, stack):
    names = NameService(tmp_path)
    names.host("m1.host.test", "127.0.0.1")
    authority = make(tmp_path, "authority")
    own = make(tmp_path, "own", authority, "DNS:m1.host.test,DNS:named.test,IP:127.0.0.1")
    server = stack.enter_context(SecureServer(authority, own, *QUICK, binary=REAL)).start()
    for domain in ("named.test", "other.test"):
        names.service(f"_etcd-client-ssl._tcp.{domain}", ("m1.host.test", server.client_port))
    forms = {("other.test", "true"): True, ("other.test", "false"): False, ("named.test", "false"): True}
    # In later releases gRPC puts the host in the place of the domain, against what etcd's manual says.
    for tool in (ETCDCTL_3_4, PROGRAMS / "etcdctl"):
        for (domain, insecure), is_read in forms.items():
            flags = [f"--discovery-srv={domain}", f"--insecure-discovery={insecure}", f"--cacert={authority[0]}"]
            flags += [] if is_read else ["--command-timeout=500ms"]
            assert reads(names, tool, *flags) == is_read, (tool, flags)


@in_own_network
def test_a_founder_finds_itself(tmp_path, stack):
    names = NameService(tmp_path, search="refused.test cluster.test")
    names.failures = {"refused.test": REFUSED, "_etcd-server-ssl._tcp.failing.test": SERVFAIL}
    names.host("one.test", "127.0.0.1")
    names.host("two.test", "127.0.0.1", "127.0.0.9")
    names.host("far.test", "127.0.0.9")
    forms = {
        "--initial-cluster=m1=http://two.test:PORT": True, "--initial-cluster=m1=http://late.test:PORT": True,
        "--initial-cluster=m1=http://far.test:PORT": False, "--discovery-srv=etcd.ns": True,
        "--discovery-srv=failing.test": True, "--discovery-srv=twice.test": True, "--discovery-srv=far.test": False}
    servers = {(binary, form): stack.enter_context(Named(binary, names, form))
               for binary in (REAL, OURS) for form in forms}
    for binary in (REAL, OURS):
        names.records.pop("late.test", None)
        for domain, zone, target in [
            ("etcd.ns", "etcd.ns.cluster.test", "one.test"), ("failing.test", "failing.test", "two.test"),
            ("twice.test", "twice.test", "one.test"), ("far.test", "far.test", "far.test"),
        ]:
            port = servers[binary, f"--discovery-srv={domain}"].peer_port
            for service in ["_etcd-server"] + ["_etcd-server-ssl"] * (domain == "twice.test"):
                names.service(f"{service}._tcp.{zone}", (target, port))
        for form in forms:
            servers[binary, form].start(wait=False)
        servers[binary, "--initial-cluster=m1=http://late.test:PORT"].logged("failed to resolve URL Host")
        names.host("late.test", "127.0.0.1")
        assert {form: servers[binary, form].serves() for form in forms} == forms, binary
        assert all(len(servers[binary, form].peer_urls()) == 1 for form in forms if forms[form])
        assert "cannot find local etcd member" in servers[binary, "--discovery-srv=far.test"].log_text()


@in_own_network
@pytest.mark.slow
def test_a_joiner_compares_what_the_urls_lead_to(tmp_path, stack):
    names = NameService(tmp_path)
    names.host("one.test", "127.0.0.1")
    names.host("two.test", "127.0.0.1", "127.0.0.9")
    names.host("far.test", "127.0.0.9")
    first = stack.enter_context(Named(REAL, names, "--initial-cluster=m1=http://127.0.0.1:PORT")).start()
    # The host in `member add`, those of the first member and of itself in its list, and whether it joins.
    forms = [
        ("two.test", "one.test", "127.0.0.1", True), ("127.0.0.1", "127.0.0.1", "late.test", True),
        ("127.0.0.1", "127.0.0.1", "far.test", False), ("[::1]", "127.0.0.1", "[0:0::1]", True),
        ("one.test", "SRV", "SRV", True)]
    for binary in (REAL, OURS):
        for added, other, own, joins in forms:
            names.records.pop("late.test", None)
            listed = f"--initial-cluster=m1=http://{other}:{first.peer_port},m2=http://{own}:PORT"
            way = "--discovery-srv=etcd.test" if own == "SRV" else listed
            with Named(binary, names, way, "--initial-cluster-state=existing", name="m2") as joiner:
                targets = [("one.test", first.peer_port), ("one.test", joiner.peer_port), ("gone.test", 2380)]
                names.service("_etcd-server._tcp.etcd.test", *targets)
                url = f"--peer-urls=http://{added}:{joiner.peer_port}"
                member = json.loads(first.etcdctl("member", "add", "m2", "--learner", url, "-w", "json")[1])["member"]
                # It ends if it is refused, and otherwise when it hears of its removal.
                joiner.start(wait=False).process.expect(*([0, 1] if joins else [1]))
                if own == "late.test":
                    joiner.logged("failed to resolve URL Host")
                    names.host("late.test", "127.0.0.1")
                eventually(lambda: joiner.process.poll() is not None or "ready to serve client" in joiner.log_text())
                assert (joiner.process.poll() is None) == joins, (binary, own, joiner.log_text()[-2000:])
                assert first.etcdctl("member", "remove", f"{member['ID']:x}")[0] == 0


def test_a_founder_waits_for_its_registry(stack):
    registry = stack.enter_context(Server(REAL, *QUICK, "--enable-grpc-gateway=false")).start()
    for words in [
        ["put", "/_etcd/registry/one/_config/size", "2"], ["put", "/_etcd/registry/one/members/note", "no URL"],
        ["user", "add", "root:pw"], ["user", "grant-role", "root", "root"], ["auth", "enable"],
    ]:
        assert registry.etcdctl(*words)[0] == 0
    flags = [f"--discovery-endpoints={registry.endpoint}", "--discovery-token=one", "--discovery-user=root:pw"]
    early, late = (stack.enter_context(Named(OURS, None, *flags, name=name)) for name in ("m1", "m2"))
    early.start(wait=False).logged("waiting for the other founders")
    registry.kill()
    late.start(wait=False)
    for each in (early, late):
        each.logged("retry connecting to discovery service")
    registry.start()
    assert early.serves() and late.serves() and len(early.peer_urls()) == 2


@in_own_network
def test_a_signal_ends_every_wait_of_a_start(tmp_path, stack):
    names = NameService(tmp_path)
    names.failures["silent.test"] = SILENCE
    (names.folder / "resolv.conf").write_text("nameserver 127.0.0.53\noptions timeout:30\n")
    mute = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
    pair = f"--initial-cluster=m1=http://127.0.0.1:PORT,m2=http://127.0.0.1:{mute.getsockname()[1]}"
    waits = [
        ["--initial-cluster=m1=http://late.test:PORT"], ["--discovery-srv=silent.test"],
        [pair, "--initial-cluster-state=existing"], [pair],
        [f"--discovery-endpoints=127.0.0.1:{free_ports(1)[0]}", "--discovery-token=one"]]
    servers = [stack.enter_context(Named(OURS, names, *flags)).start(wait=False) for flags in waits]
    for server, number in zip(servers, [signal.SIGINT] + [signal.SIGTERM] * 4, strict=True):
        eventually(lambda server=server: (server.data / "d" / "member").exists())
        if server.flags[-1] == pair:
            server.logged("starting local member")
        assert server.stop(number, seconds=5) == -number, server.flags
        assert "received signal" in server.log_text()


@in_own_network
def test_localhost_is_known_without_a_line_for_it(tmp_path):
    """debootstrap makes no /etc/hosts, and the default URLs name localhost."""
    (tmp_path / "empty").touch()
    without = ["unshare", "--mount", "sh", "-ec", 'mount --bind "$0" /etc/hosts; exec "$@"', tmp_path / "empty"]
    with Server(OURS, "--listen-metrics-urls=http://localhost:2381") as server:
        server.start(prefix=without)
        subprocess.run([*without, PROGRAMS / "etcdctl", f"--endpoints=localhost:{server.client_port}", "get", "a"],
                       check=True, timeout=60)
