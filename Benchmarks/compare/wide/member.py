"""The stories of a member itself: its start, its stop, its rest, and the changes of its cluster."""

import os
import signal
import time

from framework.members.servers import free_ports, minor_of
from run import PeakMemory
from wide.keys import store
from wide.site import Cost, Site, nothing


def stop(site: Site, what: str) -> None:
    process, used, began = site.server.process, site.settle(), time.monotonic()
    process.send_signal(signal.SIGTERM)
    _, process.returncode, usage = os.wait4(process.pid, 0)
    site.costs[what] = Cost("a stop", cpu=usage.ru_utime + usage.ru_stime - used, wall=time.monotonic() - began)


def start(site: Site, what: str, floor: str = "") -> None:
    began = time.monotonic()
    site.server.start(wait=False)
    with PeakMemory(site) as peak:
        site.server.wait_until_healthy()
    wall = time.monotonic() - began
    site.costs[what] = Cost(floor, cpu=site.settle(), wall=wall, memory=peak.peak)
    site.direct.reconnect()


def life(site: Site) -> None:
    site.direct.close()
    stop(site, "a stop without data")
    start(site, "a start without data", floor="a start")
    store(site)
    site.direct.close()
    stop(site, "a stop")
    start(site, "a start")
    with site.step("idling", is_watched=False):
        time.sleep(2)
    keys = [site.inputs.text(1_000) for _ in range(100)]
    steps = [{"request_put": {"key": key}} for key in keys]
    site.direct.flood("Txn", [{"success": steps}] * site.inputs.count(50))
    time.sleep(1)
    site.server.kill()
    start(site, "a start after a crash, with a long history of long keys")


def membership(site: Site) -> None:
    """Nobody listens at the learner's address, which is a reserved port."""
    lower = f"3.{minor_of(site.server.binary) - 1}"
    site.calls("Downgrade", "Downgrade", [{"action": "VALIDATE", "version": lower}] * 20, answer=nothing)
    with site.step("MemberAdd, MemberUpdate and MemberRemove", is_watched=False):
        for _ in site.inputs.repetitions(5):
            spare = f"http://127.0.0.1:{free_ports(1)[0]}"
            added = site.caller.ask("MemberAdd", peerURLs=[spare], isLearner=True).member.ID
            site.caller.ask("MemberUpdate", ID=added, peerURLs=[spare])
            site.caller.ask("MemberRemove", ID=added)
