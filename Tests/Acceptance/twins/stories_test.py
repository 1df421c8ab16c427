"""Whatever fails, our cluster shows no fault. Differences in timing from etcd's are warnings."""

import warnings

import pytest

from framework.clients.go_clients import build_ordinary
from framework.host.rights import needs_namespaces
from twins.drawing import draw
from twins.kept import STORIES
from twins.playing import report_of

pytestmark = needs_namespaces

# Their stories are short, and need no devices. Choose them anew after a change of drawing.py.
SEEDS = [14, 31, 74]


@pytest.fixture(scope="module")
def program(tmp_path_factory):
    return build_ordinary(tmp_path_factory.mktemp("go"))


def assert_no_fault(story, program):
    report = report_of(story, program)
    assert not report.faults, str(report)
    if report.remarks:
        warnings.warn(str(report), stacklevel=2)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_drawn_story_shows_no_fault(program, seed):
    story = draw(seed)
    assert not story.needs_devices
    assert_no_fault(story, program)


@pytest.mark.parametrize("name", [
    pytest.param(name, marks=pytest.mark.release if story.needs_devices else pytest.mark.slow)
    for name, story in STORIES.items()])
def test_a_kept_story_shows_no_fault(program, name):
    assert_no_fault(STORIES[name], program)
