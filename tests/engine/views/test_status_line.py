"""Which sentences the status line has, and which of them is bold."""

import pytest

from engine.base.commands.grammar import parse
from engine.base.duration import SECOND
from engine.base.viewdata.panes import Headline
from engine.base.viewdata.status_text import CommandHeadline, RoutineHeadline
from engine.judge.sentences import VerdictKind
from engine.views.headline import VERDICT
from engine.views.verdict import VerdictHeadline
from tests.engine.runtime.stories.support import Requests, run, status
from tests.support.commentary import set_stories

WARNING = Headline(("The queue is full",), "warn", VERDICT - 1)


@pytest.fixture
def judge(monkeypatch):
    """A function that fixes the kind of the judge, and returns its headline."""

    def find(kind, since_s=0):
        verdict = VerdictHeadline(("Verdict",), rank=VERDICT, kind=kind, since=since_s * SECOND)
        monkeypatch.setattr("engine.views.status_line.verdict_headline", lambda sim, _: verdict)
        return verdict

    return find


def test_the_stop_is_bold_only_while_the_run_stands_at_it():
    sim = run("at 2.5s crash server-1", 2.52)
    assert status(sim).is_stop_bold and status(sim, is_playing=True, is_waiting_at_stop=True).is_stop_bold
    assert not status(sim, is_playing=True).is_stop_bold
    sim.run(until=3)
    text = status(sim)
    assert text.bold is text.live and text.live.has_obstacle
    assert (text.stop.label, text.stop.time) == ("1/…", 2_500_000)


def test_an_obstacle_does_not_change_the_words_of_a_stop():
    text = status(run("at 2.5s crash server-1", 30))
    assert text.live.has_obstacle and text.stop.texts == ("The client gives up.",)


def test_the_live_state_does_not_repeat_the_fault_that_the_stop_reports():
    sim = run("", 2)
    sim.apply(parse("freeze server-2"))
    assert isinstance(status(sim, has_tutorial=True).live, CommandHeadline)
    assert isinstance(status(sim).live, RoutineHeadline) and status(sim).is_stop_bold


def test_the_last_stop_stays_while_its_fault_is_active():
    assert status(run("at 2.5s duplicate 50%", 60)).stop.label == "2/2"
    assert status(run("at 2.5s duplicate 50%; at 20s duplicate 0%", 60)).stop is None


def test_the_summary_of_a_step_is_bold_even_at_a_stop():
    step = Headline(("A step",), rank=0)
    assert status(run("at 2.5s crash server-1", 2.52), screen_headline=step).bold is step


@pytest.mark.parametrize(
    ("kind", "is_shown_later"), [(VerdictKind.RECOVERED, False), (VerdictKind.COST, False), (VerdictKind.HARMED, True)]
)
def test_a_verdict_on_a_past_harm_stays_for_ten_seconds(kind, is_shown_later, judge):
    sim, given = run("at 2s crash server-2; at 3s restart *", 19), judge(kind, since_s=10)
    assert status(sim).live == given
    sim.run(until=21)
    assert (status(sim).live == given) == is_shown_later


@pytest.mark.parametrize("kind", [VerdictKind.RECOVERED, VerdictKind.UNHARMED])
def test_good_news_does_not_hide_a_warning(kind, monkeypatch, judge):
    judge(kind)
    monkeypatch.setattr(Requests, "headlines", lambda self, sim: [WARNING])
    assert status(run("at 2s crash server-2", 8)).live == WARNING


def test_an_authors_warning_follows_a_harm_as_its_cause(monkeypatch, judge):
    judge(VerdictKind.HARMED)
    monkeypatch.setattr(Requests, "headlines", lambda self, sim: [WARNING])
    live = status(run("at 2s crash server-2", 8)).live
    assert live.texts == ("Verdict · The queue is full", "Verdict")


def test_a_verdict_soon_replaces_the_answer_to_a_repair(monkeypatch, judge):
    set_stories(monkeypatch, Requests, None)
    sim, harm = run("at 1s freeze server-2", 2), judge(VerdictKind.HARMED)
    sim.apply(parse("thaw *"))
    assert isinstance(status(sim, is_playing=True).live, CommandHeadline)
    sim.run(until=3.5)
    assert status(sim, is_playing=True).live == harm
    assert status(sim, speed=100).live == harm, "the speed of a paused run does not matter"
