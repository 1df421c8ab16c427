"""How much memory a server holds, and whether it has done the work that may take more."""

import contextlib
import json
import pathlib
import re
import threading
import time
from collections.abc import Iterator

from framework.clients.transports import HTTP1
from framework.members.servers import Server


def held_bytes(server):
    return int(json.loads(next(HTTP1(server).units("/v3/usage/clients", b"{}"))).get("inflight_bytes", 0))


def is_idle(server):
    """Processor time would not tell, because on a busy machine a thread with work may get none."""
    def runnable_threads():
        total = 0
        for thread in pathlib.Path(f"/proc/{server.process.pid}/task").iterdir():
            with contextlib.suppress(OSError):
                total += (thread / "stat").read_text().rsplit(")", 1)[1].split()[0] == "R"
        return total

    for _ in range(5):
        time.sleep(0.013)
        if runnable_threads():
            return False
    return True


def peak_memory(server):
    status = pathlib.Path(f"/proc/{server.process.pid}/status").read_text()
    return int(re.search(r"VmHWM:\s+(\d+) kB", status)[1]) * 1024


@contextlib.contextmanager
def anonymous_peaks(*servers: Server) -> Iterator[dict[str, int]]:
    """The most MiB that each server has had beside the page cache, by name. The kernel keeps no such peak."""
    peaks, ended = {each.name: 0 for each in servers}, threading.Event()

    def sample() -> None:
        while not ended.wait(0.01):
            for each in servers:
                # It may be down.
                with contextlib.suppress(OSError, KeyError):
                    peaks[each.name] = max(peaks[each.name], each.memory()[0] >> 20)

    sampler = threading.Thread(target=sample)
    sampler.start()
    try:
        yield peaks
    finally:
        ended.set()
        sampler.join()
        print("peaks in MiB:", peaks)
