"""Which answer `W` and `w` give, and which cause follows it."""

import pytest
from msgspec.structs import replace

from app.runs.questions.searches import search_for_harm
from engine.base.duration import SECOND
from engine.tools.explanation.reasons.statements import by_rule
from engine.views.commands import command_headline
from engine.views.events import lines_of_event
from scenarios.launch import read_script
from scenarios.pbft import notes
from scenarios.pbft.scenario import Pbft
from scenarios.pbft.why.hooks import REASONS
from tests.support.guilty_faults import history_of
from tests.support.questions import Moment

pytestmark = pytest.mark.integration


def after(name, seed, script, until):
    """Return the moment `until` of a run whose commands were typed, and its history."""
    history = history_of(name, seed, script.split("; "), until, is_typed=True)
    return Moment(history), history


def causes(name, seed, script, until):
    moment, history = after(name, seed, script, until)
    search = search_for_harm(history, moment.headline, moment.controls)
    list(search.steps())
    return search.name_causes(set()), search


def test_a_new_fault_gets_its_own_effect_and_nothing_about_an_earlier_one():
    moment, _ = after("pow", 16006, "at 30s partition miner-[1-4] | *; at 90s heal; at 106s latency 10s", 106)
    answer = moment.questions.about_status(moment.headline)
    text = " ".join([point.text for point in answer.points])
    assert "latency 10s" in moment.headline.texts[0] and "10s" in text
    assert "partition" not in text and "side" not in text and answer.is_about_fault


@pytest.mark.parametrize("name", ["auction", "gossip", "pbft", "pow", "raft", "scaling"])
def test_the_answer_about_a_new_fault_does_not_depend_on_an_older_one_that_is_harmless(name):
    alone, stacked = (after(name, 1, script, 2)[0] for script in ("at 2s loss 5%", "at 2s duplicate 1%; at 2s loss 5%"))
    assert "loss 5%" in stacked.headline.texts[0]
    assert stacked.status().points == alone.status().points != []


def test_work_that_comes_with_a_fault_does_not_give_the_answer_its_title():
    _, history = after("pbft", 1, "at 1s crash r0; at 3s restart r0; at 4s partition r0,r1 | *", 4)
    history.apply(*read_script("pay c-1 c-2 5", Pbft))
    moment = Moment(history)
    headline = command_headline(moment.sim, 1)
    answer = moment.questions.about_status(headline)
    assert "pay 5" in headline.texts[0] and answer.title.startswith("Network partitioned")
    assert "partition" in answer.points[0].text and answer.is_about_fault


def test_a_repair_gets_nothing_about_an_earlier_fault():
    script = "at 10s partition a-01,a-02,a-03,a-04 | *; at 25s heal; at 27s loss 80%; at 42s loss 0%"
    answer = after("gossip", 7, script, 42)[0].status()
    assert "loss 0%" in answer.question and "lost" in answer.text and "partition" not in answer.text


def test_a_line_finds_its_note_whatever_its_text(monkeypatch):
    moment, _ = after("pbft", 1, "at 3s crash r0", 6)
    started = next(note for note in moment.sim.trace.notes if isinstance(note.data, notes.NewView))
    lines = lines_of_event(moment.sim, started.index)
    assert len(lines) > 1
    for note, line in lines:
        monkeypatch.setitem(REASONS.rules, type(note.data), lambda _, note: [f"Note {note.serial}."])
        [point] = moment.questions.about_line(replace(line, text="Merged (3 times).")).points
        assert point.text == f"Note {note.serial}."


def test_the_rule_of_the_latest_event_sees_the_time_of_its_note(monkeypatch):
    monkeypatch.setitem(REASONS.rules, notes.NewView, lambda evidence, _: [by_rule("Now:", f"{evidence.sim.now}")])
    started = after("pbft", 1, "at 3s crash r0", 6)[0].sim.trace.notes
    note = next(note for note in started if isinstance(note.data, notes.NewView))
    moment, _ = after("pbft", 1, "at 3s crash r0", (note.time + 10) / SECOND)
    assert moment.sim.events == note.index and moment.sim.now > note.time
    assert moment.questions.about_event(note.index, note.serial).points[0].facts == f"{note.time}"


def test_a_cause_names_its_effect_unless_the_reason_has_named_that_fault():
    sentences, search = causes("pbft", 1, "at 3s crash r0", 4.5)
    assert sentences == ["Cause of the outage: the crash of r0, since t=3s."]
    assert search.name_causes({search.causes[0].start_event}) == []
