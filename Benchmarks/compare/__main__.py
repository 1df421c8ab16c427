"""Our etcd beside Debian's in one run, with ratios, and Benchmarks/RESULTS.md made of them.

    tools/compare-with-etcd [--only GROUP,…] [--list] [--ours PATH] [--etcd PATH] [--rounds 3] [--scale 1]
                            [--data FOLDER] [--render] [--baseline PATH [--passes 6] [--together]]

Each group of the page records its rows in Benchmarks/recorded/GROUP.json as soon as it ends. The page is made anew when
all are of one build. A group that fails, and a target that is missed, end nothing; the exit status is 1 if a group
failed.
"""

import argparse
import dataclasses
import pathlib
import shutil
import signal
import sys
import tempfile
import time
import traceback

from baseline import changes
from groups import GROUPS, RECORDED
from machine import OtherLoad, disk_reads, machine, page_waits
from report import MixedRecords, is_kept, render, save
from rows import Sheet
from run import REPOSITORY, Options

# In a second. Programs that start read a few of their own pages; a database that is not in memory makes thousands.
WARM_WAITS_MAX = 50


def main():
    arguments = parse()
    if arguments.list:
        for name, group in GROUPS.items():
            print(f"{name:17} {'warm' if group.is_warm else 'cold'}  {group.title}")
        return 0
    if arguments.render:
        return 0 if try_to_render() else 1
    options = Options(**{field.name: getattr(arguments, field.name) for field in dataclasses.fields(Options)})
    # Ctrl-C and SIGTERM take the servers and their folders with them.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    arguments.data.mkdir(parents=True, exist_ok=True)
    tempfile.tempdir = str(tempfile.mkdtemp(dir=arguments.data))
    try:
        if arguments.baseline:
            return compare_with_baseline(arguments, options)
        failed = [name for name in arguments.only if not run_group(name, options)]
    except KeyboardInterrupt:
        return 130
    finally:
        shutil.rmtree(tempfile.tempdir, ignore_errors=True)
    if any(is_recorded(name, options) for name in arguments.only):
        try_to_render()
    if failed:
        print(f"failed: {', '.join(failed)}", file=sys.stderr)
    return 1 if failed else 0


def parse():
    defaults = Options()
    parser = argparse.ArgumentParser(
        prog="compare-with-etcd", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", type=names, default=list(RECORDED), help="groups, comma separated; --list names them")
    parser.add_argument("--list", action="store_true", help="names the groups")
    parser.add_argument("--ours", default=defaults.ours)
    parser.add_argument("--etcd", default=defaults.etcd)
    parser.add_argument("--rounds", type=int, default=defaults.rounds)
    parser.add_argument("--scale", type=float, default=1.0,
                        help="that part of every amount, to try this program; keeps no rows")
    parser.add_argument("--data", type=pathlib.Path, default=REPOSITORY / ".build/compare/data",
                        help="where the servers' data is, of both on one disk")
    parser.add_argument("--render", action="store_true", help="only makes the page anew of the rows that are kept")
    parser.add_argument("--baseline", metavar="PATH",
                        help="compares with an earlier build of ours instead, keeps no rows, and fails if one is worse")
    parser.add_argument("--passes", type=int, default=6, help="how often each group runs beside the baseline")
    parser.add_argument("--together", action="store_true",
                        help="loads this build and the baseline at the same time: less noise in processor time")
    arguments = parser.parse_args()
    if arguments.together and not arguments.baseline:
        parser.error("--together halves the rates, so it is only for a comparison with --baseline")
    if arguments.passes < 2:
        parser.error("--passes must be at least 2, so that each build is measured first once")
    return arguments


def names(text):
    chosen = text.split(",")
    for each in chosen:
        if each not in GROUPS:
            raise argparse.ArgumentTypeError(f"no group {each}; there are {', '.join(GROUPS)}")
    return chosen


def compare_with_baseline(arguments, options):
    verdicts = []
    for name in arguments.only:
        print(f"{name}: {GROUPS[name].title}", flush=True)
        for change in changes(GROUPS[name].run, options, arguments.baseline, arguments.passes):
            print(f"  {change.line()}", flush=True)
            verdicts.append(change.verdict)
    print(", ".join(f"{verdict}: {verdicts.count(verdict)}" for verdict in ("holds", "unclear", "worse")))
    return 1 if "worse" in verdicts else 0


def is_recorded(name: str, options: Options) -> bool:
    return name in RECORDED and options.scale == 1


def try_to_render() -> bool:
    try:
        render()
    except MixedRecords as error:
        print(error, file=sys.stderr)
        return False
    return True


def run_group(name, options):
    group = GROUPS[name]
    began, others, sheet = time.monotonic(), OtherLoad(), Sheet()
    print(f"{name}: {group.title}", flush=True)
    try:
        here = machine(options)
        read_before, waits_before = disk_reads(), page_waits()
        group.run(options, sheet)
        waits = page_waits() - waits_before
        if group.is_warm and waits > WARM_WAITS_MAX * (time.monotonic() - began):
            raise RuntimeError(f"{name} is a warm group, but its programs have waited {waits:,} times for the disk")
        here["read"] = (disk_reads() - read_before) >> 10
        here["others"], here["stolen"] = others.percent()
    except Exception:
        traceback.print_exc()
        return False
    if is_recorded(name, options) and is_kept(name, here):
        print(f"{name}: the first run of this build stays in the results")
    elif is_recorded(name, options):
        save(name, group.description, sheet.rows, here)
    print(f"{name}: {time.monotonic() - began:.0f} s, in which other programs used {here['others']} % of a processor "
          f"and the host {here['stolen']} %; {here['read']:,} MiB were read from the disks\n", flush=True)
    return True


if __name__ == "__main__":
    sys.exit(main())
