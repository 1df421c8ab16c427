"""Plays a story on one cluster. playing.py runs this as a program, in namespaces of its own.

    side.py BINARY CLIENT FOLDER

It reads the file "story" of the folder, and prints "ready" when its cluster runs. It begins with the next line of its
input, and writes the file "outcome".
"""

import contextlib
import datetime
import hashlib
import json
import pathlib
import pickle
import signal
import subprocess
import sys
import time

from framework.members.clusters import Cluster, Member, ip
from framework.members.endings import take_faults
from framework.members.servers import REAL
from twins.clients import RunningClient, way_of
from twins.clusters import LOGIN, cluster_of, enable_users
from twins.incidents import Incidents, sleep_until
from twins.outcome import LastRead, Outcome
from twins.story import Story

# A side gives up if it takes so long to get ready, or so much longer than its story.
SPARE_SECONDS = 180
# When the clients have ended, the members have so long to serve again.
RECOVERY_SECONDS = 45


def play(story: Story, binary: str, program: pathlib.Path, folder: pathlib.Path) -> Outcome:
    with cluster_of(story, binary, folder) as cluster, contextlib.ExitStack() as stack:
        incidents, clients = Incidents(story, cluster), []
        for number, client in enumerate(story.clients, 1):
            own = folder / f"client-{number}"
            own.mkdir()
            clients.append(RunningClient(program, client, stack.enter_context(way_of(client, cluster, own)), own))
        # The health of etcd's grpc-proxy fails once there are users, so they come after the fronts.
        if story.setup.has_users:
            enable_users(cluster.members[0])
        print("ready", flush=True)
        signal.alarm(0)
        input()
        signal.alarm(int(story.seconds) + SPARE_SECONDS)
        for each in clients:
            stack.enter_context(each)
        for each in clients:
            each.begin()
        began = time.time()
        with incidents.happening(began):
            sleep_until(began + story.seconds)
            for each in clients:
                each.stop()
            records = [each.records() for each in clients]
        members, latest = dict(enumerate(cluster.members, 1)), time.time() + RECOVERY_SECONDS
        received = {number: received_bytes(each) for number, each in members.items()}
        reads = {number: last_read(story, each, latest) for number, each in members.items()
                 if binary != REAL and each.is_running}
        for each in cluster.members:
            incidents.note_death(each)
        compacted = compactions(cluster)
    # All processes have ended by now, so the log of each is searched for a broken invariant.
    numbers = {each.name: number for number, each in members.items()}
    deaths = incidents.deaths | {numbers.get(each.split()[0], 0): each for each in reversed(take_faults())}
    return Outcome(began, began + story.seconds, records, deaths, received, reads, compacted)


def compactions(cluster: Cluster) -> list[tuple[float, int]]:
    lines = (line for each in cluster.members for line in each.log_text().splitlines())
    entries = (json.loads(each) for each in lines if '"compact tree index"' in each)
    return [(datetime.datetime.fromisoformat(each["ts"]).timestamp(), each["revision"]) for each in entries]


def last_read(story: Story, member: Member, latest: float) -> LastRead:
    """A value that nothing could repair is first written anew, as doctor advises."""
    login = [LOGIN] * story.setup.has_users
    while True:
        for number in story.lasting_damage:
            member.etcdctl(*login, "put", f"old/{number}", "anew")
        status, output, error = member.etcdctl(
            *login, "get", "", "--prefix", "--write-out=json", "--command-timeout=15s")
        if status == 0:
            response = json.loads(output)
            digest = hashlib.sha256(json.dumps(response.get("kvs")).encode()).hexdigest()
            return LastRead(response["header"]["revision"], digest)
        if time.time() > latest:
            return LastRead(error=error[-400:])
        time.sleep(0.5)


def received_bytes(member: Member) -> int:
    counter = "/sys/class/net/eth0/statistics/rx_bytes"
    return int(subprocess.check_output([*member.prefix, "cat", counter]))


def give_up(*_: object) -> None:
    """An exception lets the volumes be taken down in order, which a kill would not."""
    raise TimeoutError("the story has not come to its end")


def main(binary: str, program: str, name: str) -> None:
    folder = pathlib.Path(name)
    story = pickle.loads((folder / "story").read_bytes())
    signal.signal(signal.SIGALRM, give_up)
    signal.alarm(SPARE_SECONDS)
    # The names of the members' namespaces are then this side's alone.
    subprocess.run(["mount", "--mkdir", "--types=tmpfs", "none", "/run/netns"], check=True)
    ip("link", "set", "lo", "up")
    (folder / "outcome").write_bytes(pickle.dumps(play(story, binary, pathlib.Path(program), folder)))


if __name__ == "__main__":
    main(*sys.argv[1:])
