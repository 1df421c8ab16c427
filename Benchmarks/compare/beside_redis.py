"""One member on one core at saturation, beside etcd and beside a Redis that syncs every write."""

import contextlib
import dataclasses
import os
import pathlib
import shlex
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator

from framework.servers import Server, eventually, free_ports
from loads import benchmark, benchmark_text
from rows import Sheet, Target, at_most
from run import ON_LOAD_CORE, ON_SERVER_CORE, Options, single_members, wait_until_idle

KEYS = 100_000
CONNECTIONS, PIPELINE = 100, 10
DURABLE = ["--appendonly", "yes", "--appendfsync", "always", "--save", ""]


@dataclasses.dataclass
class Load:
    title: str
    # The bytes of a value; None for a Get of a missing key.
    size: int | None
    requests: int
    beside_etcd: Target | None = None
    beside_redis: Target | None = None

    def of_benchmark(self, keys: int) -> list[object]:
        amount = ["--conns", CONNECTIONS, "--clients", CONNECTIONS * PIPELINE, "--total", self.requests]
        if self.size is None:
            return ["range", "missing", *amount]
        return ["put", "--key-size", 16, "--val-size", self.size, "--key-space-size", keys, *amount]

    def of_redis(self, keys: int) -> list[str]:
        """The keys of redis-benchmark have 16 bytes, and all its values are equal."""
        call = ["get", "missing"] if self.size is None else ["-t", "set", "-r", keys, "-d", self.size]
        return ["redis-benchmark", *map(str, ["-q", "-c", CONNECTIONS, "-P", PIPELINE, "-n", self.requests, *call])]


LOADS = [
    Load("Put of 256 bytes", 256, 200_000, beside_redis=at_most(1.3)),
    Load("Put of 4 KiB", 4096, 60_000, beside_redis=at_most(1)),
    Load("Put of 32 KiB", 32_768, 15_000, beside_etcd=at_most(0.2)),
    Load("Get of a missing key", None, 200_000, beside_redis=at_most(2)),
]


@dataclasses.dataclass
class Redis:
    port: int
    process: "subprocess.Popen[bytes]"

    def cpu_seconds(self) -> float:
        """With the children that have rewritten its log."""
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
        children = (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")
        return time.clock_gettime(~self.process.pid << 3 | 2) + children

    def ask(self, words: list[str]) -> str:
        """Runs one of its client programs."""
        command = [*ON_LOAD_CORE, words[0], "-p", str(self.port), *words[1:]]
        return subprocess.run(command, capture_output=True, text=True, check=words[0] != "redis-cli").stdout

    def is_settled(self) -> bool:
        return "aof_rewrite_in_progress:0" in self.ask(["redis-cli", "info", "persistence"])


@contextlib.contextmanager
def redis_server() -> Iterator[Redis]:
    with tempfile.TemporaryDirectory() as folder:
        port = free_ports(1)[0]
        words = [*ON_SERVER_CORE, "redis-server", "--bind", "127.0.0.1", "--port", str(port), "--dir", folder, *DURABLE]
        with subprocess.Popen(words, stdout=subprocess.DEVNULL) as process:
            try:
                redis = Redis(port, process)
                eventually(redis.is_settled)
                yield redis
            finally:
                process.terminate()


def saturated(options: Options, sheet: Sheet) -> None:
    keys = options.count(KEYS, least=1000)
    version = subprocess.run(["redis-server", "--version"], capture_output=True, text=True, check=True).stdout
    for whole in LOADS:
        load = dataclasses.replace(whole, requests=options.count(whole.requests, least=1000))
        with single_members(options) as servers, redis_server() as redis:
            targets = {**servers, "Redis": redis}
            for target in targets.values():
                cost(Load("", 256, keys), keys)(target)
            samples = options.samples(targets, cost(load, keys))
        command = (f"{benchmark_text(*load.of_benchmark(keys))}; {shlex.join(load.of_redis(keys))} to "
                   f"redis-server {shlex.join(DURABLE)}, {version.split()[2]}")
        title = f"{load.title}, {keys:,} keys, {CONNECTIONS} x {PIPELINE}: server CPU"
        sheet.add(title, "us/request", samples, float, command, load.beside_etcd)
        sheet.add(f"{title} beside Redis", "us/request", samples, float, command, load.beside_redis, beside="Redis")


def cost(load: Load, keys: int) -> Callable[[Server | Redis], float]:
    """Microseconds of processor for a request, with what the server does for it after the answer."""
    def sample(target: Server | Redis) -> float:
        before = target.cpu_seconds()
        if isinstance(target, Redis):
            target.ask(load.of_redis(keys))
            eventually(target.is_settled, 120)
        else:
            benchmark(target, *load.of_benchmark(keys))
        wait_until_idle([target])
        return float(target.cpu_seconds() - before) * 1e6 / load.requests
    return sample
