"""The recipes of the client library beside Go's, while leaders die, clients are cut off and history is compacted."""

import contextlib
import os
import random
import socket
import threading

import pytest

from framework.clients.go_clients import build
from framework.clients.programs import programs
from framework.clients.rpc import revision
from framework.faults.relays import Relay, run
from framework.members.clusters import Cluster
from framework.members.servers import OURS, REAL, eventually, free_ports

__all__ = ["programs"]

ROUNDS = int(os.environ.get("RECIPE_ROUNDS", "1"))
SEED = int(os.environ.get("RECIPE_SEED", "1"))


class Link(Relay):
    """Leads a client to a member. While it is cut it is silent, and what was under way is lost with its connection."""

    def __init__(self, member, is_up):
        self.port, self.is_up = free_ports(1)[0], is_up
        super().__init__(self.port, member.client_port)

    def carry(self, source, sink):
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while (data := source.recv(1 << 16)) and self.is_up.is_set():
                sink.sendall(data)
        self.is_up.wait()
        for each in (source, sink):
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)


class Contender:
    def __init__(self, name, members, programs):
        self.name, self.programs, self.is_up = name, programs, threading.Event()
        self.is_up.set()
        self.endpoints = ",".join(f"127.0.0.1:{Link(each, self.is_up).port}" for each in members)
        self.start()

    def start(self):
        self.process = self.programs.start("swift-client", self.endpoints, "contend", self.name)

    def kill(self):
        self.process.kill()
        self.process.wait()
        with self.programs.output.open("a") as output:
            output.write(f"killed {self.name}\n")


class Contest:
    def __init__(self, cluster, programs):
        self.cluster, self.programs, self.random = cluster, programs, random.Random(SEED)
        self.contenders = {name: Contender(name, self.random.sample(cluster.members, 3), programs) for name in "abc"}
        self.items = []

    def printed(self, *beginning):
        lines = map(str.split, self.programs.lines())
        return [words[len(beginning):] for words in lines if tuple(words[:len(beginning)]) == beginning]

    def holders(self):
        """Who holds what now. Fails if two have ever held the same lock, leadership or item."""
        held = {}
        for event, name, *rest in self.printed():
            assert event != "failed:", (name, rest)
            if event == "begin":
                assert rest[0] not in held, f"{name} got {rest[0]} while {held[rest[0]]} had it"
                held[rest[0]] = name
            elif event == "end":
                del held[rest[0]]
            elif event == "killed":
                held = {thing: holder for thing, holder in held.items() if holder != name}
        return held

    def stored(self, prefix):
        lines = run(self.cluster.leader(), "get", prefix, "--prefix").splitlines()
        return dict(zip(lines[::2], lines[1::2], strict=True))

    def occupy(self, thing):
        """Gives each contender an item, lets them keep what they have, and returns the one with `thing`."""
        self.programs.hold.touch()
        self.items += [f"item{len(self.items) + number}" for number in range(5)]
        assert self.programs.start("swift-client", self.cluster.endpoints, "add", *self.items[-5:]).wait(60) == 0
        eventually(lambda: set(self.items[-5:-2]) <= set(self.holders()))
        return eventually(lambda: self.contenders.get(self.holders().get(thing)))

    def change_and_compact(self):
        leader = self.cluster.leader()
        for _ in range(6):
            key = f"config/{self.random.randrange(4)}"
            run(leader, *self.random.choice([("del", key), ("put", key, str(self.random.random()))]))
        run(leader, "put", "config/items", str(len(self.items)))
        run(leader, "compact", str(revision(leader)))

    def cut_off(self, thing):
        victim = self.occupy(thing)
        victim.is_up.clear()
        eventually(lambda: self.holders().get(thing) not in (None, victim.name))
        eventually(lambda: f"service/{victim.name}" not in self.stored("service/"))
        self.change_and_compact()
        victim.is_up.set()

    def kill_holder(self, thing):
        victim = self.occupy(thing)
        victim.kill()
        victim.start()

    def kill_leader(self, thing):
        self.occupy(thing)
        leader = self.cluster.leader()
        self.programs.hold.unlink()
        leader.kill()
        self.change_and_compact()
        leader.start()

    def settle(self):
        """Waits until every item is done, everybody has had another turn, and all see what the store has."""
        self.programs.hold.unlink(missing_ok=True)
        names, before = [*self.contenders, "go"], len(self.programs.lines())
        turns = {f"begin {name} {thing}" for name in names for thing in ("lock", "election")}
        eventually(lambda: self.holders() and turns <= set(self.programs.lines()[before:]), 60)
        eventually(lambda: not self.stored("jobs/"))
        assert set(self.stored("done/")) == {f"done/{item}" for item in self.items}
        state = [f"{key}={value}" for key, value in self.stored("config/").items()]
        eventually(lambda: all(self.printed("view", name)[-1:] == [state] for name in self.contenders))
        eventually(lambda: all(self.printed("addresses", name)[-1:] == [names] for name in names))


@pytest.mark.timed
@pytest.mark.slow(keep=1)
@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_nothing_is_held_twice_no_item_is_lost_and_views_follow_the_store(binary, programs, tmp_path):
    go = build("GoContender", tmp_path)
    with Cluster(binary=binary) as cluster:
        programs.start(go, cluster.endpoints)
        contest = Contest(cluster, programs)
        contest.settle()
        for _ in range(ROUNDS):
            for fault in contest.random.sample([contest.cut_off, contest.kill_holder, contest.kill_leader], 3):
                fault(contest.random.choice(["lock", "election"]))
                contest.settle()
        counted = [number for _, number in contest.printed("counted")]
        assert len(set(counted)) == len(counted) > 0
        assert len(counted) <= int(contest.stored("count")["count"]) <= len(contest.printed("counting"))
