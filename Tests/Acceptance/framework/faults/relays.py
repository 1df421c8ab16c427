"""Clusters whose peer traffic passes a relay, which can harm a snapshot on its way."""

import contextlib
import json
import socket
import threading
import time

from framework.clients.rpc import message, outcome
from framework.members.clusters import Cluster, Member
from framework.members.servers import OURS, eventually, free_ports


class Relay:
    """Stands before the peer port of a member. `fault` says what happens to a snapshot: cut, hold, delay or damage."""

    def __init__(self, port, target):
        self.target, self.fault, self.faults = target, None, 0
        # The seconds behind each 64 KiB of any traffic.
        self.pause = 0
        self.listener = socket.create_server(("127.0.0.1", port))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.connect, args=[self.listener.accept()[0]], daemon=True).start()

    def connect(self, near):
        with contextlib.suppress(OSError), near, socket.create_connection(("127.0.0.1", self.target)) as far:
            threading.Thread(target=self.carry, args=[far, near], daemon=True).start()
            self.carry(near, far)

    def carry(self, source, sink):
        fault, passed = None, 0
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                if data.startswith(b"POST /raft/snapshot"):
                    fault, passed = self.fault, 0
                passed += len(data)
                if fault == "damage":
                    data = data.replace(b"\x0a\x04big1", b"\x0a\x7fbig1").replace(b"\x0a\x04big2", b"\x0f\x04big2")
                elif fault == "delay":
                    self.faults += 1
                    time.sleep(0.3 if self.fault else 0)
                elif fault and passed > 200_000:
                    self.faults += 1
                    while fault == "hold" and source.recv(1 << 16):
                        pass
                    break
                sink.sendall(data)
                time.sleep(self.pause * len(data) / (1 << 16))
        for each in (source, sink):
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)


class RelayedMember(Member):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.relay = Relay(self.peer_port, *free_ports(1))

    def command(self):
        command = super().command()
        command[command.index("--listen-peer-urls") + 1] = f"http://127.0.0.1:{self.relay.target}"
        return command

    def remove(self):
        self.relay.listener.shutdown(socket.SHUT_RDWR)
        self.relay.listener.close()
        super().remove()

    def files(self, pattern):
        return list(self.data.glob(f"d/member/snap/{pattern}"))


class RelayedCluster(Cluster):
    member_class = RelayedMember


def run(member, *arguments):
    code, out, err = member.etcdctl(*arguments)
    assert code == 0, err
    return out


def cluster_version(member):
    return json.loads(member.get("/version")[1])["etcdcluster"]


def join(cluster, name, binary, fault=None, learner=True):
    member = cluster.add(name, learner=learner, through=cluster.leader())
    member.binary, member.relay.fault = binary, fault
    return member.start(wait=False)


def restart_after_snapshot(member):
    """etcd must also start on what it was sent. Without a restart it would serve only after a request timeout."""
    eventually(lambda: any(text in member.log_text() for text in ("applied snapshot", "finished applying incoming")))
    member.kill()
    member.start(wait=False)


def assert_caught_up(cluster, member):
    member.relay.fault = None
    if member.binary != OURS:
        restart_after_snapshot(member)
    revision = json.loads(run(cluster.members[0], "put", "last", "", "-w", "json"))["header"]["revision"]

    def has_it():
        assert member.is_running, member.log_text()[-3000:]
        result = outcome(member.status)
        return result[0] == "ok" and result[1].header.revision == revision

    eventually(has_it)
    request = message("RangeRequest")(key=b"\0", range_end=b"\0", serializable=True)
    assert member.client().kv("Range", request).kvs == cluster.members[0].client().kv("Range", request).kvs
    eventually(lambda: not member.files("tmp*"))


def lead(cluster, member):
    request = message("MoveLeaderRequest")(targetID=member.status().header.member_id)
    while (leader := cluster.leader()) is not member:
        outcome(leader.client().maintenance, "MoveLeader", request)
