"""A search names an exception that the scenario raises in a replay, and never hides a bug of its own."""

import re
from time import perf_counter

import pytest

from app.runs.cause_search import violation_search
from app.runs.cause_search.event_search import search_for_event
from app.runs.cause_search.explainer import Explainer
from app.runs.cause_search.harm_gauges import HarmGauge
from app.runs.cause_search.harm_search import HarmSearch
from app.runs.rewinding.history import History
from engine.base.duration import SECOND
from engine.judge.harms import Measure, ReportedHarm
from engine.runtime.liveness.follow_up import FollowUp
from engine.runtime.liveness.outlook import look_ahead
from engine.runtime.liveness.verdict import judge_liveness
from engine.tools.explanation.causes.likeness import TargetNote
from engine.tools.explanation.causes.suspects import faults_before
from engine.tools.explanation.violations.symptom import symptom_of
from scenarios.launch import launch
from swarmscope import Agent, Message, Note, Role, Scenario, Work, liveness, safety
from tests.support.guilty_faults import warnings_of

STOPPED = "The search stopped, because a replay failed: "
LOCATION = r" \(test_failures\.py, line \d+\)\."


class Beat(Message):
    pass


class Missed(Note):
    event_text = "{who} missed a beat."
    tone = "warn"


class Sender(Agent):
    def on_start(self):
        self.ctx.set_timer("beat", SECOND)

    def on_timer(self, name):
        self.ctx.send(self.ctx.peers("monitor")[0], Beat())
        self.on_start()


class Monitor(Agent):
    beats = 0

    def on_beat(self, sender, beat):
        self.beats += 1
        self.ctx.set_timer("silence", 3 * SECOND // 2)

    def on_timer(self, name):
        self.ctx.note(Missed())


def beats_of(sim):
    return sim.agents[sim.ids["monitor"]].beats


class Beats(Scenario):
    """A monitor counts beats. The sender crashes after two, so only a replay without the crash has a third."""

    name, title = "beats", "Beats"
    horizon = 8.0
    roles = (Role("sender", Sender, 1), Role("monitor", Monitor, 1))

    @safety(Missed)
    def never_missed(self, sim, noted, memory):
        """No beat is missed."""
        return "a beat was missed"

    @liveness(work=lambda sim: Work("beat", "received", beats_of(sim), 1))
    def many_beats(self, sim):
        """The monitor gets many beats."""
        return "" if beats_of(sim) > 100 else "too few beats"


class FailingWork(Beats):
    """Its measure of work fails from the third beat on."""

    @liveness(work=lambda sim: Work("beat", "received", [0, 1, 2][beats_of(sim)], 1))
    def many_beats(self, sim):
        """The monitor gets many beats."""
        return "too few beats"


def history_of(scenario):
    history = History(launch(scenario, {}, 1, "at 2.5s crash sender", record=True), perf_counter)
    history.go_to_time(6 * SECOND)
    return history


def allow_copies(count, monkeypatch):
    """Make the scenario raise when more than `count` further simulations are created."""
    allowed = [None] * count
    monkeypatch.setattr(Beats, "__init__", lambda self, params: allowed.pop() or Scenario.__init__(self, params))


def answer_of(search):
    for _ in search.steps():
        pass
    return search.answer


def harm_answer(history):
    gauge = HarmGauge(ReportedHarm(Measure.WORK), 2 * SECOND, 6 * SECOND)
    return answer_of(HarmSearch(history, [gauge], faults_before(history.sim, history.sim.events)))


def event_answer(history):
    note, _ = next(pair for pair in warnings_of(history.sim) if isinstance(pair[0].data, Missed))
    return answer_of(search_for_event(history, note.index, note.serial))


def violation_answer(history):
    return [Explainer(history, symptom_of(history.sim, "never-missed")).finish().remark]


@pytest.mark.parametrize("ask", [harm_answer, event_answer])
def test_the_answer_names_an_exception_of_the_scenario(ask, monkeypatch):
    history = history_of(Beats)
    assert ask(history)[0].startswith("Cause: the crash of sender")
    allow_copies(0, monkeypatch)
    assert re.fullmatch(STOPPED + "IndexError: pop from empty list" + LOCATION, ask(history)[-1])


def test_the_answer_names_an_exception_in_the_measure_of_work():
    error = "IndexError: list index out of range"
    assert re.fullmatch(STOPPED + error + LOCATION, harm_answer(history_of(FailingWork))[-1])


@pytest.mark.parametrize(
    ("copies", "remark"),
    [
        (0, "Which faults were needed is unknown: a replay with all of them failed: IndexError"),
        (1, "Whether the unmarked faults were needed is unknown. The replay without the fault at 2.500s failed: Index"),
    ],
)
def test_a_violation_names_the_replay_that_failed(copies, remark, monkeypatch):
    history = history_of(Beats)
    explainer = Explainer(history, symptom_of(history.sim, "never-missed"))
    list(explainer.replay())
    allow_copies(copies, monkeypatch)
    list(explainer.replay_without_faults())
    assert explainer.report().remark.startswith(remark)


def planted_bug(*_):
    raise AttributeError("planted")


@pytest.mark.parametrize(
    ("owner", "name", "ask"),
    [
        (HarmGauge, "size", harm_answer),
        (TargetNote, "closest_likeness", event_answer),
        (violation_search, "is_present", violation_answer),
        (FollowUp, "advance", lambda history: look_ahead(history.sim, 100)),
        (FollowUp, "advance", lambda history: list(judge_liveness(history.sim, "many-beats"))),
    ],
    ids=["harm", "event", "violation", "outlook", "liveness"],
)
def test_a_bug_in_a_search_is_not_an_answer(owner, name, ask, monkeypatch):
    history = history_of(Beats)
    monkeypatch.setattr(owner, name, planted_bug)
    with pytest.raises(AttributeError, match="planted"):
        ask(history)
