"""Puts the members of a `NamespaceCluster` into zones of their own. It needs root and gcc."""

import contextlib
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

from framework.members.clusters import MEMBERS, ip
from framework.members.servers import TEST_PROGRAMS

DEVICE, TABLE = "far", "7"
# Packets come back from the link with the addresses of the bridge.
SETTINGS = {"ip_forward": 1, "conf/all/rp_filter": 0, "conf/default/rp_filter": 0}


@contextlib.contextmanager
def long_link(round_trip: float) -> Iterator[None]:
    """While `with` lasts, the members of a cluster that `is_routed` are so many seconds apart, there and back.

    Clients and proxies are in the hub, and stay next to each member.
    """
    for name, value in SETTINGS.items():
        pathlib.Path("/proc/sys/net/ipv4", name).write_text(str(value))
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        program = pathlib.Path(folder, "long-link")
        subprocess.run(["gcc", "-O2", "-o", program, TEST_PROGRAMS / "long-link.c"], check=True)
        ip("tuntap", "add", DEVICE, "mode", "tun")
        stack.callback(ip, "link", "del", DEVICE)
        ip("link", "set", DEVICE, "txqueuelen", "20000", "up")
        ip("route", "add", "default", "dev", DEVICE, "table", TABLE)
        ip("rule", "add", "iif", "br0", "to", MEMBERS, "table", TABLE)
        stack.callback(ip, "rule", "del", "table", TABLE)
        command = ["nice", "-n", "-15", program, DEVICE, str(round(round_trip / 2 * 1e6))]
        stack.callback(stack.enter_context(subprocess.Popen(command)).terminate)
        yield
