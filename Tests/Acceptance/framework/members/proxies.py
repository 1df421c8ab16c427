"""Runs `etcd gateway` and `etcd grpc-proxy`, and watches through them."""

import contextlib
import os
import re
import subprocess
import threading

from framework.clients.rpc import Client, message
from framework.members.companions import companion
from framework.members.servers import ETCDCTL, OURS, REAL, eventually, free_ports


class Front:
    """A program in front of members. `with` starts its `command`, and waits until it `serves`."""

    def __enter__(self):
        def is_up():
            assert self.process.poll() is None, "".join(self.log)
            return self.serves()

        with contextlib.ExitStack() as stack:
            self.process = stack.enter_context(companion(self.command, self.command[1], env=self.environment))
            if self.command[0] == REAL:
                # etcd's proxy may give up or panic when its members fail, which is no fault of ours.
                self.process.expect(1, 2)
            eventually(is_up)
            self.running = stack.pop_all()
        return self

    def __exit__(self, *_):
        self.running.close()

    @property
    def log(self):
        """Its last lines."""
        is_running = self.process.poll() is None
        text = self.process.log_path.read_text(errors="replace") if is_running else self.process.own_log()
        return text.splitlines(keepends=True)[-200:]


class Proxy(Front):
    """One in front of `endpoints`."""

    def __init__(self, endpoints, *more, binary=OURS, port=None, credentials=(), environment=None):
        self.environment = {**os.environ, **(environment or {})}
        self.port = port or free_ports(1)[0]
        self.address = f"127.0.0.1:{self.port}"
        self.credentials = list(credentials)
        self.command = [
            binary, "grpc-proxy", "start", f"--endpoints={endpoints}", f"--listen-addr={self.address}",
            f"--advertise-client-url={self.address}", *more]

    def serves(self):
        return self.page("/health")[0] == 200

    def page(self, path):
        """Status and body."""
        scheme = "https" if self.credentials else "http"
        done = subprocess.run(
            ["curl", "-s", *self.credentials, "-w", "\n%{http_code}", f"{scheme}://{self.address}{path}"],
            capture_output=True, text=True, timeout=20, check=False)
        body, _, status = done.stdout.rpartition("\n")
        return int(status), body

    def metric(self, name):
        return float(re.search(rf"^{name} (\S+)$", self.page("/proxy/metrics")[1], re.MULTILINE).group(1))

    def etcdctl(self, *words, stdin=None):
        scheme = "https://" if self.credentials else ""
        done = subprocess.run(
            [ETCDCTL, "--endpoints", scheme + self.address, *self.credentials, *words], input=stdin,
            capture_output=True, text=True, timeout=30, env={"ETCDCTL_API": "3"}, check=False)
        return done.returncode, done.stdout, re.sub(r'^\{"level".*\n', "", done.stderr, flags=re.MULTILINE)


class Watch:
    """A stream of watchers, and the answers to them in the order they came."""

    def __init__(self, address, *creations):
        self.client = Client(address)
        self.wake = threading.Event()
        requests = [message("WatchRequest")(create_request=each) for each in creations]
        self.call = self.client.stream(
            "etcdserverpb.Watch", "Watch", self.send(requests), "WatchRequest", "WatchResponse")
        for _ in creations:
            assert next(self.call).created

    def send(self, requests):
        yield from requests
        self.wake.wait()

    def events(self, count):
        """So many events, as (id, key, value or None, revision)."""
        found = []
        while len(found) < count:
            answer = next(self.call)
            assert not answer.canceled, answer
            found += [
                (answer.watch_id, each.kv.key, None if each.type else each.kv.value, each.kv.mod_revision)
                for each in answer.events]
        assert len(found) == count
        return found

    def close(self):
        self.wake.set()
        self.call.cancel()


def creation(key, **more):
    return message("WatchCreateRequest")(key=key, **more)


def watchers(server):
    return int(re.search(r"^etcd_debugging_mvcc_watcher_total (\d+)", server.get("/metrics")[1], re.MULTILINE).group(1))


class Gateway(Front):
    def __init__(self, *flags, environment=None):
        self.address = f"127.0.0.1:{free_ports(1)[0]}"
        self.environment = {**os.environ, **(environment or {})}
        self.command = [OURS, "gateway", "start", f"--listen-addr={self.address}", *flags]

    def serves(self):
        return any("ready to proxy client requests" in line for line in self.log)

    def etcdctl(self, *words, stdin=""):
        done = subprocess.run(
            [ETCDCTL, "--endpoints", self.address, *words], input=stdin, capture_output=True, text=True, timeout=30,
            env={"ETCDCTL_API": "3"}, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout
