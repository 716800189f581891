"""An author's `NormalCase`, with the two-phase commit of the manual as the protocol."""

import sys

import pytest

from engine.base.duration import NEVER, SECOND
from engine.runtime.stories.response_story import items_of
from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.registry import find
from swarmscope import NormalCase, ScenarioError, StopAt, Stories
from tests.engine.runtime.stories.support import Retries
from tests.support.commentary import set_stories
from tests.support.examples import COMMIT
from tests.support.normal_case import run_to_next_stop, tell

PROBLEM = "All processes must commit a transaction, or none."


def commit_run(monkeypatch, *records, text="{who} logged T{transaction}.", **options):
    """Return a run at 1 s, whose normal case has a stop for each of the log's `records`."""
    kind = find(str(COMMIT))
    logged = sys.modules[kind.__module__].Logged
    stops = [StopAt(logged, text, only_if=lambda sim, noted, own=one: noted.data.record == own) for one in records]
    set_stories(monkeypatch, kind, Stories((), normal_case=NormalCase(PROBLEM, stops, **options)))
    sim = launch(kind, {"refusals": 0.0}, 1, record=True)
    sim.run_to(SECOND, NEVER)
    return sim


def test_the_stops_follow_one_item_that_begins_after_the_request_and_leave_out_a_bypassed_one(monkeypatch):
    sim = commit_run(monkeypatch, "asked", "yes", "blocked", "committed")
    opening, *stops = tell(sim)
    notes = [one.stop.note for one in stops]
    assert opening.stop.text == PROBLEM
    assert [one.data.record for one in notes] == ["asked", "yes", "committed"]
    assert notes[0].time >= SECOND and stops[-1].label == "4/4"
    assert {items_of(sim, one)[0] for one in notes} == {sim.fault_log.normal_case.current.item}


def test_the_first_stop_waits_for_the_selected_agent(monkeypatch):
    sim = commit_run(monkeypatch, "yes", follows=lambda sim, agent: agent > 0)
    log = sim.fault_log.normal_case
    for agent in 1, 2:
        assert tell(sim, sim.names[agent])[-1].stop.note.agent == agent
    log.select(0)
    assert log.agent is None


def test_a_step_that_never_happens_ends_the_story(monkeypatch):
    assert tell(commit_run(monkeypatch, "asked", "blocked"))[-1].is_missed


def test_a_command_ends_the_story_and_a_rewind_to_before_it_continues_the_story(monkeypatch):
    sim = commit_run(monkeypatch, "asked", "yes", "committed")
    log = sim.fault_log.normal_case
    log.begin()
    run_to_next_stop(sim)
    before = sim.checkpoint()
    sim.apply("crash db-1")
    sim.run_to(3 * SECOND, NEVER)
    assert log.current is None and not log.stops
    sim.restore(before)
    assert run_to_next_stop(sim).number == 3


def test_a_mistake_in_a_sentence_ends_only_the_story(monkeypatch):
    sim = commit_run(monkeypatch, "asked", text="{missing}")
    assert not tell(sim)
    assert isinstance(sim.sample_error, ScenarioError) and not sim.failures


def test_the_status_replaces_the_totals_until_a_fault(monkeypatch):
    sim = commit_run(monkeypatch, "asked", status=lambda sim: "The databases vote")
    text = Framer(sim).status_text()
    assert (text.live.texts, text.problem, text.offer) == (("The databases vote",), (PROBLEM,), "")
    sim.apply("duplicate 1%")
    assert not Framer(sim).status_text().problem


@pytest.mark.parametrize(
    "declare",
    [
        lambda stop: NormalCase("", [stop]),
        lambda stop: NormalCase(PROBLEM, stop),
        lambda stop: NormalCase(PROBLEM, [stop] * 6),
        lambda stop: NormalCase(PROBLEM, [stop], follows=True),
        lambda stop: Stories((), normal_case=[stop]),
    ],
)
def test_a_wrong_declaration_is_refused(declare):
    with pytest.raises(ScenarioError):
        declare(StopAt(Retries, "It retries."))
