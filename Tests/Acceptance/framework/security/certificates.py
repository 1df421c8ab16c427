"""Certificates for tests, made by openssl, and members that use them."""

import pathlib
import subprocess

from framework.members.clusters import Cluster, Member, NamespaceCluster
from framework.clients.rpc import Client
from framework.members.servers import OURS, Server

LOCAL = "DNS:localhost,IP:127.0.0.1,IP:::1"


def make(directory, name, issuer=None, names=None, days=20, kind=("ec", "ec_paramgen_curve:prime256v1"), common=None,
         purpose=None, subject=None):
    """A certificate and its key, signed by `issuer` or by itself; paths of both. `subject`: in the place of a name."""
    certificate, key = directory / f"{name}.crt", directory / f"{name}.key"
    command = ["openssl", "req", "-x509", "-newkey", kind[0], "-pkeyopt", kind[1], "-nodes", "-days", str(days),
               "-subj", subject or f"/CN={common or name}", "-out", certificate, "-keyout", key]
    if issuer:
        command += ["-CA", issuer[0], "-CAkey", issuer[1], "-addext", "basicConstraints=critical,CA:FALSE"]
    if names:
        command += ["-addext", f"subjectAltName={names}"]
    if purpose:
        command += ["-addext", f"extendedKeyUsage={purpose}"]
    subprocess.run(command, check=True, capture_output=True)
    return certificate, key


def revoke(directory, authority, *certificates):
    """Writes the list of revoked certificates, as openssl's small authority does."""
    (directory / "index").write_text("")
    (directory / "number").write_text("01\n")
    (directory / "ca.conf").write_text(
        f"[ca]\ndefault_ca=x\n[x]\ndatabase={directory}/index\ncrlnumber={directory}/number\ndefault_md=sha256\n"
        "default_crl_days=9\n")
    common = ["openssl", "ca", "-config", directory / "ca.conf", "-cert", authority[0], "-keyfile", authority[1]]
    for certificate in certificates:
        subprocess.run([*common, "-revoke", certificate], check=True, capture_output=True)
    subprocess.run([*common, "-gencrl", "-out", directory / "new.crl"], check=True, capture_output=True)
    (directory / "new.crl").rename(directory / "revoked.crl")


class Secure:
    """What a `Server` needs to be reached over TLS: `credentials`, and curl in place of Python's client."""

    scheme = "https"
    # Set for a member with --listen-client-http-urls.
    http_endpoint = None

    def get(self, path, timeout=10):
        """Status, body and headers, over whatever protocol is agreed on."""
        url = f"https://{self.http_endpoint or self.endpoint}{path}"
        done = self.curl(url, "--max-time", str(timeout), "-w", "\n%{http_code}")
        if done.returncode:
            raise ConnectionError(done.stderr)
        body, _, status = done.stdout.rpartition("\n")
        return int(status), body, {}

    def curl(self, *arguments, credentials=None):
        """curl with the client's certificate, or other flags in its place."""
        shown = self.credentials if credentials is None else credentials
        return subprocess.run(["curl", "-sS", *shown, *arguments], capture_output=True, text=True, timeout=60)


def flags(authority, pair=None):
    """etcdctl's and curl's."""
    shown = ["--cert", str(pair[0]), "--key", str(pair[1])] if pair else []
    return ["--cacert", str(authority[0]), *shown]


def in_memory(authority, pair=None):
    """grpcio's: authorities, key and certificate."""
    certificate, key = pair or (None, None)
    return tuple(each and each.read_bytes() for each in (authority[0], key, certificate))


class SecureServer(Secure, Server):
    """A member whose client port speaks TLS alone; `pair` is what clients show, where they must."""

    def __init__(self, authority, own, *more, pair=None, binary=OURS):
        wanted = ["--client-cert-auth", "--trusted-ca-file", str(authority[0])] if pair else []
        super().__init__(binary, "--cert-file", str(own[0]), "--key-file", str(own[1]), *wanted, *more)
        self.credentials = flags(authority, pair)
        self.channel_credentials = in_memory(authority, pair)

    def command(self):
        plain, secure = (f"{scheme}://127.0.0.1:{self.client_port}" for scheme in ("http", "https"))
        return [word.replace(plain, secure) for word in super().command()]


class SecureMember(Secure, Member):
    """A member whose two ports want certificates; its own lie in a folder of its own."""

    def __init__(self, cluster, name, **place):
        super().__init__(cluster, name, **place)
        self.own = cluster.folder / f"{name}-certificates"
        self.own.mkdir()
        self.renew(cluster.authority)
        self.trust(cluster.authority)
        files = {"cert-file": "server.crt", "key-file": "server.key", "trusted-ca-file": "ca.crt"}
        for prefix in ("", "peer-"):
            self.flags.append(f"--{prefix}client-cert-auth")
            for flag, file in files.items():
                self.flags += [f"--{prefix}{flag}", str(self.own / file)]

    def renew(self, authority):
        """A new certificate and key under the old names."""
        certificate, key = make(self.own, "new", authority, f"{LOCAL},IP:{self.host}", common=self.name,
                                days=self.cluster.days)
        certificate.rename(self.own / "server.crt")
        key.rename(self.own / "server.key")

    def trust(self, *authorities):
        bundle(self.own / "ca.crt", *authorities)

    @property
    def credentials(self):
        return self.cluster.credentials

    @property
    def channel_credentials(self):
        return self.cluster.channel_credentials

    @property
    def client_url(self):
        return f"https://{self.endpoint}"

    @property
    def peer_url(self):
        return f"https://{self.host}:{self.peer_port}"

    def client(self):
        return Client(self.endpoint, credentials=self.cluster.channel_credentials)


def bundle(path, *authorities):
    """Writes the authorities' certificates into one file, whole or not at all."""
    draft = path.with_suffix(".tmp")
    draft.write_bytes(b"".join(each[0].read_bytes() for each in authorities))
    draft.rename(path)


class SecureCluster(Cluster):
    """Members with mutual TLS among them and to their clients."""

    member_class = SecureMember
    # For so long its certificates are valid.
    days = 20

    def __init__(self, directory, *more, **options):
        self.directory = pathlib.Path(directory)
        self.authority = make(self.directory, "authority", days=self.days)
        self.pair = make(self.directory, "client", self.authority, days=self.days)
        self.trusted = self.directory / "trusted.crt"
        bundle(self.trusted, self.authority)
        super().__init__(*more, **options)

    @property
    def credentials(self):
        return flags((self.trusted,), self.pair)

    @property
    def endpoints(self):
        return ",".join(each.client_url for each in self.members)

    @property
    def channel_credentials(self):
        return in_memory((self.trusted,), self.pair)


class SecureNamespaceCluster(SecureCluster, NamespaceCluster):
    """The same on machines of their own, as far as the network goes."""
