"""Plays stories on our members and on etcd's, fails on a fault of ours, and reports timing. It needs root."""

import argparse
import concurrent.futures
import itertools
import pathlib
import random
import re
import sys
import tempfile
import threading
import time
from collections.abc import Iterator

from framework.clients.go_clients import build_ordinary
from twins.drawing import draw
from twins.kept import STORIES
from twins.playing import Unplayable, report_of
from twins.story import Story


def stories(word: str) -> Iterator[tuple[str, Story]]:
    """The stories that an argument chooses, with their names. Minutes count from the first story."""
    if word in STORIES:
        return iter([(word, STORIES[word])])
    if found := re.fullmatch(r"(\d+)(?:\.\.(\d+))?", word):
        seeds = range(int(found[1]), int(found[2] or found[1]) + 1)
    elif found := re.fullmatch(r"(\d+)m", word):
        seeds = fresh_seeds(60 * int(found[1]))
    else:
        raise argparse.ArgumentTypeError(f"{word} is no seed, and none of these: {', '.join(STORIES)}")
    return ((f"seed {seed}", draw(seed)) for seed in seeds)


def fresh_seeds(seconds: int) -> Iterator[int]:
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        yield random.randrange(10**9)


def play_all(chosen: Iterator[tuple[str, Story]], program: pathlib.Path, jobs: int) -> dict[str, list[str]]:
    """Prints each verdict at once, and returns the names of the stories by their verdicts."""
    verdicts: dict[str, list[str]] = {"passes": [], "passes with remarks": [], "fails": [], "cannot be played": []}
    taking, is_interrupted = threading.Lock(), threading.Event()

    def take() -> tuple[str, Story] | None:
        with taking:
            return None if is_interrupted.is_set() else next(chosen, None)

    def work() -> None:
        for name, story in iter(take, None):
            began = time.monotonic()
            try:
                report = report_of(story, program)
                verdict = report.verdict
            except Unplayable as error:
                verdict, report = "cannot be played", str(error)
            verdicts[verdict].append(name)
            print(f"{name} {verdict} ({time.monotonic() - began:.0f} s)\n{report}".rstrip(), flush=True)

    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        try:
            for each in [pool.submit(work) for _ in range(jobs)]:
                each.result()
        finally:
            is_interrupted.set()
    return verdicts


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/test twins", description=__doc__)
    parser.add_argument(
        "stories", nargs="+", type=stories,
        help="a seed, a range such as 1..20, minutes of fresh seeds such as 30m, or the name of a story in kept.py")
    parser.add_argument("--jobs", type=int, default=1, help="the stories that are played side by side")
    parser.add_argument("--show", action="store_true", help="only prints the stories")
    arguments = parser.parse_args()
    chosen = itertools.chain(*arguments.stories)
    if arguments.show:
        for name, story in chosen:
            print(f"# {name}\n{story}")
        return 0
    with tempfile.TemporaryDirectory() as folder:
        verdicts = play_all(chosen, build_ordinary(pathlib.Path(folder)), arguments.jobs)
    for verdict, names in verdicts.items():
        if names:
            print(f"{verdict}: {len(names) if verdict == 'passes' else ', '.join(names)}")
    return 0 if (verdicts["passes"] or verdicts["passes with remarks"]) and not verdicts["fails"] else 1


if __name__ == "__main__":
    sys.exit(main())
