"""Forms of certificates, keys and cipher suites, each given to etcd and to us. Both must accept and refuse the same."""

import base64
import contextlib
import dataclasses
import functools
import os
import pathlib
import socket
import ssl
import subprocess
import time

import pytest

from framework.members.judges import go_minor
from framework.members.servers import ETCDCTL, OURS, QUICK, REAL, Server
from framework.security.certificates import SecureServer
from framework.security.x509 import (
    ANY_POLICY,
    ANY_PURPOSE,
    CLIENT,
    SERVER,
    Certificate,
    Key,
    basic_constraints,
    element,
    extension,
    identifier,
    integer,
    issue,
    key_usage,
    name_constraints,
    names,
    openssl,
    pem,
    policies,
    purposes,
    sequence,
    subject,
)

OUR_ETCDCTL = str(pathlib.Path(OURS).with_name("etcdctl"))
CA = basic_constraints()
LOCAL = names("DNS:localhost", "IP:127.0.0.1")
UNKNOWN = "1.2.3.4.5"
TLS_1_2, TLS_1_3 = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3


@dataclasses.dataclass
class Form:
    """What one side presents, and the text with which it is refused, or None."""

    name: str
    presented: list[Certificate]
    refusal: str | None
    newest: ssl.TLSVersion = TLS_1_3


class Forms:
    """Collects forms. Each has authorities with names of its own, so that one file can trust them all."""

    def __init__(self, folder):
        self.folder = folder
        self.key = functools.cache(lambda kind, use="": Key(folder / f"{kind.replace(':', '')}{use}.key", kind))
        self.trusted = []
        self.all = []
        self.plain_root = self.root("plain", CA)

    def root(self, name, *extensions, kind="ec:P-256", **fields):
        self.trusted.append(issue(subject(name), self.key(kind, "root"), None, *extensions, **fields))
        return self.trusted[-1]

    def between(self, issuer, *extensions, level=1, **fields):
        return issue(subject(f"level {level}"), self.key("ec:P-256", f"level{level}"), issuer, *extensions, **fields)

    def leaf(self, issuer, *extensions, kind="ec:P-256", name=None, **fields):
        return issue(name or subject("leaf"), self.key(kind), issuer, *extensions, **fields)

    def add(self, name, refusal, /, *extensions, root=None, between=(), newest=TLS_1_3, **fields):
        """A leaf with `extensions` under `root`, with an intermediate for each list of extensions in `between`."""
        chain = [root or self.plain_root]
        for level, each in enumerate(between):
            chain.insert(0, self.between(chain[0], *each, level=level))
        self.all.append(Form(name, [self.leaf(chain[0], *extensions, **fields), *chain[:-1]], refusal, newest))

    def given(self, name, refusal, *presented):
        self.all.append(Form(name, list(presented), refusal))

    def write(self, name, *certificates):
        (self.folder / name).write_text("".join(each.pem for each in certificates))
        return self.folder / name

    def context(self, protocol, form):
        context = ssl.SSLContext(protocol)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        context.set_ciphers("ALL:@SECLEVEL=0")
        context.maximum_version = form.newest
        context.load_cert_chain(self.write("presented.crt", *form.presented), form.presented[0].key.path)
        return context

    def server(self, binary, *flags):
        """A member that wants certificates of the trusted authorities. It is not started."""
        own, client = self.leaf(self.plain_root, LOCAL), self.leaf(self.plain_root, names("DNS:admin"))
        return SecureServer(
            (self.write("trusted.crt", *self.trusted), None), (self.write("own.crt", own), own.key.path),
            *QUICK, *flags, pair=(self.write("client.crt", client), client.key.path), binary=binary)


def add_issuers(forms):
    unknown, cannot_sign = "unknown authority", "parent certificate cannot sign"
    forms.add("plain", None)
    forms.add("the subject of its authority, as cfssl makes it", None, name=subject("plain"))
    old_serial = sequence(element(0xa1, element(0xa4, subject("plain"))), integer(7, 0x82))
    forms.add("an authority issued anew with its old key", None, extension("2.5.29.35", old_serial))
    forms.add("another key id", None, extension("2.5.29.35", sequence(element(0x80, b"b"))),
              root=forms.root("key id", CA, extension("2.5.29.14", element(4, b"a"))))
    forms.root("twins", CA, kind="ec:P-384")
    forms.add("the second of two authorities of one name", None, root=forms.root("twins", CA))
    forms.root("renewed", CA, days=(-9, -1))
    forms.add("an expired authority beside its renewal", None, root=forms.root("renewed", CA))
    forms.add("a root of version 1", None, root=forms.root("old", version=1), version=1)
    forms.add("a negative serial number", None, serial=-5)
    stranger = issue(subject("stranger"), forms.key("ec:P-256", "stranger"), None, CA)
    forms.trusted.append(forms.between(stranger, CA, level=7))
    forms.add("an intermediate as root", None, root=forms.trusted[-1])
    forms.trusted.append(forms.leaf(stranger, name=subject("pinned")))
    forms.given("a leaf that is trusted itself", None, forms.trusted[-1])
    upper = forms.between(forms.plain_root, CA)
    lower = forms.between(upper, CA, level=2)
    forms.given("intermediates out of order", None, forms.leaf(lower), stranger, upper, lower)
    forms.given("a dead end before the way", None, forms.leaf(upper), forms.between(stranger, CA), upper)
    forms.given("a missing intermediate", unknown, forms.leaf(lower), lower)
    forms.given("a root that is only presented", unknown, forms.leaf(stranger), stranger)
    forms.given("a trusted certificate behind a foreign one", unknown, forms.leaf(stranger), forms.plain_root)
    forms.given("a loop", unknown, forms.leaf(lower), lower, forms.between(lower, CA))
    forms.given("signed by itself", unknown, forms.leaf(None))
    forms.add("signed with another key", unknown, root=Certificate(subject("plain"), stranger.key))
    forms.add("the issuer in capitals", unknown, root=Certificate(subject("PLAIN"), forms.plain_root.key))
    forms.add("the issuer as PrintableString", unknown, root=Certificate(subject("plain", 19), forms.plain_root.key))
    forms.add("a root without basic constraints", cannot_sign, root=forms.root("bare", key_usage("keyCertSign")))
    forms.add("a root that is no authority", cannot_sign, root=forms.root("no", basic_constraints(False)))
    forms.add("a root that may not sign", cannot_sign, root=forms.root("mute", CA, key_usage("digitalSignature")))
    forms.add("an intermediate that is no authority", cannot_sign, between=[[basic_constraints(False)]])
    forms.add("an intermediate without extensions", cannot_sign, between=[[]])
    forms.add("an intermediate that may not sign", cannot_sign, between=[[CA, key_usage("digitalSignature")]])
    old = forms.between(forms.plain_root, version=1)
    forms.given("an intermediate of version 1", "not authorized to sign", forms.leaf(old), old)
    short = forms.root("short", basic_constraints(path_length=1))
    forms.add("as long as the root allows", None, root=short, between=[[CA]])
    forms.add("longer than the root allows", "path length", root=short, between=[[CA], [CA]])
    forms.add("longer than an intermediate allows", "path length", between=[[basic_constraints(path_length=0)], [CA]])


def add_fields(forms):
    forms.add("expired", "is after", days=(-9, -1))
    forms.add("not yet valid", "is before", days=(1, 9))
    forms.add("an expired root", "is after", root=forms.root("expired", CA, days=(-9, -1)))
    over = forms.between(forms.plain_root, CA, days=(-9, -1))
    forms.given("an expired intermediate", "is after", forms.leaf(over), over)
    critical = extension(UNKNOWN, sequence(), True)
    forms.add("an unknown extension", None, extension(UNKNOWN, sequence()))
    forms.add("an unknown critical extension", "unhandled critical", critical)
    forms.add("the same in an intermediate", "unhandled critical", between=[[CA, critical]])
    forms.add("the same in a root", "unhandled critical", root=forms.root("critical", CA, critical))
    netscape = "2.16.840.1.113730.1.1"
    forms.add("Netscape's type of a server", None, extension(netscape, element(3, b"\x06\x40")))
    forms.add("Netscape's type, critical", "unhandled critical", extension(netscape, element(3, b"\x07\x80"), True))
    forms.add("critical names of unknown kinds", "unhandled critical", names("dir:a", critical=True))
    forms.add("a critical key id", "marked critical", extension("2.5.29.14", element(4, b"a"), True))
    forms.add("an extension twice", "duplicate extension", extension(UNKNOWN, b"a"), extension(UNKNOWN, b"a"))
    forms.add("bad purposes", "malformed extension", between=[[CA, extension("2.5.29.37", sequence(integer(1)))]])
    forms.add("an address of 5 bytes", "length 5", extension("2.5.29.17", sequence(element(0x87, bytes(5)))))
    forms.add("a host name that is not ASCII", "malformed", names("DNS:bücher.test"))
    forms.add("a URI with a bad port", "cannot parse URI", names("URI:spiffe://a:b/c"))
    forms.add("a star in a PrintableString", None, name=subject("*.a", 19))
    forms.add("an underscore in a PrintableString", "invalid PrintableString", name=subject("a_b", 19))


def add_usages(forms):
    wrong = "incompatible key usage"
    forms.add("the key usage of kubernetes.io", None, key_usage("keyEncipherment", "dataEncipherment"), kind="rsa:2048")
    forms.add("any purpose", None, purposes(ANY_PURPOSE))
    forms.add("both purposes", None, purposes(SERVER, CLIENT))
    forms.add("for servers only", wrong, purposes(SERVER))
    forms.add("an unknown purpose", wrong, purposes(UNKNOWN))
    forms.add("under an intermediate for any purpose", None, purposes(CLIENT), between=[[CA, purposes(ANY_PURPOSE)]])
    forms.add("under an intermediate for servers", wrong, purposes(CLIENT), between=[[CA, purposes(SERVER)]])
    forms.add("under a root for servers", wrong, purposes(ANY_PURPOSE), root=forms.root("web", CA, purposes(SERVER)))


def add_algorithms(forms):
    rsa = forms.root("rsa", CA, kind="rsa:2048", digest="sha1")
    forms.add("a root that signed itself with SHA-1", None, root=rsa, digest="sha512")
    forms.add("RSA of 1024 bits", None, root=forms.root("small", CA, kind="rsa:1024"), kind="rsa:1024")
    forms.add("Ed25519", None, root=forms.root("ed25519", CA, kind="ed25519"), kind="ed25519")
    forms.add("P-521 in TLS 1.2", None, kind="ec:P-521", newest=TLS_1_2)
    forms.add("PSS", None, root=rsa, salt=32)
    forms.add("PSS with a long salt", "algorithm unimplemented", root=rsa, salt=64)
    forms.add("SHA-224", "algorithm unimplemented", root=rsa, digest="sha224")
    forms.add("SHA-1 with RSA", "insecure algorithm SHA1-RSA", root=rsa, digest="sha1")
    forms.add("SHA-1 with ECDSA", "insecure algorithm ECDSA-SHA1", digest="sha1")
    forms.add("MD5", "insecure algorithm MD5-RSA", root=rsa, digest="md5")
    forms.add("an authority with Ed448", "algorithm unimplemented", root=forms.root("ed448", CA, kind="ed448"))
    koblitz = issue(subject("koblitz"), forms.key("ec:secp256k1"), forms.plain_root, CA)
    forms.given("an intermediate on secp256k1", "unsupported elliptic curve", forms.leaf(koblitz), koblitz)


def add_constraints(forms):
    outside, excluded, unfit = "is not permitted", "is excluded", "cannot be matched"
    root = forms.root("constrained", CA, name_constraints(
        ["DNS:a.test", "DNS:.b.test", "IP:10.0.0.0/9", "email:a.test", "email:me@c.test", "URI:a.test"],
        ["DNS:no.a.test", "IP:10.1.0.0/16", "email:no@a.test"]))
    for name, refusal in {
        "DNS:a.test": None, "DNS:x.y.A.test": None, "DNS:xa.test": outside, "DNS:b.test": outside, "DNS:*.b.test": None,
        "DNS:x.NO.a.test": excluded, "DNS:*.a.test": excluded, "DNS:no.a.test.": unfit, "DNS:x..a.test": unfit,
        "IP:10.127.0.1": None, "IP:10.128.0.1": outside, "IP:10.1.2.3": excluded, "IP:::1": outside,
        "IP:::ffff:10.127.0.1": outside,
        "email:you@a.test": None, "email:me@C.test": None, "email:you@c.test": outside, 'email:"no"@a.test': excluded,
        "email:nobody": unfit, "URI:spiffe://u@a.test:1/x": None, "URI:spiffe://c.test/a.test": outside,
        "URI:urn:a.test": unfit, "URI:https://10.0.0.1": unfit,
    }.items():
        forms.add(f"constrained {name}", refusal, names(name), root=root)
    forms.add("a common name outside the constraints", None, root=root, name=subject("c.test"))
    forms.add("one name of two outside", outside, names("DNS:a.test", "DNS:c.test"), root=root)
    forms.add("an intermediate's name outside", outside, root=root, between=[[CA, names("DNS:c.test")]])
    wider = [[CA, name_constraints(["DNS:test"])]]
    forms.add("an intermediate that permits more", outside, names("DNS:c.test"), root=root, between=wider)
    forms.add("outside an intermediate's constraints", outside, names("DNS:other"), between=wider)
    forms.add("a kind without constraints", None, names("IP:10.0.0.1"), between=wider)
    for network, refusal in {"::/0": outside, "::ffff:10.0.0.0/104": None}.items():
        within = [[CA, name_constraints([f"IP:{network}"])]]
        forms.add(f"a mapped address in {network}", refusal, names("IP:::ffff:10.0.0.1"), between=within)
    forms.add("all names excluded", excluded, names("DNS:a"), between=[[CA, name_constraints([], ["DNS:"])]])
    forms.add("a critical constraint on subjects", "unhandled critical", between=[[CA, name_constraints(["dir:a"])]])
    forms.add("the same, not critical", None, between=[[CA, name_constraints(["dir:a"], critical=False)]])


def add_policies(forms):
    one, two, invalid = "1.2.3.1", "1.2.3.2", "invalid policies"
    required = extension("2.5.29.36", sequence(integer(0, 0x80)), True)
    mapping = extension("2.5.29.33", sequence(sequence(identifier(one), identifier(two))), True)
    no_any = extension("2.5.29.54", integer(0), True)
    forms.add("another policy, none required", None, policies(two), between=[[CA, policies(one)]])
    forms.add("the required policy", None, policies(one), between=[[CA, policies(one), required]])
    forms.add("no policy, one required", invalid, between=[[CA, policies(one), required]])
    forms.add("another policy, one required", invalid, policies(two), between=[[CA, policies(one), required]])
    forms.add("a mapped policy", None, policies(two), between=[[CA, policies(one), required, mapping]])
    forms.add("a policy mapped away", invalid, policies(one), between=[[CA, policies(one), required, mapping]])
    to_any = extension("2.5.29.33", sequence(sequence(identifier(one), identifier(ANY_POLICY))))
    forms.add("mapped to any policy", invalid, between=[[CA, policies(one), to_any]])
    forms.add("the same without a policy", None, between=[[CA, to_any]])
    forms.add("the same below one without a policy", None, between=[[CA], [CA, policies(one), to_any]])
    forms.add("any policy", None, policies(ANY_POLICY), between=[[CA, policies(one), required]])
    forms.add("any policy, inhibited", invalid, policies(ANY_POLICY), between=[[CA, policies(one), required, no_any]])


@pytest.fixture
def forms(tmp_path):
    return Forms(tmp_path)


def ask(server, context):
    """The port from which /version was asked for, and whether it was answered."""
    with socket.create_connection(("127.0.0.1", server.client_port), timeout=30) as plain:
        port = plain.getsockname()[1]
        try:
            with context.wrap_socket(plain) as secure:
                secure.sendall(b"GET /version HTTP/1.1\r\nHost: a\r\n\r\n")
                return port, secure.recv(100).startswith(b"HTTP/1.1 200")
        except (ssl.SSLError, ConnectionError):
            return port, False


def compare_as_clients(forms, *flags):
    # Go 1.27 refuses certificates with IPv4-mapped addresses. etcd 3.7 is released with Go 1.26.
    takes_mapped = go_minor(REAL) < 27
    # Since Go 1.23 only some builds take a negative serial number, as Debian's do.
    takes_negative = go_minor(REAL) < 23 or b"x509negativeserial=1" in pathlib.Path(REAL).read_bytes()
    with forms.server(OURS, *flags) as ours, forms.server(REAL, *flags) as real:
        ours.start()
        real.start()
        wrong = []
        for form in forms.all:
            context = forms.context(ssl.PROTOCOL_TLS_CLIENT, form)
            port, is_served = ask(ours, context)
            reason = None if is_served else ours.logged(f'127.0.0.1:{port}"')[-1]
            is_judged = (takes_mapped or "::ffff:" not in form.name) and (
                takes_negative or form.name != "a negative serial number")
            if is_judged and ask(real, context)[1] != (form.refusal is None):
                wrong.append(f"{form.name}: etcd does the opposite")
            if is_served != (form.refusal is None) or reason and form.refusal not in reason:
                wrong.append(f"{form.name}: {reason or 'served'}")
        assert not wrong, "\n".join(wrong)


def test_a_member_accepts_and_refuses_the_chains_that_etcd_does(forms):
    for add in (add_issuers, add_fields, add_usages, add_algorithms, add_constraints, add_policies):
        add(forms)
    compare_as_clients(forms)


def test_host_names_match_as_in_etcd(forms):
    failed = "client certificate authentication failed"
    for name, refusal in {
        "DNS:N1.example.TEST": None, "DNS:*.example.test": None, "DNS:*.test": failed, "DNS:*.*.test": failed,
        "DNS:n*.example.test": failed, "DNS:n1.*.test": failed, "DNS:*.n1.example.test": failed, "DNS:*": failed,
        "DNS:n1.example.test.": failed, "DNS:n1.example.test\0.other": failed, "DNS:n2.dotted.test": None,
        "DNS:*.dotted.test": None, "DNS:*.svc": None, "DNS:10.0.0.1": failed, "IP:10.0.0.1": None,
        "IP:::ffff:10.0.0.1": None, "IP:10.0.0.2": failed, "URI:https://n1.example.test": failed,
    }.items():
        forms.add(name, refusal, names(name))
    forms.add("only the common name", failed, name=subject("n1.example.test"))
    compare_as_clients(
        forms, "--client-cert-allowed-hostname=admin,n1.example.test,n2.dotted.test.,under_score.svc,10.0.0.1")


def test_a_mapped_address_does_not_get_around_an_exclusion(forms):
    forms.add("mapped", None, names("IP:::ffff:10.0.0.1"), between=[[CA, name_constraints([], ["IP:10.0.0.0/8"])]])
    with forms.server(OURS) as server:
        assert not ask(server.start(), forms.context(ssl.PROTOCOL_TLS_CLIENT, forms.all[0]))[1]
        assert server.logged("is excluded")


def test_a_session_is_resumed_until_its_intermediate_authority_expires(forms):
    def visit(server, context, session=None):
        plain = socket.create_connection(("127.0.0.1", server.client_port), timeout=30)
        with context.wrap_socket(plain, session=session) as secure:
            secure.sendall(b"GET /version HTTP/1.1\r\nHost: a\r\n\r\n")
            if not secure.recv(100):
                raise ConnectionError
            return secure.session, secure.session_reused

    with forms.server(OURS) as ours, forms.server(REAL) as real:
        servers, seconds, visits = (ours.start(), real.start()), 5, []
        between = forms.between(forms.plain_root, CA, days=(-1, seconds / 86_400))
        expired = time.time() + seconds + 1.1
        chain = [forms.leaf(between), between]
        for newest in (TLS_1_2, TLS_1_3):
            context = forms.context(ssl.PROTOCOL_TLS_CLIENT, Form("brief", chain, None, newest))
            for server in servers:
                session, _ = visit(server, context)
                for _ in range(2):
                    session, is_resumed = visit(server, context, session)
                    assert is_resumed
                visits.append((server, context, session))
        time.sleep(max(0, expired - time.time()))
        for each in visits:
            with pytest.raises((ssl.SSLError, ConnectionError)):
                visit(*each)


def trusts(etcdctl, context, *flags, environment=None):
    """Whether etcdctl completes the handshake with a server of that context."""
    context.set_alpn_protocols(["h2"])
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(30)
        command = [etcdctl, "--endpoints", f"https://localhost:{listener.getsockname()[1]}", *flags, "get", "a"]
        with subprocess.Popen(command, stderr=subprocess.DEVNULL, env=environment or {}) as client:
            try:
                with listener.accept()[0] as plain, context.wrap_socket(plain, server_side=True) as secure:
                    return secure.recv(3) == b"PRI"
            except (ssl.SSLError, ConnectionError):
                return False
            finally:
                client.kill()


def test_etcdctl_accepts_and_refuses_the_servers_that_etcds_does(forms):
    forms.add("the subject of its authority", None, LOCAL, name=subject("plain"))
    forms.add("any purpose, RSA of 1024 bits", None, LOCAL, purposes(ANY_PURPOSE), kind="rsa:1024")
    forms.add("only for data", None, LOCAL, key_usage("dataEncipherment"), kind="rsa:1024", newest=TLS_1_2)
    forms.add("for clients only", "refused", LOCAL, purposes(CLIENT))
    forms.add("under an intermediate for clients", "refused", LOCAL, between=[[CA, purposes(CLIENT)]])
    forms.add("only the common name", "refused", name=subject("localhost"))
    forms.add("another name", "refused", names("DNS:other", "IP:127.0.0.1"))
    forms.add("SHA-1", "refused", LOCAL, digest="sha1", newest=TLS_1_2)
    flags = ["--cacert", forms.write("trusted.crt", *forms.trusted)]
    for etcdctl in (ETCDCTL, OUR_ETCDCTL):
        found = {form.name: trusts(etcdctl, forms.context(ssl.PROTOCOL_TLS_SERVER, form), *flags) for form in forms.all}
        assert found == {form.name: form.refusal is None for form in forms.all}, etcdctl


@pytest.mark.parametrize("etcdctl", [ETCDCTL, OUR_ETCDCTL], ids=["etcd", "ours"])
def test_the_authorities_of_the_system_are_found_where_go_looks(forms, etcdctl):
    forms.add("plain", None, LOCAL)
    context = forms.context(ssl.PROTOCOL_TLS_SERVER, forms.all[0])
    (forms.folder / "roots").mkdir()
    bundle = forms.write("roots/any name", forms.plain_root)
    assert trusts(etcdctl, context, environment={"SSL_CERT_FILE": bundle, "SSL_CERT_DIR": "/nowhere"})
    assert trusts(etcdctl, context, environment={"SSL_CERT_DIR": f"/nowhere:{bundle.parent}"})
    assert not trusts(etcdctl, context)


def key_forms(forms):
    """For each form the text of the file of certificates, that of the key, and the reason of a refusal."""
    def certificate(kind):
        return forms.leaf(forms.plain_root, LOCAL, kind=kind).pem

    def converted(kind, *command):
        return openssl(*command, "-in", forms.key(kind).path).decode()

    def content(text):
        return base64.b64decode("".join(text.splitlines()[1:-1]))

    rsa, elliptic, edwards = map(certificate, ("rsa:1024", "ec:P-256", "ed25519"))
    key, pkcs1 = converted("ec:P-256", "pkey"), converted("rsa:1024", "rsa", "-traditional")
    seed = content(converted("ed25519", "pkey"))
    with_public = sequence(integer(1), seed[5:], element(0x81, b"\0", forms.key("ed25519").public[-32:]))
    curve = pem("EC PARAMETERS", identifier("1.2.840.10045.3.1.7"))
    return {
        "Talos": (edwards, pem("ED25519 PRIVATE KEY", seed), None),
        "Ed25519 with its public key": (edwards, pem("PRIVATE KEY", with_public), None),
        "PKCS #1 as PRIVATE KEY": (rsa, pem("PRIVATE KEY", content(pkcs1)), None),
        "PKCS #8 as RSA PRIVATE KEY, in one line": (elliptic, pem("RSA PRIVATE KEY", content(key), 999), None),
        "one file for both, with text and CRLF": (
            both := f"Bag: a\n{curve}{converted('ec:P-256', 'ec')}{elliptic}".replace("\n", "\r\n"), both, None),
        "switched": (key, elliptic, "PEM inputs may have been switched"),
        "a certificate as key": (elliptic, elliptic, "found a certificate rather than a key"),
        "a public key": (elliptic, converted("ec:P-256", "pkey", "-pubout"), "following types: [PUBLIC KEY]"),
        "a key that is cut off": (elliptic, key[:100], "failed to find any PEM data in key input"),
        "a damaged key": (elliptic, pem("PRIVATE KEY", content(key)[:50]), "failed to parse private key"),
        "a key of another type": (elliptic, pkcs1, "private key type does not match public key type"),
        "another key first": (elliptic, forms.plain_root.key.path.read_text() + key, "does not match public key"),
        "a damaged certificate": (pem("CERTIFICATE", content(elliptic)[:99]), key, "x509: malformed certificate"),
    }


@pytest.mark.parametrize("binary", [REAL, OURS], ids=["etcd", "ours"])
def test_keys_are_read_by_their_content_and_refused_with_the_true_reason(forms, binary):
    trusted, own = forms.write("trusted.crt", forms.plain_root), (forms.folder / "own.crt", forms.folder / "own.key")
    for name, (certificate, key, refusal) in key_forms(forms).items():
        own[0].write_text(certificate)
        own[1].write_text(key)
        with SecureServer((trusted, None), own, *QUICK, binary=binary) as server:
            server.start(wait=False)
            if refusal:
                assert server.process.wait(30) != 0 and refusal in server.log_text(), name
                continue
            server.logged("ready to serve client requests")
            assert agreed(server, "ECDHE"), name
            if binary == OURS and name.startswith("PKCS #1"):
                assert "only 1024 bits" in server.logged("a certificate has a short key")[0]


def test_rsa_under_1024_bits_is_refused(forms):
    forms.add("leaf", "512 bits", kind="rsa:512", newest=TLS_1_2)
    forms.add("root", "512 bits", root=forms.root("tiny", CA, kind="rsa:512"))
    with forms.server(OURS) as server:
        server.start()
        for form in forms.all:
            port, is_served = ask(server, forms.context(ssl.PROTOCOL_TLS_CLIENT, form))
            assert not is_served and form.refusal in server.logged(f'127.0.0.1:{port}"')[-1]


def test_an_elliptic_key_that_is_not_meant_for_signing_works_in_tls_1_2(forms):
    leaf = forms.leaf(forms.plain_root, LOCAL, key_usage("keyEncipherment", "dataEncipherment"))
    trusted, own = forms.write("trusted.crt", forms.plain_root), (forms.write("own.crt", leaf), leaf.key.path)
    for binary in (REAL, OURS):
        with SecureServer((trusted, None), own, *QUICK, "--tls-max-version=TLS1.2", binary=binary) as server:
            server.start(wait=False)
            server.logged("ready to serve client requests")
            for etcdctl in (ETCDCTL, OUR_ETCDCTL):
                command = [etcdctl, "--endpoints", f"https://{server.endpoint}", "--cacert", trusted, "get", "a"]
                subprocess.run([*command, "--dial-timeout=20s", "--command-timeout=20s"], check=True)


def agreed(server, suites, protocols=("http/1.1",)):
    """The suite and protocol of TLS 1.2 that a server selects, or None."""
    context = ssl.create_default_context(cafile=server.credentials[1])
    context.maximum_version = TLS_1_2
    context.set_ciphers(suites + ":@SECLEVEL=0")
    context.set_alpn_protocols(protocols)
    plain = socket.create_connection(("127.0.0.1", server.client_port), 30)
    with contextlib.suppress(ssl.SSLError), context.wrap_socket(plain, server_hostname="localhost") as secure:
        return secure.cipher()[0], secure.selected_alpn_protocol()
    return None


def test_the_suites_of_tls_1_2_are_those_of_go_in_its_order(forms):
    leaf = forms.leaf(forms.plain_root, LOCAL, kind="rsa:2048")
    files = (forms.write("trusted.crt", forms.plain_root), None), (forms.write("own.crt", leaf), leaf.key.path)
    cbc, small, large = "ECDHE-RSA-AES128-SHA", "ECDHE-RSA-AES128-GCM-SHA256", "ECDHE-RSA-AES256-GCM-SHA384"
    chacha = "ECDHE-RSA-CHACHA20-POLY1305"
    choices = {
        f"{large}:{cbc}:{small}": small, f"{cbc}:{large}": large, f"{chacha}:{small}": chacha, cbc: cbc,
        "AES128-SHA:AES256-GCM-SHA384": None, "ECDHE-RSA-AES128-SHA256": None,
    }
    # Debian's build of etcd asks Go for the defaults of an older release.
    todays_go = {"GODEBUG": "tlsrsakex=0"}
    for binary in (REAL, OURS):
        with SecureServer(*files, *QUICK, binary=binary) as server:
            server.environment = todays_go
            server.start()
            assert {offer: (agreed(server, offer) or [None])[0] for offer in choices} == choices, binary
            if binary == OURS:
                assert agreed(server, f"{cbc}:{small}", ["h2"]) == (small, "h2")
                assert agreed(server, cbc, ["h2", "http/1.1"]) == (cbc, "http/1.1")
                assert agreed(server, cbc, ["h2"]) is None
        chosen = "TLS_RSA_WITH_AES_128_CBC_SHA,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"
        with SecureServer(*files, *QUICK, f"--cipher-suites={chosen}", binary=binary) as server:
            server.start()
            assert agreed(server, "AES128-SHA")[0] == "AES128-SHA"
            assert agreed(server, f"AES128-SHA:{small}")[0] == small


def test_openssl_cnf_is_not_read(forms):
    configuration = forms.folder / "openssl.cnf"
    configuration.write_text(
        "openssl_conf = start\n[start]\nalg_section = algorithms\n[algorithms]\ndefault_properties = fips=yes\n")
    environment = {"OPENSSL_CONF": str(configuration)}

    def run(program, *arguments):
        done = subprocess.run([pathlib.Path(OURS).with_name(program), *arguments], env=os.environ | environment,
                              capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode == 0, done.stderr

    with Server(OURS, environment=environment) as server:
        server.start()
    with forms.server(OURS) as server:
        server.environment = environment
        server.start()
        backup = forms.folder / "backup.db"
        run("etcdctl", "--endpoints", f"https://{server.endpoint}", *server.credentials, "snapshot", "save", backup)
        run("etcdutl", "snapshot", "restore", backup, "--data-dir", forms.folder / "restored")
