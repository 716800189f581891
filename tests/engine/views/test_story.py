"""The roles of the lines of Events after a fault."""

import pytest

from engine.views.frame_inputs import FrameInputs
from engine.views.framing import MAX_EVENT_LINES, Framer
from tests.support.demos import recorded_demo
from widgets.event_folding import fold


def lines_at(framer, seconds):
    framer.sim.run(until=seconds)
    return framer.frame(["events"]).events


def framer_of(name, script, seed=5):
    return Framer(recorded_demo(name, seed, script)[0])


def story(lines):
    return {line.role: line.text for line in lines if line.role}


@pytest.mark.integration
@pytest.mark.parametrize("seed", [2, 31])
@pytest.mark.parametrize(
    ("name", "script", "seconds", "detection", "recovery"),
    [
        ("pbft", "at 3s crash r0", 9, "timed out waiting for r0", "View 1 started"),
        ("raft", "at 3s crash leader", 5, "becomes a candidate", "is elected leader"),
        ("scaling", "at 20s crash w-2", 28, "declares w-2 dead", ""),
        ("membership", "at 3s crash m5", 30, "m5", ""),
    ],
)
def test_a_crash_has_a_detection_and_a_recovery(name, script, seconds, detection, recovery, seed):
    framer = framer_of(name, script, seed)
    framer.sim.run(until=seconds)
    roles = story(framer.story_since(1))  # in Events, a stop replaces the text of its note
    assert "crashed" in roles["fault"]
    assert detection in roles["detection"]
    assert recovery in roles.get("recovery", "")


@pytest.mark.integration
def test_the_story_outlasts_other_lines_and_does_not_depend_on_the_frames():
    script = "at 10s crash c-03\nat 25s restart c-03"
    framer = framer_of("auction", script)
    for seconds in range(0, 150, 7):
        lines_at(framer, seconds)
    lines = lines_at(framer, 150)
    assert len(lines) > MAX_EVENT_LINES
    assert (lines[0].role, lines[0].text) == ("ended", "c-03 crashed and lost its volatile state.")
    assert lines == lines_at(Framer(framer.sim), 150)


def test_a_fault_after_the_repair_starts_another_story():
    lines = lines_at(framer_of("raft", "at 1s crash s1\nat 1.2s restart s1\nat 1.5s freeze s3\nat 1.6s crash s4"), 1.7)
    assert [line.text[:2] for line in lines if line.role in ("fault", "command")] == ["s3", "s4"]


def test_each_agent_of_a_group_is_repaired_on_its_own():
    lines = lines_at(framer_of("raft", "at 0.5s crash s1,s2\nat 0.6s restart s1"), 0.6)
    assert [story(lines)[role][:2] for role in ("ended", "fault", "repair")] == ["s1", "s2", "s1"]


def test_an_active_fault_has_a_line_after_the_trace_has_lost_its_note():
    framer = framer_of("raft", "at 0.1s crash s1,s2\nat 0.2s restart s1")
    sim = framer.sim
    sim.run(until=0.3)
    while sim.trace.notes[0].time < sim.now:
        sim.note(None, "filler", {})
    assert story(lines_at(framer, 0.3)) == {"fault": "Fault: s2 crashed."}


def test_a_group_that_is_too_large_to_list_has_one_line():
    lines = lines_at(framer_of("gossip", "join 234\ncrash *"), 0.1)
    (text,) = [line.text for line in lines if line.role == "fault"]
    assert text == "Fault: 250 gossipers crashed."


def test_lines_have_no_roles_before_a_fault_or_in_a_tutorial():
    framer = framer_of("raft", "at 0.5s crash leader")
    assert not story(lines_at(framer, 0.4))
    assert story(lines_at(framer, 1))
    assert not story(framer.frame(["events"], FrameInputs(has_tutorial=True)).events)


@pytest.mark.integration
def test_a_decision_does_not_stay_in_view_after_a_later_one_has_reversed_it():
    script = (
        "at 8.89s freeze w-1\nat 11.47s partition w-1,w-2 | *\nat 14.14s thaw w-1\n"
        "at 15.84s byzantine w-3 duplicator\nat 23.87s crash w-2"
    )
    decisions = [line for line in lines_at(framer_of("scaling", script, 12229), 54.8) if " scales " in line.text]
    assert "scales up" in decisions[-1].text
    assert decisions[-1].role and not [line for line in decisions if "scales down" in line.text][-1].role


def test_the_story_since_an_earlier_fault_includes_the_later_ones():
    framer = framer_of("raft", "at 1s crash s1\nat 1.2s restart s1\nat 1.5s freeze s3")
    framer.sim.run(until=1.7)
    changes = [line for line in framer.story_since(1) if line.role in ("fault", "ended", "repair")]
    assert [line.time for line in changes] == [1_000_000, 1_200_000, 1_500_000]
    assert framer.story_since(changes[-1].index)[0] == changes[-1]


def test_the_repair_counts_the_partitions_that_it_heals():
    framer = framer_of("raft", "at 0.1s partition s1 | *\nat 0.2s partition s2 | *\nat 0.3s heal")
    assert story(lines_at(framer, 0.3))["repair"] == "2 partitions healed."


@pytest.mark.integration
def test_the_story_does_not_end_with_a_withdrawal_that_was_reversed():
    lines = lines_at(framer_of("knowledge", "at 7.3s crash a1", 1521), 17)
    last = [line.text for line in lines if line.role][-1]
    assert "infers bike has-part bell" in last and "no longer" not in last


@pytest.mark.integration
def test_three_rows_keep_the_last_stop_of_a_story():
    framer = framer_of("pbft", "at 2s loss 30%", 43228)
    rows = [row for texts in fold(lines_at(framer, 7), 3, 61).values() for row in texts]
    stop = framer.sim.fault_log.stories.stops[-1].stop
    assert stop.is_ending and any(row.startswith(stop.brief[:20]) for row in rows)


@pytest.mark.integration
def test_three_rows_keep_the_response_of_the_protocol():
    lines = lines_at(framer_of("auction", "at 6s freeze contractor\nat 12s thaw *", 43663), 15)
    assert "lease-lost" in [lines[position].kind for position in fold(lines, 3, 61)]


DOUBLE_SPEND = "at 30s hashpower miner-1 51%\nat 30s double-spend miner-1 miner-2 2"


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "seed", "script", "seconds", "kind"),
    [
        ("pow", 31, DOUBLE_SPEND, 120, "defrauded"),
        ("auction", 21, "at 4s byzantine c-01 defaulter", 30, "barred"),
    ],
)
def test_three_rows_keep_the_outcome_of_an_attack_until_the_next_fault(name, seed, script, seconds, kind):
    framer = framer_of(name, script, seed)
    lines = lines_at(framer, seconds)
    [note] = [note for note in framer.sim.trace.notes if note.kind == kind]
    kept = [lines[position] for position in fold(lines, 3, 100)]
    assert [line.role for line in kept if line.note == note.serial] == ["outcome"]
    framer.sim.apply("loss 1%")
    assert "outcome" not in story(lines_at(framer, seconds + 1))
