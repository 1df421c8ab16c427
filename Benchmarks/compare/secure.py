"""What TLS costs: one member with it, beside itself without and beside etcd with it; and what it costs others when
many clients connect at once."""

import contextlib
import pathlib
import subprocess
import tempfile
import threading

from framework.certificates import LOCAL, SecureServer, make
from keyspace import GET, PUT, SERIALIZABLE
from loads import HEADERS, benchmark, benchmark_text, h2load, h2load_arguments, h2load_text
from rows import at_least, at_most
from run import FLAGS, ON_LOAD_CORE, Server, start

LOADS = [("Put", PUT), ("linearizable Range of one key", GET), ("serializable Range of one key", SERIALIZABLE)]


@contextlib.contextmanager
def secure_members(options, **certificate):
    """One of each kind with TLS, and ours without it."""
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        authority = make(folder, "authority")
        own = make(folder, "server", authority, LOCAL, **certificate)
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


# What those do who are connected, and how many connect anew at a time.
STEADY = ["put", "--conns", 100, "--clients", 100, "--rate", 2000, "--val-size", 256, "--insecure-skip-tls-verify"]
COMERS = 1000


def reconnects(options, sheet):
    """With RSA keys, whose signature is what costs a server most."""
    with secure_members(options, kind=("rsa", "rsa_keygen_bits:2048")) as servers:
        del servers["plain"]
        flags = [*STEADY, "--duration", f"{options.seconds(5)}s"]

        def calm(server):
            return benchmark(server, *flags)

        def stormy(server):
            with comers(server):
                return calm(server)

        samples = options.samples(servers, stormy)
        samples["calm"] = options.samples({"ours": servers["ours"]}, calm)["ours"]
        comers_text = h2load_text(SERIALIZABLE, COMERS, 1, requests=COMERS).replace("http:", "https:")
        command = f"{benchmark_text(*flags)}; beside it, again and again: {comers_text}"
        title = f"2,000 puts/s of 100 clients while {COMERS:,} others connect"
        for percent in ("50", "99"):
            sheet.add(f"{title}: p{percent}", "us", samples, lambda r: r.microseconds(percent), command)
        sheet.add(f"{title}: p99 beside nobody connecting", "us", samples, lambda r: r.microseconds("99"), command,
                  at_most(3), beside="calm")


@contextlib.contextmanager
def comers(server):
    """A thousand clients that connect at once and ask once, then the next thousand, while `with` lasts.

    They get of the load's core what is left: what is measured is how long the server lets others wait.
    """
    over = threading.Event()

    def come():
        with tempfile.NamedTemporaryFile() as body:
            body.write(SERIALIZABLE.frame())
            body.flush()
            while not over.is_set():
                subprocess.run(
                    [*ON_LOAD_CORE, "chrt", "--idle", "0", *h2load_arguments(COMERS, 1, requests=COMERS), "-d",
                     body.name, *HEADERS, f"https://{server.endpoint}/{SERIALIZABLE.path}"],
                    capture_output=True, check=True)

    thread = threading.Thread(target=come)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()
