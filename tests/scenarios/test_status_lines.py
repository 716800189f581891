"""After a fault, the status line says what the run waits for, and for how long."""

import re

import pytest

from engine.base.duration import SECOND
from engine.declarations.stories import obstacle_of
from engine.declarations.work import work_of
from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer
from scenarios.finality.screen import pbft_ledgers
from scenarios.voting.queries import current_tally
from tests.app.runs.control_run.support import history_of
from tests.support.demos import demo, recorded_demo, watch


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "note", "text"),
    [
        ("messaging", "retried", "A sender gets no ack in time, and retries"),
        ("raft", "received", "appends an entry to its log"),
        ("streams", "committed", "A consumer commits its offsets"),
        ("market", "placed", "maker accepts an order"),
    ],
)
def test_a_busy_run_has_one_line_for_its_routine_work_and_a_status_of_the_present(name, note, text):
    sim = demo(name, 7)
    framer = Framer(sim)
    for _ in range(4):
        watch(sim, 10)
        notes = [one for one in sim.trace.notes if one.kind == note]
        [line] = [line for line in framer.event_lines() if text in line.text]
        assert (line.time, line.text.endswith(f"({len(notes)} times).")) == (notes[-1].time, len(notes) > 1)
        assert framer.headline().time is None or framer.headline().rank


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "command", "delay", "words", "note"),
    [
        ("streams", "crash c-01", 0.5, "the coordinator evicts it in", "evicted"),
        ("streams", "partition c-02 | *", 1.5, "the coordinator evicts it in", "evicted"),
        ("streams", "crash b-1", 0.5, "the controller fences it in", "fenced"),
        ("membership", "crash m3", 6, "m3 is down: suspect in . of 7 views, timeout in", "declared-dead"),
        ("scheduling", "crash w-2", 0.5, "is reassigned in", "worker-dead"),
        ("workflow", "crash w-*", 0.5, "is silent · .* times out in", "worker-lost"),
        ("hierarchy", "crash w-2", 0.5, "lead-1 reassigns .* in", "member-lost"),
        ("hierarchy", "crash lead-1", 0.5, "looks for another lead in", "lead-changed"),
    ],
)
def test_a_countdown_in_the_status_line_ends_when_the_timeout_expires(name, command, delay, words, note):
    sim = demo(name)
    sim.run(until=4)
    sim.apply(command)
    sim.run(until=4 + delay)
    number, unit = re.search(rf"{words} [━╸─ ]*([\d.]+) ?(m?s)", Framer(sim).headline().texts[0]).groups()
    due = sim.seconds + float(number) / (1000 if unit == "ms" else 1)
    sim.run(until=due)
    times = [one.time / SECOND for one in sim.trace.notes if one.kind == note and one.time > 4 * SECOND]
    assert times and times[0] == pytest.approx(due, abs=0.1)


def test_a_tied_elimination_is_not_reported_as_a_tied_result():
    sim = demo("voting", 597234)
    sim.run(until=5.66)
    assert current_tally(sim).results_by_rule["irv"].is_tied
    assert Framer(sim).headline().texts[0] == "“B” wins by plurality, and by every other rule"


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "command", "text"),
    [
        ("voting", "crash chair", "No chair: no poll opens"),
        ("interop", "crash tools", "No answer from tools: callers retry after every timeout"),
        ("blackboard", "partition controller | *", "The controller can reach no source"),
        ("crdt", "crash r1", "2 of 3 replicas differ from r2; no update reaches r1"),
        ("market", "partition b-1,b-2 | *", "2 traders cannot reach the market maker"),
        ("negotiation", "crash cpu", "No grants from cpu"),
        ("security", "crash broker", "No broker: no request or response is relayed"),
        ("knowledge", "partition a2 | *", "statements cannot cross the partition"),
    ],
)
def test_the_status_line_says_why_nothing_happens(name, command, text):
    sim = demo(name)
    sim.run(until=3)
    sim.apply(command)
    sim.run(until=8)
    obstacle = obstacle_of(sim)
    texts = obstacle.texts() if obstacle else max(sim.scenario.headlines(sim), key=lambda one: one.rank).texts
    assert text in texts[0]


@pytest.mark.integration
def test_a_fault_restarts_the_count_of_a_routine_line():
    sim = history_of("raft", 508, "at 0.36s crash s1", 2).sim
    is_later = [note.time > 0.36 * SECOND for note in sim.trace.notes if note.kind == "received"]
    texts = [line.text for line in Framer(sim).event_lines() if "appends an entry" in line.text]
    assert texts == [f"s4 appends an entry to its log ({is_later.count(later)} times)." for later in (False, True)]


@pytest.mark.integration
def test_raft_names_a_client_that_waits_for_a_crashed_follower():
    waiting, answered = (history_of("raft", 508, "at 0.36s crash s1", time).sim for time in (0.85, 3))
    no_story = FrameInputs(has_tutorial=True)
    text = Framer(waiting).headline(no_story).texts[0]
    assert text == "s4 leads, but c-1 sent its request to s1, which is not running"
    assert Framer(answered).headline(no_story).tone != "warn"


@pytest.mark.integration
def test_a_stall_in_finality_counts_the_queued_payments():
    _, sim, _ = recorded_demo("finality", script="at 10s crash node-1,node-2")
    sim.run(until=60)
    pending = sum(time > 10 * SECOND for time in pbft_ledgers(sim).times)
    assert work_of(sim).waiting == pending


@pytest.mark.integration
@pytest.mark.parametrize(
    ("script", "suffix"), [("", ""), ("at 7.3s crash scheduler", "; 3 results not received in time")]
)
def test_scheduling_explains_a_missed_deadline_after_the_end_of_a_bar(script, suffix):
    sim = history_of("scheduling", 512, script, 17).sim
    assert Framer(sim).main_view().parts[0].title == f"earliest deadline first{suffix}"
