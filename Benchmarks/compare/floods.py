"""More writes than three members can take, through all of them at once. It needs root."""

import contextlib
import functools
import operator
import pathlib
import tempfile
import time

from lasting import GIBIBYTES, Load, running
from loads import AllMembers, Report, benchmark, benchmark_text, started
from rows import Sheet, ours_at_most
from run import Options, warm_flags
from sick import CLIENT_FLAGS, NOTICE_SECONDS, ROWS, SOUND_SECONDS, figures

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.clients.go_clients import build_ordinary
from framework.clients.steady import STEADY_HABITS, steady_clients
from framework.host.cloud_volumes import cloud_volume
from framework.members.clusters import Cluster

SECONDS, MEBIBYTES = 60, 30
# For each member. The volumes take much less than this rate; without it, writers that are refused would fill a core.
FLOOD = ["put", "--clients", 50, "--rate", 1000, "--val-size", 10_000, "--val-content", "encrypted",
         "--key-space-size", 1_000_000, "--duration", "1h"]
# By the MiB/s of the thin volume, the most that ours should have of these figures.
BOUNDS = {20: {"median": 200, "stalest": 1, "failed": 0}, 15: {"failed": 0}}
SHOWN = {"rate": ("rate of the flood", "requests/s"),
         **{name: ROWS[name] for name in ("failed", "failed_alone", "median", "stalest")}}


def with_thin_volume(mebibytes: int, program: pathlib.Path, seconds: int, binary: str) -> dict[str, float]:
    with contextlib.ExitStack() as stack:
        cluster = Cluster(*warm_flags(binary), binary=binary)
        thin, other, _ = cluster.members
        for member in cluster.members:
            volume = cloud_volume(GIBIBYTES // 3, mebibytes if member is thin else MEBIBYTES)
            member.data = stack.enter_context(volume) / member.name
        if stack.enter_context(cluster).leader() is thin:
            assert thin.etcdctl("move-leader", cluster.ids()[other.name])[0] == 0
        clients = stack.enter_context(steady_clients(program, cluster, thin, *CLIENT_FLAGS))
        time.sleep(SOUND_SECONDS)
        began = time.time()
        floods = [stack.enter_context(started(each, *FLOOD, "--seed", seed))
                  for seed, each in enumerate(cluster.members, 1)]
        time.sleep(seconds)
        found = figures(clients, began, time.time())
    return {"rate": sum(reports[0].json["requestsPerSecond"] for reports in floods), **found}


def unequal_members(options: Options, sheet: Sheet) -> None:
    seconds = NOTICE_SECONDS + options.seconds(SECONDS - NOTICE_SECONDS)
    command = (f"{benchmark_text(*FLOOD)}; at each member, for {seconds} s; "
               f"beside them three of GoOrdinary {' '.join([*CLIENT_FLAGS, *STEADY_HABITS])}")
    with tempfile.TemporaryDirectory() as folder:
        program = build_ordinary(pathlib.Path(folder))
        for mebibytes, bounds in BOUNDS.items():
            sample = functools.partial(with_thin_volume, mebibytes, program, seconds)
            samples = options.samples(options.binaries(), sample, rounds_max=1)
            title = f"a follower's volume has {mebibytes} MiB/s, and the others {MEBIBYTES}"
            for figure, (what, unit) in SHOWN.items():
                target = ours_at_most(bounds[figure]) if figure in bounds else None
                sheet.add(f"{title}: {what}", unit, samples, operator.itemgetter(figure), command, target)


def equal_members(options: Options, sheet: Sheet) -> None:
    pods = Load(0, 10_000, 100_000, 0, members=3).scaled(options)

    def add(title: str, load: list[object]) -> None:
        def sample(binary: str) -> Report:
            with running(binary, pods) as cluster:
                return benchmark(AllMembers(cluster), *load)

        samples = options.samples(options.binaries(), sample, rounds_max=1)
        command = benchmark_text(*load)
        sheet.add(title, "requests/s", samples, lambda each: each.json["requestsPerSecond"], command)
        sheet.add(f"{title}: refused", "Puts", samples, lambda each: each.json["failed"], command, ours_at_most(0))

    add("a fill with 1 GB of Pods", pods.puts("--sequential-keys", "--total", pods.keys))
    add("60,000 Puts of 256 bytes, 12,000 at once", [
        "put", "--conns", 60, "--clients", options.count(12_000), "--val-size", 256, "--key-space-size", 60_000,
        "--total", options.count(60_000)])


def through_all(options: Options, sheet: Sheet) -> None:
    unequal_members(options, sheet)
    equal_members(options, sheet)
