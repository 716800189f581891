"""Conditions and breakpoints, such as `stop when r2 crashed`."""

import json
import re
import time
from pathlib import Path

import pytest

from app.entry.commandline.cli import main
from app.runs.live.pacing.driver import Driver
from app.runs.recordings.reader import read
from app.runs.recordings.recorder import Recorder
from app.runs.recordings.replay import start_replay
from app.runs.rewinding.history import History
from engine.base.errors import CommandError
from engine.runtime.execution.conditions import read_condition
from engine.simulation import Simulation
from scenarios.launch import launch
from swarmscope import metric, simulate
from tests.support.engine import puppet_run
from tests.support.recordings import assert_reproduces, header_of
from tests.support.slow_and_stuck import Copy


def stopped(scenario: str, condition: str, script: str = "", seed: int = 7) -> Simulation:
    """A run with a script and a condition, as far as it went."""
    sim = launch(scenario, {}, seed, f"{script}\nstop when {condition}")
    sim.finish()
    return sim


@pytest.mark.integration
@pytest.mark.parametrize(
    ("scenario", "condition", "script"),
    [
        ("gossip", "coverage >= 50%", ""),
        ("gossip", "time > 1.5s", ""),
        ("gossip", "a-05 state:informed", ""),
        ("gossip", "20 of * state:informed", ""),
        ("gossip", "not residue > 0.5", ""),
        ("pbft", "r0 crashed", "at 2s crash r0"),
        ("pbft", "any replica view > 0", "at 2s crash r0"),
        ("pbft", "r1 primary and not r0 up", "at 2s crash r0"),
        ("pbft", "new-view or time > 9m", "at 2s crash r0"),
        ("pbft", "crash 2 times", "at 2s crash r0\nat 3s crash r1"),
        ("pbft", "r0 crash", "at 1s crash r1\nat 2s crash r0"),
    ],
)
def test_a_run_stops_at_the_first_event_after_which_the_condition_holds(
    scenario: str, condition: str, script: str
) -> None:
    sim = stopped(scenario, condition, script)
    last = sim.stops.last
    assert last is not None
    assert (last.condition, last.event, last.time) == (condition, sim.events, sim.now)

    again = launch(scenario, {}, 7, script)
    asked = read_condition(condition, again)
    again.run(events=sim.events - 1)
    if (
        "crash" not in condition.split() and "new-view" not in condition
    ):  # these count what happens, from when they are set
        assert not asked.holds(again)
    again.run(events=1)
    assert again.digest == sim.digest, "a condition changes nothing in a run"


def test_a_condition_that_already_holds_stops_the_run_only_when_it_becomes_true_again() -> None:
    sim = launch("pbft", {}, 7, "at 1s crash r3\nat 2s restart r3\nat 3s crash r3")
    sim.run(until=1.5)
    sim.apply("stop when r3 crashed")
    sim.finish()
    assert sim.stops.last is not None
    assert sim.stops.last.time == 3_000_000


def test_a_stopped_run_continues_to_the_next_hit() -> None:
    sim = launch("pbft", {}, 7, "stop when final")
    moments = []
    for _ in range(3):
        sim.finish()
        assert sim.stops.last is not None
        moments.append(sim.stops.last.event)
    assert moments == sorted(set(moments))
    sim.apply("stop never")
    sim.finish(until=5)
    assert sim.now == 5_000_000


def test_a_rewound_run_stops_again_at_the_same_event() -> None:
    sim = launch("gossip", {}, 7, "stop when coverage > 50%")
    before = sim.checkpoint()
    sim.finish()
    first = sim.stops.last
    sim.restore(before)
    sim.finish()
    assert sim.stops.last == first
    assert sim.stops.last is not first


@pytest.mark.parametrize(
    ("condition", "says"),
    [
        ("", "a condition such as"),
        ("coverag > 1", "did you mean 'coverage'?"),
        ("coverage > much", "expected a number, a share such as 20% or a time such as 5s, found 'much'"),
        ("coverage >", "one value"),
        ("a-99 crashed", "no agent, role or title is called 'a-99'"),
        ("a-01 crashd", "unknown condition 'crashd'; did you mean 'crashed'?"),
        ("(time > 1s", "a closing parenthesis"),
        ("time > 1s time > 2s", "one value"),
        ("one-text holds", "has no invariant 'one-text'"),
        ("time > 1s and", "expected a condition"),
        ("time > 1e999", "too long a duration"),
        ("crash about a-01", "the note 'crash' names no other agent"),
        ("discovered about a-99", "no agent, role or title is called 'a-99'"),
        ("0 of * crashed", "a count of 1 or more"),
        ("crash " + "9" * 5000 + " times", "with at most 9 digits"),
        ("(" * 5000 + "time > 1s", "at most 64 parentheses and 'not'"),
        ("not " * 5000 + "time > 1s", "at most 64 parentheses and 'not'"),
    ],
)
def test_an_invalid_condition_gives_an_error(condition: str, says: str) -> None:
    with pytest.raises(CommandError, match=re.escape(says)):
        stopped("gossip", condition)


def test_a_time_before_stop_is_refused() -> None:
    with pytest.raises(CommandError, match="no 'at' before 'stop'"):
        simulate("gossip", script="at 2s stop when time > 5s")


def test_progress_reports_the_current_and_required_counts() -> None:
    sim = launch("gossip", {}, 7)
    agents = read_condition("* state:informed", sim)
    figure = read_condition("events >= 100", sim)
    sim.run(events=50)
    assert agents.progress(sim).need == 40
    assert 0 < agents.progress(sim).have < 40
    assert tuple(figure.progress(sim)) == (50, 100)


def test_json_output_names_the_stopping_condition_and_its_time(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    script = tmp_path / "script"
    script.write_text("stop when coverage > 50%\n")
    assert main(["run", "gossip", "--seed", "7", "--script", str(script), "--json"]) == 0
    found = json.loads(capsys.readouterr().out)
    assert found["stopped"]["condition"] == "coverage > 50%"
    assert (found["stopped"]["time"], found["stopped"]["event"]) == (found["time"], found["events"])

    script.write_text("stop when coverage > 2\n")
    assert main(["run", "gossip", "--seed", "7", "--script", str(script), "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["stopped"] is None


def test_conditions_are_kept_in_a_recording(tmp_path: Path) -> None:
    sim = launch("gossip", {}, 7, "stop when coverage > 50%")
    file = tmp_path / "run"
    history = History(sim, time.perf_counter)
    with Recorder.create_file(str(file), [history], header_of(history)) as recorder:
        sim.finish()
        sim.apply("stop when time > 2s")
        recorder.write_updates()
    recording = read(str(file))
    assert recording.runs[0].stops == ("coverage > 50%", "time > 2s")
    assert start_replay(recording).sim.stops.conditions == ["coverage > 50%", "time > 2s"]
    assert_reproduces(recording)


@pytest.mark.integration(everywhere=True)
def test_the_driver_pauses_when_a_condition_becomes_true() -> None:
    driver = Driver(launch("gossip", {}, 7, "stop when coverage > 50%"), speed=None)
    while not driver.paused:
        driver._run_slice(0.01)
    assert driver.sim.stops.last is not None
    assert driver.sim.events == driver.sim.stops.last.event
    driver.go_to(driver.sim.events + 200)
    assert driver.sim.events == driver.sim.stops.last.event + 200, "on the way to another moment nothing stops it"


def test_about_counts_only_the_notes_that_name_the_agent() -> None:
    sim = stopped("auction", "m-1 awarded about c-03 2 times")
    winners = [sim.names[note.data.to] for note in sim.trace.notes if note.kind == "awarded"]
    assert sim.stops.last is not None
    assert winners[-1] == "c-03" and winners.count("c-03") == 2 < len(winners)


def test_a_note_kind_may_have_the_name_of_an_agent_attribute() -> None:
    sim = stopped("pbft", "r3 executed 2 times")
    assert [note.agent for note in sim.trace.notes if note.kind == "executed"].count(3) == 2
    assert sim.agents[3].last_executed == 2


def test_an_invalid_condition_in_a_script_names_its_line(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    script = tmp_path / "script"
    script.write_text("at 1s crash a-03\n\nstop when a-99 crashed\n")
    assert main(["run", "gossip", "--script", str(script)]) == 2
    assert f"{script}, line 3, column 11: no agent, role or title is called 'a-99'" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("text", "holds"),
    [
        ("p-1 up or p-1 crashed and time > 1s", True),
        ("(p-1 up or p-1 crashed) and time > 1s", False),
        ("p-3 left", True),
        ("p-2 left", False),
        ("any puppet left", True),
        ("2 of puppet left", False),
        ("p-2 fame = unknown", True),
        ("p-2 fame != unknown", False),
        ("p-1 fame = unknown", False),
        ("p-2 fame > 0", False),
    ],
)
def test_parentheses_departures_and_text_attributes(text: str, holds: bool) -> None:
    sim = puppet_run()
    sim.apply("leave p-3")
    sim.agents[1].fame = "unknown"
    assert read_condition(text, sim).holds(sim) is holds


@pytest.mark.parametrize(
    ("text", "error", "column"),
    [
        ("p-1 up)", "expected 'and', 'or' or the end of the condition", 7),
        ("p-1 fane > 1", "agents have no attribute 'fane'.*fame", 5),
        ("p-1 fame > high", "expected a number", 12),
        ("p-1 crashed then", "remove `then`", 13),
        ("p-1 p-2 crashed", "expected one name, role or glob before 'crashed'", 1),
        ("holds", "unknown condition 'holds'", 1),
    ],
)
def test_an_error_points_at_the_wrong_word(text: str, error: str, column: int) -> None:
    with pytest.raises(CommandError, match=error) as caught:
        read_condition(text, puppet_run())
    assert caught.value.column == column


@pytest.mark.parametrize(
    ("text", "holds"),
    [
        ("time > 5s and p-1 up", True),
        ("time > 5s and p-1 crashed", False),
        ("time < 5s", False),
        ("not time < 5s", True),
    ],
)
def test_only_time_changes_after_the_last_event(text: str, holds: bool) -> None:
    sim = puppet_run()
    assert read_condition(text, sim).holds_eventually(sim) is holds


@pytest.mark.parametrize(
    ("text", "progress"),
    [("fame = 3", (0, 1)), ("fame < 3", (1, 1)), ("p-1 up and crash 4 times and fame > 9", (0, 4))],
)
def test_progress_is_that_of_the_first_false_operand(text: str, progress: tuple[int, int]) -> None:
    sim = puppet_run()
    assert read_condition(text, sim).progress(sim) == progress


def test_an_invariant_is_broken_from_its_violation_on() -> None:
    sim, results = puppet_run(), []
    condition = read_condition("no scandal is broken", sim)
    for _ in range(2):  # the invariant allows one note
        sim.agents[0].ctx.note("scandal", by="p-1")
        results.append(condition.holds(sim))
    assert results == [False, True]


@pytest.mark.parametrize("value", ["250", "250ms", "0.25s"])
def test_a_duration_is_converted_to_the_unit_of_the_metric(value: str) -> None:
    class Timed(Copy):
        @metric(unit="ms")
        def delay(self, sim):
            """A constant delay."""
            return 250

    sim = simulate(Timed, until=0)
    assert read_condition(f"delay = {value}", sim).holds(sim)
