"""The judge finds each kind of harm, and puts up with chance. The drawing reaches all that a story can have."""

import dataclasses
import pathlib
import tempfile
import typing

import pytest

from framework.clients.steady import Record
from twins import playing
from twins import story as parts
from twins.drawing import DAMAGES, KINDS, draw
from twins.faults import ETCDS_OWN_PANIC, faults
from twins.incidents import Incidents
from twins.judging import differences
from twins.outcome import LastRead, Outcome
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


def one_wait(seconds):
    return writes(0.1, seconds=seconds)


def outage(seconds):
    """The calls that begin in it end with it."""
    return [dataclasses.replace(each, ended=max(each.ended, seconds)) for each in writes()]


def outcome(records, **of_members):
    return Outcome(0, SECONDS, [records], **of_members)


def found(ours, etcds):
    return [each.what for each in differences(STORY, outcome(ours), outcome(etcds))]


def compacted(revision, moment=SECONDS):
    return at(moment, "lost watch", revision=revision, error=COMPACTED)


@pytest.fixture
def report(monkeypatch, tmp_path):
    """Judges a made-up play. It must not be repeated, and its logs must be kept if there is anything to report."""
    def judge(ours, etcds):
        left = [(ours, etcds)]
        monkeypatch.setattr(playing, "play_once", lambda *_: left.pop())
        monkeypatch.setattr(tempfile, "tempdir", logs := tempfile.mkdtemp(dir=tmp_path))
        result = playing.report_of(STORY, tmp_path)
        assert any(pathlib.Path(logs).iterdir()) == (logs in str(result)) == (result.verdict != "passes")
        return result

    return judge


SOUND, SLOW = outcome(writes()), outcome(outage(5))
HUNG = Outcome(0, 0, [], failure="status 1")
NOT_HAPPENED = "a watch ends by a compaction that has not happened"
HAS_LEFT = "a watch ends by a compaction that has left its revision"
FAULTS = [
    ("ends", outcome(writes(), deaths={2: "status -11"})),
    ("does not come to its end", HUNG),
    ("never begins", outcome([])),
    ("does not serve in the end", outcome(writes(), last_reads={1: LastRead(error=TIMEOUT)})),
    ("has lost writes", outcome(writes(), last_reads={1: LastRead(198)})),
    ("has other keys than another member",
     outcome(writes(), last_reads={1: LastRead(199, "a"), 2: LastRead(199, "b")})),
    ("an error that etcd never sends", outcome(writes(0.1, "rpc error: code = Internal"))),
    ("a stale read", outcome([*writes(), at(10, "read", key="", revision=120)])),
    ("a stale read", outcome([*writes(), at(30, "read", key="", revision=201), at(31, "read", key="", revision=200)])),
    ("a write gets a revision that was given out before", outcome([*writes(), at(30, "write", key="", revision=50)])),
    ("a write gets a revision that was given out before", outcome([at(1, "write", key="", revision=50)] * 2)),
    ("a progress notification that it did not ask for", outcome([*watch(), at(19, "progress")])),
    ("an event from before its watch began", outcome(watch(range(99, 200)))),
    ("an event twice, or out of order", outcome(watch([*range(100, 200), 199]))),
    ("a watch misses an event", outcome(watch([100, *range(102, 200)]))),
    ("a watch misses an event", outcome(watch(range(101, 200)))),
    (NOT_HAPPENED, outcome([*watch(range(100, 150)), compacted(160)])),
    (NOT_HAPPENED, outcome([*watch(range(100, 150)), compacted(160)], compactions=[(5, 120), (19, 170)])),
    (NOT_HAPPENED, outcome([*watch(range(100, 150)), compacted(160, moment=10)], compactions=[(15, 160)])),
    (HAS_LEFT, outcome([*watch(range(100, 150)), compacted(150)], compactions=[(15, 150)])),
    (HAS_LEFT, outcome([*watch(()), compacted(99)], compactions=[(1, 99)])),
    (HAS_LEFT, outcome([*watch(()), compacted(120, 10), compacted(120)], compactions=[(5, 120)])),
    (HAS_LEFT, outcome([*watch(()), compacted(120, 10), at(11, "created", revision=155), compacted(150)],
                       compactions=[(5, 120), (15, 150)])),
]


@pytest.mark.parametrize(("what", "ours"), FAULTS, ids=[what for what, _ in FAULTS])
def test_a_fault_fails_at_first_sight_whatever_etcd_did(report, what, ours):
    assert [each.split(": ")[1] for each in faults(STORY, ours)] == [what]
    for etcds in (SOUND, ours, HUNG):
        assert what in str(result := report(ours, etcds)) and result.verdict == "fails"
    assert report(SOUND, outcome(writes(), deaths=ours.deaths)).verdict == "passes"


@pytest.mark.parametrize(("events", "revision"), [(range(100, 150), 151), ((), 100)], ids=["behind", "quiet"])
def test_a_watch_may_end_once_our_cluster_has_compacted_its_revision(report, events, revision):
    ours = outcome([*watch(events), compacted(revision)], compactions=[(15, revision)])
    assert report(ours, SOUND).faults == []
    assert report(outcome(ours.records[0]), ours).verdict == "fails"


@pytest.mark.parametrize(("what", "records"), [
    ("a watch ends without a cause", [*watch(()), compacted(120)]),
    ("a call loses its connection", writes(0.1, f"{UNAVAILABLE}connection reset"))])
def test_a_story_can_forbid_that_a_stream_ends(what, records):
    ours, story = outcome(records, compactions=[(5, 120)]), dataclasses.replace(STORY, keeps_streams=True)
    assert [each.split(": ")[1] for each in faults(story, ours)] == [what]
    assert faults(STORY, ours) == []
    assert eval(str(story), vars(parts)) == story


def test_a_watch_that_was_never_created_is_a_fault():
    story = Story(Setup(), [Client(("watch", "quiet-watch"), (1,))], [])
    assert faults(story, outcome(watch())) == ["client 1: never begins: quiet-watch"]


@pytest.mark.parametrize(("kind", "of_etcd", "is_fault"), [
    ("shrink", (1,), False), ("shrink", (2,), True), ("cut", (1,), True)])
def test_only_a_member_of_etcd_may_end_and_only_on_a_shrunk_volume(kind, of_etcd, is_fault):
    story = Story(Setup(of_etcd=of_etcd), STORY.clients, [Incident(kind, (1,))])
    assert bool(faults(story, outcome(writes(), deaths={1: "status 1"}))) == is_fault


def test_a_play_that_etcd_has_spoilt_is_judged_as_far_as_it_can_be(report):
    assert report(SOUND, HUNG).verdict == "passes with remarks"
    with pytest.raises(playing.Unplayable):
        report(Outcome(0, 0, [], failure=ETCDS_OWN_PANIC), SOUND)


def test_a_difference_in_timing_is_only_reported(report):
    result = report(SLOW, SOUND)
    assert result.verdict == "passes with remarks" and "wait longer" in str(result)


@pytest.mark.parametrize(("what", "ours", "etcds"), [
    ("fewer calls of write succeed", writes(1, TIMEOUT), writes()),
    ("fewer calls of write succeed", writes(3, TIMEOUT), one_wait(0.3)),
    ("fewer calls of write succeed", writes(3, TIMEOUT), writes(SECONDS, seconds=0.3)),
    ("fewer calls of write succeed", writes(3, TIMEOUT), outage(4.9)),
    ("fewer calls of write succeed", writes(3, TIMEOUT), writes(0.1, NO_LEADER)),
    ("fewer calls of write succeed", writes(8, TIMEOUT), writes(4, TIMEOUT)),
    ("fewer calls of write succeed", writes(1, REFUSAL), writes(4, seconds=3)),
    ("fewer calls of write succeed", writes()[:50], writes()),
    ("fewer calls of write succeed", [], writes()),
    ("calls of write lose their connection", writes(1, f"{UNAVAILABLE}connection reset"), writes(1, TIMEOUT)),
    ("calls of write wait longer", writes(1, seconds=0.6), writes()),
    ("calls of write wait longer", one_wait(15), one_wait(0.3)),
    ("calls of write wait longer", writes(4, seconds=15), writes(4, seconds=0.3)),
    ("calls of write wait longer", writes(SECONDS, seconds=1), writes(SECONDS, seconds=0.3)),
    ("calls of write wait longer", outage(4), outage(1.5)),
    ("more watches end", [at(5, "lost watch", error=COMPACTED)], []),
    ("more watches end", [*writes(), at(5, "lost watch", error=NO_LEADER)], writes()),
    ("a watch is silent for longer", watch(silent=4), watch()),
    ("a watch is silent for longer", watch(range(100, 180)), watch()),
    ("its session is lost", [at(10, "lost lease")], renewals(silent=5)),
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
    (outage(2), outage(1.1)),
    (outage(0.8), writes()),
    ([*writes(), at(4, "lost watch", error=NO_LEADER)], writes(4, TIMEOUT)),
    ([at(10, "lost lease")], renewals(silent=10)),
], ids=["stray", "longer-outage", "refusal-for-timeout", "near-the-limit", "wait-for-failure", "longer-election",
        "busy-machine", "leader", "session"])
def test_what_chance_explains_is_no_difference(ours, etcds):
    assert found(ours, etcds) == []


@pytest.mark.parametrize(("attempts", "seconds", "is_harm"), [(14, 10, False), (100, 10, True), (14, 4, True)])
def test_only_few_attempts_in_a_long_outage_excuse_a_refusal(attempts, seconds, is_harm):
    story = Story(Setup(), [Client(("write",), (1,), attempts=attempts)], [Incident("cut", (1,), 0, seconds)])
    ours, etcds = (Outcome(0, SECONDS, [writes(3, error, 7)]) for error in (REFUSAL, ""))
    assert bool(differences(story, ours, etcds)) == is_harm


def test_a_member_may_not_be_flooded(report):
    ours, etcds = outcome(writes(), received={1: 10**9, 2: 10**8}), outcome(writes(), received={1: 10**8})
    assert [each.split(": ")[:2] for each in report(ours, etcds).faults] == [["member 1", "is flooded"]]


def test_a_seed_always_gives_the_same_story_which_prints_as_python():
    for seed in range(100):
        assert eval(str(draw(seed)), vars(parts)) == draw(seed)


def test_the_seeds_draw_every_habit_front_and_incident():
    stories = [draw(seed) for seed in range(200)]
    clients = [client for each in stories for client in each.clients]
    assert {habit for each in clients for habit in each.habits} == set(typing.get_args(parts.Habit))
    assert {each.front for each in clients} == set(typing.get_args(parts.Front))
    kinds = {incident.kind for each in stories for incident in each.incidents}
    assert kinds == {*KINDS, *DAMAGES, "rotate"} <= set(vars(Incidents))
