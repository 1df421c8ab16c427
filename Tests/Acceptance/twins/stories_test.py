"""Whatever fails, no client of ours is worse off than the same client of etcd."""

import pytest

from framework.clients.go_clients import GO_WITH_3_5, build
from framework.host.rights import needs_namespaces
from twins.drawing import draw
from twins.kept import STORIES
from twins.playing import report_of

pytestmark = needs_namespaces

# Their stories are short, and need no devices. Choose them anew after a change of drawing.py.
SEEDS = [14, 31, 74]


@pytest.fixture(scope="module")
def program(tmp_path_factory):
    return build("GoOrdinary", tmp_path_factory.mktemp("go"), GO_WITH_3_5)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_drawn_story_shows_no_difference(program, seed):
    story = draw(seed)
    assert not story.needs_devices
    assert not (report := report_of(story, program)), report


@pytest.mark.parametrize("name", [
    pytest.param(name, marks=pytest.mark.release if story.needs_devices else pytest.mark.slow)
    for name, story in STORIES.items()])
def test_a_kept_story_shows_no_difference(program, name):
    assert not (report := report_of(STORIES[name], program)), report
