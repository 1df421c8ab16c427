"""What TLS costs: one member with it, beside itself without and beside etcd with it."""

import contextlib
import pathlib
import tempfile

from framework.security.certificates import LOCAL, SecureServer, make
from keyspace import GET, PUT, SERIALIZABLE
from loads import h2load, h2load_text
from rows import at_least, at_most
from run import FLAGS, Server, start

LOADS = [("Put", PUT), ("linearizable Range of one key", GET), ("serializable Range of one key", SERIALIZABLE)]


@contextlib.contextmanager
def secure_members(options):
    """One of each kind with TLS, and ours without it."""
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        authority = make(folder, "authority")
        own = make(folder, "server", authority, LOCAL)
        servers = {
            "ours": SecureServer(authority, own, *FLAGS, binary=options.ours),
            "plain": Server(options.ours, *FLAGS),
            "etcd": SecureServer(authority, own, *FLAGS, binary=options.etcd),
        }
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
