"""What TLS costs: one member with it, beside itself without and beside etcd with it."""

import contextlib
import pathlib
import tempfile
from typing import Any

from framework.security.certificates import LOCAL, SecureServer, make
from framework.members.servers import free_ports, minor_of
from keyspace import GET, PUT, SERIALIZABLE
from loads import h2load, h2load_text
from rows import at_least, at_most
from run import Server, start, warm_flags

LOADS = [("Put", PUT), ("linearizable Range of one key", GET), ("serializable Range of one key", SERIALIZABLE)]


def with_own_http_port(server: Any) -> Any:
    """etcd advises this: where gRPC and HTTP share a port with TLS, its calls cost two to three times as much."""
    if minor_of(server.binary) >= 5:
        server.http_endpoint = f"127.0.0.1:{free_ports(1)[0]}"
        server.flags.append(f"--listen-client-http-urls=https://{server.http_endpoint}")
    return server


@contextlib.contextmanager
def secure_members(options):
    """One of each kind with TLS, and ours without it."""
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        authority = make(folder, "authority")
        own = make(folder, "server", authority, LOCAL)
        servers = {name: with_own_http_port(SecureServer(authority, own, *warm_flags(binary), binary=binary))
                   for name, binary in options.binaries().items()}
        servers["plain"] = Server(options.ours, *warm_flags(options.ours))
        for server in servers.values():
            stack.callback(server.remove)
            start(server)
            assert server.etcdctl("put", "bench", "x")[0] == 0
        yield servers


def price(options, sheet):
    with secure_members(options) as servers:
        for title, call in LOADS:
            amount = (100, 10, options.seconds(2))
            samples = options.samples(servers, lambda server: h2load(server, call, *amount))
            title = f"{title} over TLS 1.3, 100 x 10"
            command = h2load_text(call, *amount).replace("http:", "https:")
            sheet.add(title, "requests/s", samples, "rate", command, at_least(5))
            sheet.add(f"{title}: server CPU", "us/request", samples, "cpu", command, at_most(0.2))
            sheet.add(f"{title}: server CPU beside plain HTTP", "us/request", samples, "cpu", command, at_most(1.5),
                      beside="plain")
