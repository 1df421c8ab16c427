"""What users reach the server through beside gRPC: JSON over HTTP/1.1, and etcdctl."""

import base64
import json
import subprocess
import time

from keyspace import PUT
from loads import Call, Sample, children_seconds, h2load, h2load_text, measure
from rows import at_most
from run import ETCDCTL, ON_LOAD_CORE, single_members

CLIENTS = 100
RUNS = 20


class JSONCall(Call):
    """A request to the gateway. `request` is a dictionary."""

    headers = ["-H", "content-type: application/json"]

    def frame(self):
        return json.dumps(self.request).encode()


def text_of(data):
    return base64.b64encode(data).decode()


def gateway(options, sheet):
    """Puts over JSON beside etcd's gateway, and beside our own gRPC with as many connections."""
    fields = {"key": text_of(PUT.request.key), "value": text_of(PUT.request.value)}
    put = JSONCall("v3/kv/put", fields, "{key, value of 256 bytes}")
    amount = {"seconds": options.seconds(2)}
    with single_members(options) as servers:
        samples = options.samples(
            servers, lambda server: h2load(server, put, CLIENTS, 1, more=["--h1"], **amount))
        samples["gRPC"] = options.samples(
            {"ours": servers["ours"]}, lambda server: h2load(server, PUT, CLIENTS, 1, **amount))["ours"]
        title, command = f"Put over JSON, {CLIENTS} x 1", h2load_text(put, CLIENTS, 1, more=["--h1"], **amount)
        measure(sheet, samples, title, command)
        sheet.add(f"{title}: server CPU beside gRPC", "us/request", samples, "cpu", command, at_most(3), beside="gRPC")


def etcdctl(options, sheet):
    """Each kind's own program on its own server, from the start of the process to its end."""
    with single_members(options) as servers:
        for arguments in (["version"], ["put", "bench", "x"], ["get", "bench"]):
            samples = options.samples(
                {name: [program, "--endpoints", servers[name].endpoint, *arguments]
                 for name, program in ETCDCTL.items()}, run_often)
            title, command = f"etcdctl {' '.join(arguments)}", f"{RUNS} times, one after the other"
            sheet.add(title, "ms", samples, "p50", command, at_most(1))
            sheet.add(f"{title}: its own CPU", "ms", samples, "own", command)


def run_often(command):
    """The median time of a run and the processor time of one, in milliseconds."""
    times, own = [], children_seconds()
    for _ in range(RUNS):
        began = time.monotonic()
        subprocess.run([*ON_LOAD_CORE, *command], check=True, capture_output=True, env={"ETCDCTL_API": "3"})
        times.append(1000 * (time.monotonic() - began))
    times.sort()
    own = 1000 * (children_seconds() - own) / RUNS
    return Sample(rate=RUNS, cpu=0, p50=times[RUNS // 2], p99=times[-1], own=own)
