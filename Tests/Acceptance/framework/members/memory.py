"""How much memory a server holds."""

import json
import pathlib
import re

from framework.clients.transports import HTTP1


def held_bytes(server):
    return int(json.loads(next(HTTP1(server).units("/v3/usage/clients", b"{}"))).get("inflight_bytes", 0))


def peak_memory(server):
    status = pathlib.Path(f"/proc/{server.process.pid}/status").read_text()
    return int(re.search(r"VmHWM:\s+(\d+) kB", status)[1]) * 1024
