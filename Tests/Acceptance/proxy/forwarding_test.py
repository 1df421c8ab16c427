"""`etcd gateway start`: one address for a whole cluster."""

import contextlib
import random
import signal
import socket
import subprocess
import threading
import time

import pytest

from framework.members.clusters import Cluster
from framework.members.proxies import Gateway
from framework.members.servers import ETCDCTL, OURS, free_ports


def test_clients_reach_whichever_member_is_there():
    with Cluster() as cluster, Gateway("--endpoints", cluster.endpoints) as gateway:
        large = "x" * 1_000_000
        gateway.etcdctl("put", "a", stdin=large)
        watch = subprocess.Popen(
            [ETCDCTL, "--endpoints", gateway.address, "watch", "b", "--rev=1"], stdout=subprocess.PIPE, text=True,
            env={"ETCDCTL_API": "3"})
        gateway.etcdctl("put", "b", "1")
        assert [watch.stdout.readline().strip() for _ in range(3)] == ["PUT", "b", "1"]
        watch.kill()
        watch.wait()
        cluster.followers()[0].kill()
        for _ in range(4):
            assert gateway.etcdctl("get", "a", "--print-value-only").strip() == large


def test_a_client_of_nobody_is_sent_away():
    with Gateway(f"--endpoints=127.0.0.1:{free_ports(1)[0]}") as gateway:
        with pytest.raises(AssertionError):
            gateway.etcdctl("get", "a", "--command-timeout=1s", "--dial-timeout=1s")
        gateway.process.send_signal(signal.SIGTERM)
        assert gateway.process.wait(timeout=10) == -signal.SIGTERM


@pytest.mark.parametrize("words, complaint", [
    (["stop"], 'unknown command "stop"'),
    (["start", "--endpoint=x"], "unknown flag: --endpoint"),
    (["start", "--retry-delay=x"], 'invalid argument "x" for "--retry-delay"'),
    (["start", "--endpoints=x"], "x is not host:port"),
])
def test_what_cannot_be_done_is_named(words, complaint):
    done = subprocess.run([OURS, "gateway", *words], capture_output=True, text=True, timeout=10)
    assert done.returncode == 1 and complaint in done.stderr


@pytest.mark.parametrize("pause", [0, 0.002])
def test_a_long_stream_arrives_whole_at_a_quick_and_at_a_slow_reader(pause):
    sent = random.Random(1).randbytes(32 << 20)

    def serve():
        for _ in range(2):
            with listener.accept()[0] as member, contextlib.suppress(ConnectionError):
                member.sendall(sent)

    with socket.create_server(("127.0.0.1", 0)) as listener, \
            Gateway(f"--endpoints=127.0.0.1:{listener.getsockname()[1]}") as gateway:
        threading.Thread(target=serve, daemon=True).start()
        address = ("127.0.0.1", int(gateway.address.split(":")[1]))
        # The first client leaves in the middle, which must not harm the next.
        for wanted in (len(sent) // 4, len(sent) + 1):
            received = bytearray()
            with socket.create_connection(address, 30) as client:
                while len(received) < wanted and (piece := client.recv(100_000)):
                    received += piece
                    time.sleep(pause)
            assert received == sent[:len(received)]
        assert len(received) == len(sent)
