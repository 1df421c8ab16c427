"""Starts our etcd and real ones on ephemeral loopback ports, and talks to them as their users do."""

import collections
import contextlib
import functools
import json
import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

from framework.members.endings import WatchedProcess

REPOSITORY = pathlib.Path(__file__).resolve().parents[4]
TEST_PROGRAMS = pathlib.Path(__file__).resolve().parents[1] / "programs"
OURS = os.environ.get("ETCD_UNDER_TEST", str(REPOSITORY / ".build/debug/etcd"))
# The release of etcd whose behaviour counts as right: the 3.5 that tools/get-etcd unpacks.
JUDGE = pathlib.Path(os.environ.get("JUDGE_ETCD", REPOSITORY / ".build-etcd"))
REAL = str(JUDGE / "etcd")
ETCDCTL = os.environ.get("ETCDCTL", str(JUDGE / "etcdctl"))
ETCDUTL = str(JUDGE / "etcdutl")
# Debian 12's, for the tests that are about that release.
REAL_3_4 = "/usr/bin/etcd"
ETCDCTL_3_4 = "/usr/bin/etcdctl"

# For tests that wait for elections. A first one is soon over, and a busy machine does not cause another.
QUICK = ("--heartbeat-interval=50", "--election-timeout=1000")
# etcdctl has to log in within its dial timeout. On a busy machine 2 s are too few for bcrypt and a sync.
PATIENT_LOGIN = "--dial-timeout=15s"

GIVEN_PORTS = set()
# The sockets that hold the ports given last. No test needs as many.
RESERVATIONS = collections.deque()
RESERVATIONS_MAX = 128


def free_ports(count):
    """Ports that nobody listens on, and that no other caller has got or will get."""
    return [reserve_port() for _ in range(count)]


def reserve_port():
    """Holds a port by a socket that does not listen, so that only a server with SO_REUSEADDR can take it.

    Closing the socket would not free the port at once: a process that another thread is starting has a copy of
    it. And a free port could go to another run of tests, or to an outgoing connection, while its member is down.
    """
    while True:
        port = random.randrange(10_000, 32_000)
        if port in GIVEN_PORTS:
            continue
        holder = socket.socket()
        try:
            holder.bind(("127.0.0.1", port))
        except OSError:
            holder.close()
            continue
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        GIVEN_PORTS.add(port)
        RESERVATIONS.append(holder)
        if len(RESERVATIONS) > RESERVATIONS_MAX:
            RESERVATIONS.popleft().close()
        return port


def eventually(condition, seconds=30, progress=lambda: 0):
    """Waits until the condition gives something true, and returns that.

    The time begins anew whenever `progress` gives a higher number. That is for work which yields to a busy machine.
    """
    deadline, furthest = time.monotonic() + seconds, progress()
    while not (result := condition()):
        if (now := progress()) > furthest:
            deadline, furthest = time.monotonic() + seconds, now
        assert time.monotonic() < deadline, f"the condition did not hold within {seconds} s"
        time.sleep(0.01)
    return result


def cpu_seconds(process):
    """Reads the process's clock, as clock_getcpuclockid(3) names it on Linux: /proc counts in steps of 10 ms."""
    return time.clock_gettime(~process.pid << 3 | 2)


@functools.cache
def minor_of(binary):
    """5 for an etcd of release 3.5."""
    return int(subprocess.run([binary, "--version"], capture_output=True, text=True).stdout.split(".")[1])


class Server:
    """One member of a cluster of one, in a data folder of its own."""

    # Flags of etcdctl and curl for what its clients must show.
    credentials = ()
    # grpcio's for the same.
    channel_credentials = None
    scheme = "http"

    def __init__(self, binary, *flags, name="m1", data=None, environment=None):
        self.binary = binary
        self.flags = list(flags)
        self.name = name
        self.owned = data is None
        self.data = pathlib.Path(data or tempfile.mkdtemp(prefix="etcd-acceptance-"))
        self.client_port, self.peer_port = free_ports(2)
        self.environment = environment or {}
        self.process = None
        self.log_path = self.data.with_name(self.data.name + ".log")

    @property
    def endpoint(self):
        return f"127.0.0.1:{self.client_port}"

    def command(self):
        client = f"http://127.0.0.1:{self.client_port}"
        peer = f"http://127.0.0.1:{self.peer_port}"
        return [
            self.binary, "--name", self.name, "--data-dir", str(self.data / "d"),
            "--listen-client-urls", client, "--advertise-client-urls", client,
            "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
            "--initial-cluster", f"{self.name}={peer}", *self.flags,
        ]

    def start(self, wait=True, prefix=()):
        self.keep_log_of_end()
        self.log = open(self.log_path, "ab")
        environment = {k: v for k, v in os.environ.items() if not k.startswith("ETCD")}
        environment.update(self.environment)
        self.process = WatchedProcess(
            [*prefix, *self.command()], self.name, self.log_path, stdout=self.log, stderr=self.log, env=environment)
        if wait:
            self.wait_until_healthy()
        return self

    def keep_log_of_end(self):
        if self.process is not None and self.process.poll() is not None:
            self.process.own_log()

    def wait_until_healthy(self, seconds=60):
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            if self.process.poll() is not None:
                raise AssertionError(f"{self.binary} ended with {self.process.wait()}:\n{self.log_text()[-3000:]}")
            try:
                if self.get("/health", timeout=2)[0] == 200:
                    return
            except OSError:
                pass
            time.sleep(0.02)
        raise AssertionError(f"{self.binary} is not healthy after {seconds} s:\n{self.log_text()[-3000:]}")

    def get(self, path, timeout=10):
        """Status, body and headers of a plain HTTP/1.1 GET on the client port."""
        try:
            with urllib.request.urlopen(f"http://{self.endpoint}{path}", timeout=timeout) as answer:
                return answer.status, answer.read().decode(), dict(answer.headers)
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode(), dict(error.headers)

    def versions(self):
        return json.loads(self.get("/version")[1])

    def downgrade(self, like=REAL):
        """Lowers its cluster, which is of our members alone, to the version of that etcd, and returns the server."""
        def post(path, **request):
            url = f"http://{self.endpoint}/v3/maintenance/{path}"
            with urllib.request.urlopen(url, json.dumps(request).encode(), timeout=20) as answer:
                return json.load(answer)

        eventually(lambda: self.versions()["etcdcluster"] not in ("not_decided", "3.0.0"))
        while (minor := int(self.versions()["etcdcluster"].split(".")[1])) > minor_of(like):
            post("downgrade", action="ENABLE", version=f"3.{minor - 1}")
            eventually(lambda: not post("status").get("downgradeInfo"))
        return self

    def etcdctl(self, *arguments, stdin=None, timeout=30):
        """Exit status, standard output and standard error of the judge's etcdctl on this server."""
        endpoint = self.endpoint if self.scheme == "http" else f"https://{self.endpoint}"
        done = subprocess.run(
            [ETCDCTL, "--endpoints", endpoint, PATIENT_LOGIN, *self.credentials, *arguments],
            input=stdin, capture_output=True, text=True, timeout=timeout,
            env={"PATH": os.environ["PATH"]})
        return done.returncode, done.stdout, done.stderr

    def kill(self):
        """kill -9, and wait until it is gone."""
        self.process.end_by(signal.SIGKILL)
        self.log.close()

    def stop(self, signal_number=signal.SIGTERM, seconds=30):
        """Asks it to end; its exit status as Popen gives it (negative: the signal that ended it)."""
        status = self.process.end_by(signal_number, seconds)
        self.log.close()
        return status

    def log_text(self):
        """The log so far. A thread of the server writes it, so a line may come after the answer that it is about."""
        return self.log_path.read_text(errors="replace") if self.log_path.exists() else ""

    def logged(self, text, seconds=30):
        """Waits for a whole line with `text`, and returns all such lines. Earlier lines are in the log by then."""
        deadline = time.monotonic() + seconds
        while not (lines := [line for line in self.log_text().split("\n")[:-1] if text in line]):
            assert time.monotonic() < deadline, f"{self.name} did not log {text!r}:\n{self.log_text()[-3000:]}"
            time.sleep(0.01)
        return lines

    def cpu_seconds(self):
        return cpu_seconds(self.process)

    def memory(self):
        """Anonymous and file-mapped resident bytes."""
        values = {}
        for line in pathlib.Path(f"/proc/{self.process.pid}/status").read_text().splitlines():
            key, _, rest = line.partition(":")
            if key in ("RssAnon", "RssFile"):
                values[key] = int(rest.split()[0]) * 1024
        return values["RssAnon"], values["RssFile"]

    def threads(self, prefix):
        """The folders in /proc of its threads whose names begin so. Others may end while they are listed."""
        found = []
        for task in pathlib.Path(f"/proc/{self.process.pid}/task").iterdir():
            with contextlib.suppress(OSError):
                if (task / "comm").read_text().startswith(prefix):
                    found.append(task)
        return found

    def remove(self):
        if self.process is not None and self.process.poll() is None:
            self.kill()
        self.keep_log_of_end()
        if self.owned:
            shutil.rmtree(self.data, ignore_errors=True)
            self.log_path.unlink(missing_ok=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.remove()
