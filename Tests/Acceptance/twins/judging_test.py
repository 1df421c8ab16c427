"""The judge finds each kind of harm, and puts up with chance. The drawing reaches all that a story can have."""

import typing

import pytest

from framework.clients.steady import Record
from twins import story as parts
from twins.drawing import KINDS, draw
from twins.incidents import Incidents
from twins.judging import differences, lasting_differences
from twins.outcome import Outcome
from twins.story import Client, Incident, Setup, Story

SECONDS, RATE = 20, 5
STORY = Story(Setup(), [Client(("write",), (1,))], [], SECONDS)
UNAVAILABLE = "rpc error: code = Unavailable desc = "
TIMEOUT, REFUSAL = "context deadline exceeded", f"{UNAVAILABLE}there is no connection available"
NO_LEADER, COMPACTED = "etcdserver: no leader", "etcdserver: mvcc: required revision has been compacted"


def writes(hit=0, error="", seconds=0.01):
    """The calls of the first `hit` seconds take so long, and end with that error."""
    def write(number):
        began = number / RATE
        took, result = (seconds, error) if began < hit else (0.01, "")
        return Record("write", began + took, began, revision=100 + number, error=result)

    return [write(number) for number in range(SECONDS * RATE)]


def at(moment, kind, key="watch/0", **more):
    return Record(kind, moment, moment, key, **more)


def watch(revisions=range(100, 200), silent=0):
    events = [at(max(silent, (each - 100) / RATE), "event", revision=each) for each in revisions]
    return [*writes(), at(0, "created", revision=99), *events]


def renewals(silent):
    return [at(moment, "renewal") for moment in range(silent, SECONDS)]


def found(ours, etcds, **of_members):
    outcomes = Outcome(0, SECONDS, [ours], **of_members), Outcome(0, SECONDS, [etcds], received={"m1": 10**8})
    return [each.what for each in differences(STORY, *outcomes)]


@pytest.mark.parametrize(("what", "ours", "etcds"), [
    ("more calls of write fail", writes(1, TIMEOUT), writes()),
    ("more calls of write fail", writes(8, TIMEOUT), writes(4, TIMEOUT)),
    ("more calls of write fail", writes(1, REFUSAL), writes(4, seconds=3)),
    ("calls of write lose their connection", writes(1, f"{UNAVAILABLE}connection reset"), writes(1, TIMEOUT)),
    ("more calls of write wait", writes(1, seconds=0.6), writes()),
    ("more watches end", [at(5, "lost watch", error=COMPACTED)], []),
    ("more watches end", [*writes(), at(5, "lost watch", error=NO_LEADER)], writes()),
    ("a watch is silent for longer", watch(silent=4), watch()),
    ("its session is lost", [at(10, "lost lease")], renewals(silent=5)),
    ("an error that etcd never sends", writes(0.1, "rpc error: code = Internal"), writes()),
    ("a read misses a write", [*writes(), at(10, "read", key="", revision=120)], writes()),
    ("a progress notification that it did not ask for", [*watch(), at(19, "progress")], watch()),
    ("an event from before its watch began", watch(range(99, 200)), watch()),
    ("an event twice, or out of order", watch([*range(100, 200), 199]), watch()),
    ("a watch misses an event", watch([100, *range(102, 200)]), watch()),
], ids=lambda each: each if isinstance(each, str) else "")
def test_harm_is_a_difference_only_if_our_client_has_it(what, ours, etcds):
    assert found(ours, etcds) == [what]
    assert found(ours, ours) == []
    assert what not in found(etcds, ours)


@pytest.mark.parametrize(("ours", "etcds"), [
    (writes(0.3, REFUSAL), writes()),
    (writes(2, TIMEOUT, 5), writes(5, seconds=4)),
    (writes(4, REFUSAL), writes(4, TIMEOUT, 5)),
    (writes(10, seconds=0.6), writes(10, seconds=0.4)),
    (writes(4, seconds=2), writes(4, NO_LEADER)),
    ([*writes(), at(4, "lost watch", error=NO_LEADER)], writes(4, TIMEOUT)),
    ([at(10, "lost lease")], renewals(silent=10)),
], ids=["stray", "longer-election", "refusal-for-timeout", "near-the-limit", "wait-for-failure", "leader", "session"])
def test_what_chance_explains_is_no_difference(ours, etcds):
    assert found(ours, etcds) == []


@pytest.mark.parametrize(("attempts", "outage", "is_harm"), [(14, 10, False), (100, 10, True), (14, 4, True)])
def test_only_few_attempts_in_a_long_outage_excuse_a_refusal(attempts, outage, is_harm):
    story = Story(Setup(), [Client(("write",), (1,), attempts=attempts)], [Incident("cut", (1,), 0, outage)])
    ours, etcds = (Outcome(0, SECONDS, [writes(3, error, 7)]) for error in (REFUSAL, ""))
    assert bool(differences(story, ours, etcds)) == is_harm


def test_a_difference_lasts_only_if_our_best_play_is_worse_than_etcds_worst():
    def lasts(*outages):
        plays = [[Outcome(0, SECONDS, [writes(each, TIMEOUT)]) for each in play] for play in outages]
        return bool(lasting_differences(STORY, plays))

    assert lasts((6, 1), (7, 2))
    assert not lasts((6, 1), (1, 1))
    assert not lasts((6, 1), (12, 6))


def test_a_member_may_neither_end_nor_be_flooded():
    assert found([], [], deaths={"m1": "status 1"}, received={"m1": 10**9, "m2": 10**8}) == ["ends", "is flooded"]


def test_a_seed_always_gives_the_same_story_which_prints_as_python():
    for seed in range(100):
        assert eval(str(draw(seed)), vars(parts)) == draw(seed)


def test_the_seeds_draw_every_habit_front_and_incident():
    stories = [draw(seed) for seed in range(200)]
    clients = [client for each in stories for client in each.clients]
    assert {habit for each in clients for habit in each.habits} == set(typing.get_args(parts.Habit))
    assert {each.front for each in clients} == set(typing.get_args(parts.Front))
    assert {incident.kind for each in stories for incident in each.incidents} == set(KINDS) <= set(vars(Incidents))
