"""Runs the clients of a story, and the proxies in front of which they stand."""

import contextlib
import pathlib
import subprocess
import typing
from collections.abc import Iterator

from framework.clients.steady import Record, records_in
from framework.members.balancers import haproxy, nginx
from framework.members.clusters import Cluster, Member
from framework.members.proxies import Proxy
from framework.members.servers import REAL, eventually
from framework.security.certificates import flags, make
from twins.clusters import LOGIN
from twins.story import Client


@contextlib.contextmanager
def way_of(client: Client, cluster: Cluster, folder: pathlib.Path) -> Iterator[list[str]]:
    """Starts the front of a client, and gives the flags by which the client reaches the cluster.

    haproxy passes TLS through. The other two take plain connections, and show a certificate of their own.
    """
    members = [cluster.members[number - 1] for number in client.members]
    urls, credentials = ",".join(each.client_url for each in members), members[0].credentials
    # etcd's grpc-proxy refuses a certificate that has a common name.
    pair = credentials and make(folder, "front", cluster.authority, subject="/O=front")
    match client.front:
        case "direct":
            yield [f"--endpoints={urls}", *credentials]
        case "haproxy":
            with haproxy(folder, [each.endpoint for each in members]) as address:
                yield [f"--endpoints={members[0].scheme}://{address}", *credentials]
        case "nginx":
            with grpc_pass(folder, members, pair) as address:
                yield [f"--endpoints={address}"]
        case "grpc-proxy":
            with Proxy(urls, *(flags(cluster.authority, pair) if pair else ()), binary=cluster.binary) as proxy:
                yield [f"--endpoints={proxy.address}"]
                (folder / "proxy.log").write_text(log := "".join(proxy.log.copy()))
                assert cluster.binary == REAL or proxy.process.poll() is None, f"the proxy has ended:\n{log[-600:]}"


def grpc_pass(folder: pathlib.Path, members: list[Member], pair: tuple) -> contextlib.AbstractContextManager[str]:
    location = "grpc_pass grpc://members;"
    if pair:
        location = f"grpc_pass grpcs://members; grpc_ssl_certificate {pair[0]}; grpc_ssl_certificate_key {pair[1]};"
    servers = "".join(f"server {each.endpoint};" for each in members)
    return nginx(folder, location, listen="http2", http=f"upstream members {{ {servers} }}")


class RunningClient:
    """`with` waits until its streams are open."""

    def __init__(self, program: pathlib.Path, client: Client, way: list[str], folder: pathlib.Path) -> None:
        # nginx gives each stream to the next member. With a watch for each, chance does not decide which is hit.
        watches = len(client.members) if client.front == "nginx" else 1
        self.command = [
            program, *way, f"--name={folder.name}", f"--deadline={client.deadline or 0}s", f"--ttl={client.ttl}",
            f"--attempts={client.attempts}", f"--require-leader={client.requires_leader}", f"--watches={watches}",
            f"--megabytes={client.megabytes}", *[LOGIN] * client.has_password, *client.habits]
        self.output, self.log = folder / "records", folder / "client.log"

    def __enter__(self) -> typing.Self:
        with self.output.open("w") as output, self.log.open("w") as log:
            self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=output, stderr=log, bufsize=0)
        eventually(lambda: '"ready"' in self.output.read_text() or self.process.poll() is not None)
        assert self.process.poll() is None, self.log.read_text()
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def begin(self) -> None:
        self.process.stdin.write(b"\n")

    def stop(self) -> None:
        self.process.stdin.close()

    def records(self) -> list[Record]:
        """Waits for the last calls of a client that was stopped."""
        assert self.process.wait(30) == 0, self.log.read_text()
        with self.output.open("rb") as lines:
            return list(records_in(lines))
