"""A sentence stays in the status line of a playing run for two real seconds, unless it must leave."""

from statistics import median

import pytest
from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer
from scenarios.registry import SCENARIOS, find
from tests.support.commentary import set_stories
from tests.support.demos import recorded_demo
from tests.support.status_line import frames, mistakes, stays

pytestmark = pytest.mark.integration

PLAYING = FrameInputs(is_playing=True)


class Watcher:
    """Draws the status line of a demo at chosen virtual times."""

    def __init__(self, name, seed, script=""):
        (self.sim,) = recorded_demo(name, seed, script)
        self.framer = Framer(self.sim)

    def at(self, seconds, inputs=PLAYING):
        self.sim.run(until=seconds)
        return self.framer.headline(inputs)


TWO_CRASHES = "at 4s crash a-01\nat 4.5s crash a-02"


@pytest.fixture
def gossip_without_stories(monkeypatch):
    set_stories(monkeypatch, find("gossip"), None)


@pytest.mark.usefixtures("gossip_without_stories")
@pytest.mark.parametrize(("speed", "last_held", "replaced"), [(1, 5.9, 6.0), (0.5, 4.9, 5.0)])
def test_an_event_stays_for_two_real_seconds_before_an_equally_serious_one(speed, last_held, replaced):
    watcher, inputs = Watcher("gossip", 1, TWO_CRASHES), replace(PLAYING, speed=speed)
    agents = [watcher.at(time, inputs).texts[0].split()[0] for time in (4, last_held, replaced)]
    assert agents == ["a-01", "a-01", "a-02"]


@pytest.mark.usefixtures("gossip_without_stories")
def test_a_paused_run_shows_its_present():
    watcher = Watcher("gossip", 1, TWO_CRASHES)
    assert watcher.at(4).time == watcher.at(4.6).time == 4 * SECOND
    assert watcher.at(4.6, FrameInputs()).texts[0].startswith("a-02 crashed")


@pytest.mark.usefixtures("gossip_without_stories")
def test_a_worse_event_appears_at_once():
    watcher = Watcher("gossip", 1, "at 6.5s crash a-02")
    assert "publishes version 2" in watcher.at(6.1).texts[0]
    assert watcher.at(6.6).texts[0].startswith("a-02 crashed")


def test_a_warning_of_the_scenario_appears_at_once():
    watcher = Watcher("pbft", 1, "at 1s crash r1\nat 1.1s crash r2")
    assert "No quorum" not in watcher.at(1.05).texts[0]
    assert watcher.at(1.15).texts[0].startswith("No quorum")


def test_a_steady_sentence_delays_routine_news_and_keeps_its_numbers_current(monkeypatch):
    monkeypatch.setattr(find("scaling"), "headlines", lambda self, sim: ())  # so that the line counts the tasks
    scaling = Watcher("scaling", 16500)
    before, held, news = (scaling.at(time) for time in (7, 8.9, 9))
    assert " completed so far" in held.texts[0] and held.texts != before.texts
    assert news.time == 8 * SECOND and "scales up" in news.texts[0]


def test_a_held_warning_leaves_at_the_next_good_key_event_of_its_agent():
    watcher = Watcher("scaling", 16156)
    slow_reader = replace(PLAYING, speed=4)  # for whom the hold lasts eight virtual seconds
    assert "is saturated" in watcher.at(21.9, slow_reader).texts[0]
    assert watcher.at(22, slow_reader).time is None
    assert [note.time for note in watcher.sim.trace.notes if note.kind == "relieved"] == [22 * SECOND]


@pytest.mark.parametrize("name", ["gossip", "auction", "pow", "pbft", "raft"])
def test_the_median_sentence_of_a_healthy_demo_stays_for_two_seconds(name):
    times = stays([headline for _, headline in frames(name, 16500, 20, 4)], 4)
    assert median(times) >= 2


def false_sentences(name, seed, seconds, *, with_faults):
    return [
        (demo.sim.now, headline.texts[0], mistake)
        for demo, headline in frames(name, seed, seconds, 2, with_faults=with_faults)
        for mistake in mistakes(demo, headline)
    ]


@pytest.mark.parametrize("name", ["gossip", "auction", "pbft", "scaling", "raft", "membership", "workflow"])
def test_each_sentence_is_true_along_the_first_suggested_fault(name):
    assert not false_sentences(name, 16500, 20, with_faults=True)


@pytest.mark.slow
@pytest.mark.parametrize("with_faults", [False, True])
@pytest.mark.parametrize("seed", [16500, 16501, 16502])
@pytest.mark.parametrize("name", SCENARIOS)
def test_each_sentence_of_each_demo_is_true(name, seed, with_faults):
    assert not false_sentences(name, seed, 50, with_faults=with_faults)
