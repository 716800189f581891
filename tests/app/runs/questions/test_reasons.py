"""Which answer `W` and `w` give, and which cause follows it."""

import pytest
from msgspec.structs import replace

from app.runs.questions.searches import search_for_harm
from engine.base.duration import SECOND
from engine.tools.explanation.reasons.statements import by_rule
from engine.views.commands import command_headline
from engine.views.events import lines_of_event
from scenarios.launch import read_script
from scenarios.pbft.commentary.why.hooks import REASONS
from scenarios.pbft.protocol import notes
from scenarios.pbft.scenario import Pbft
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


def scheduled(name, seed, script, until, **params):
    """Return the moment `until` of a run whose commands were in a script, and its history."""
    history = history_of(name, seed, script.split("; "), until, params)
    return Moment(history), history


@pytest.mark.parametrize(
    ("name", "seed", "script", "until", "start"),
    [
        (
            "gossip",
            17348,
            "at 3.11s freeze a-15; at 7.07s loss 30%",
            11.21,
            "One cause of the drop in updates received: 30% loss",
        ),
        (
            "auction",
            15103,
            "at 5.5s announce leader; at 5.5s crash state:working; at 7.7s restart *; at 12.7s crash leader; "
            "at 21.9s restart m-1; at 26.9s byzantine c-01,c-02 defaulter" + "; at 26.9s announce leader" * 4,
            43.3,
            "One cause of the drop in tasks completed: the crash of m-1",
        ),
    ],
)
def test_a_fault_is_not_the_only_cause_if_others_add_to_the_harm(name, seed, script, until, start):
    moment, history = scheduled(name, seed, script, until)
    search = search_for_harm(history, moment.headline, moment.controls)
    list(search.steps())
    assert search.name_causes(set())[0].startswith(start)


def test_an_attack_that_has_ended_is_in_the_past_tense():
    script = "at 5s byzantine c-01 overbidder; at 10.8s byzantine * honest"
    answer = scheduled("auction", 17352, script, 12.98)[0].status()
    assert answer.question == "c-01 is honest again" and "c-01 underbid for every task" in answer.text


def test_messages_that_waited_for_a_thaw_were_not_in_flight():
    answer = scheduled("raft", 1, "at 2s freeze leader; at 2.6s thaw *", 2.7)[0].line("s4 steps down")
    assert answer.points[-1] == (
        "All 7 heartbeat messages from s3 to s4 since t=2.22s had waited at s4, which was frozen from t=2s to t=2.6s."
    )


def test_the_rule_for_a_higher_term_has_the_exception_of_check_quorum():
    moment, _ = scheduled("raft", 1, "at 2s partition * > s1; at 4s heal", 4.5, servers=3, check_quorum=True)
    rule = "With CheckQuorum, a leader steps down at a higher term, but ignores a RequestVote outside a transfer."
    assert moment.line("s2 steps down").text.startswith(rule)
