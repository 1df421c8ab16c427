"""What was measured where: programs, machine, disk."""

import datetime
import os
import pathlib
import platform
import re
import resource
import statistics
import subprocess
import tempfile
import time
import timeit

from run import REPOSITORY

# What the comparison consists of, besides the programs that it measures.
BENCHMARK_SOURCES = ("Benchmarks/compare", "Sources/Tools/LoadGeneration", "Tests/Acceptance/framework")


def output(*command):
    done = subprocess.run(command, capture_output=True, text=True, cwd=REPOSITORY)
    return done.stdout.strip()


def processor():
    found = re.search(r"^model name\s*: (.*)$", pathlib.Path("/proc/cpuinfo").read_text(), re.M)
    return found.group(1) if found else platform.machine()


def memory():
    kilobytes = int(re.search(r"^MemTotal:\s*(\d+)", pathlib.Path("/proc/meminfo").read_text(), re.M).group(1))
    return f"{kilobytes / 2**20:.0f} GiB"


def disk():
    """Device and file system of the folder the servers' data is in."""
    kind, device = output("findmnt", "-n", "-o", "FSTYPE,SOURCE", "--target", tempfile.gettempdir()).split()[:2]
    with tempfile.TemporaryFile() as file:
        def save():
            os.pwrite(file.fileno(), bytes(384), 0)
            os.fdatasync(file)

        sync = statistics.median(timeit.repeat(save, number=1, repeat=500)) * 1e6
    return f"{kind} on {device.partition('[')[0]}", round(sync)


def commit(program: str) -> str:
    """The one that the program was built from. The tree may have moved on."""
    return str(re.findall(r"^Git SHA: (.*)$", output(program, "--version"), re.M)[0])


def benchmark_commit() -> str:
    """The last commit that has changed the comparison, marked if the tree has further changes."""
    mark = "-dirty" if output("git", "status", "--porcelain", "--", *BENCHMARK_SOURCES) else ""
    return f"{output('git', 'log', '-1', '--format=%h', '--', *BENCHMARK_SOURCES)}{mark}"


def machine(options):
    """Of one run of groups, as strings and numbers."""
    kind, sync = disk()
    return {
        "date": datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%d %H:%M UTC"),
        "commit": commit(options.ours),
        "benchmark": benchmark_commit(),
        "sync": sync,
        "machine": f"{processor()}, {os.cpu_count()} cores, {memory()}, Linux {platform.release()}, {kind}",
        "etcd": "etcd " + output(options.etcd, "--version").splitlines()[0].rpartition(" ")[2],
        "swift": output("swift", "--version").splitlines()[0].partition(" (")[0],
        "h2load": output("h2load", "--version"),
        "rounds": options.rounds,
    }


def disk_reads() -> int:
    """The KiB that this machine has read from its disks."""
    return int(re.findall(r"^pgpgin (\d+)$", pathlib.Path("/proc/vmstat").read_text(), re.M)[0])


def page_waits() -> int:
    """How often the programs that have ended waited for a mapped page. The hole of a file needs no read."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return min(used.ru_majflt, used.ru_inblock // 8)


class OtherLoad:
    """What others used of the processors since this began, while all programs of ours that ran were waited for."""

    def __init__(self):
        self.began = time.monotonic()
        self.before = self.seconds()

    @staticmethod
    def seconds():
        """Of other programs of this machine, as far as can be seen now, and of the host's other machines."""
        fields = pathlib.Path("/proc/stat").read_text().split("\n")[0].split()[1:]
        user, nice, system, _, _, irq, softirq, steal = (
            int(each) / os.sysconf("SC_CLK_TCK") for each in fields[:8])
        ours = [resource.getrusage(who) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN)]
        others = user + nice + system + irq + softirq - sum(each.ru_utime + each.ru_stime for each in ours)
        return others, steal

    def percent(self):
        """Both, of one processor."""
        passed = time.monotonic() - self.began
        return [max(0, round((now - then) / passed * 100)) for now, then in zip(self.seconds(), self.before)]
