"""Holds and steps are recorded, rewound, branched and linked like other commands."""

import pytest

from app.runs.exercises.reader import read_exercise
from app.runs.links.reader import read_link
from app.runs.links.writer import write_link
from app.runs.live.commands.scripts import read_lines
from app.runs.live.launch import start_session
from app.runs.live.replays import ensure_checked
from app.runs.live.session import Session
from app.runs.live.several_runs.variation import start_variation, timed_commands, vary_parameter
from app.runs.recordings.loader import open_own
from app.runs.recordings.recorder import Recorder
from app.runs.recordings.replay import go_to, start_replay
from engine.base.commands.grammar import parse
from engine.base.duration import NEVER, SECOND
from scenarios.launch import read_script
from scenarios.registry import find
from tests.support.cli import command_output
from tests.support.exercises import example_path
from tests.support.recordings import assert_reproduces, header_of

PARAMS = {"servers": "3", "clients": "1", "rate": "0"}
FIRST, SECOND_STEP = read_exercise(example_path("diverging-logs")).tutorial.steps
SCRIPT = f"{FIRST.command}\nwhen {FIRST.when} {SECOND_STEP.command}"


def raft_session(*, is_scripted=True):
    script = read_script(SCRIPT, find("raft")) if is_scripted else ()
    return Session("raft", PARAMS, 3, script=tuple(script))


def end_of(history):
    history.advance(10 * SECOND, NEVER)
    return history.sim.digest, len(history.sim.commands)


def logs(sim):
    return [[entry.term for entry in server.log.entries] for server in sim.agents[:3]]


@pytest.mark.integration
def test_a_link_from_any_event_continues_the_script():
    session = raft_session()
    driver = start_session(session)
    expected = end_of(start_session(session).history)
    while driver.sim.pending:
        link = write_link("https://example.org/", "raft", PARAMS, driver.runs)
        other = start_session(ensure_checked(read_link(link, {})))
        while other.is_seeking:
            other._continue_seek(1)
        assert end_of(other.history) == expected, f"after event {driver.sim.events}"
        assert driver.step()


@pytest.mark.integration
def test_a_recording_that_is_updated_during_a_script_keeps_its_remaining_steps(tmp_path):
    history, path = start_session(raft_session()).history, str(tmp_path / "run.swarm")
    recorder = Recorder.create_file(path, [history], header_of(history, "raft", PARAMS))
    while len(history.sim.commands) < 9:
        assert history.advance(NEVER, 1)
        recorder.write_updates()
    recorder.finish()
    recording, _ = open_own(path)
    assert list(recording.branches[0].later) == history.sim.pending != []
    assert_reproduces(recording)
    assert end_of(start_replay(recording)) == end_of(history)


@pytest.mark.integration
def test_typed_steps_are_rewound_branched_and_recorded(tmp_path):
    driver = start_session(raft_session(is_scripted=False))
    history, specs = driver.history, {spec.name: spec for spec in driver.sim.scenario.commands}
    history.advance(SECOND // 100, NEVER)
    for line in read_lines(SCRIPT, specs)[0]:
        driver.apply(parse(line.text, specs))
    driver.apply(parse("when s3 crashed unhold timers c-1"))
    digests = {}
    while driver.step():
        digests[driver.sim.events] = driver.sim.digest
    assert logs(driver.sim) == [[3], [3, 3, 4], [3, 3, 5]]
    for index in sorted(digests, reverse=True):
        history.go_to(index)
        assert (driver.sim.events, driver.sim.digest) == (index, digests[index])
    history.go_to(30)
    driver.branch_off([timed for timed in driver.future_commands() if "crash s2" not in str(timed)])
    end_of(history)
    assert history.branch.number == 2 and not any("crash s2" in text for text in driver.sim.commands)
    path = str(tmp_path / "run.swarm")
    Recorder.create_file(path, [history], header_of(history, "raft", PARAMS)).finish()
    recording, _ = open_own(path)
    assert_reproduces(recording)
    replay = start_replay(recording)
    go_to(replay, recording.last_digest(1), 1)
    assert replay.sim.digest == digests[max(digests)]


@pytest.mark.integration
def test_a_variation_keeps_the_steps_that_have_not_run():
    session = raft_session()
    driver = start_session(session)
    driver.history.advance(NEVER, 30)
    varied = vary_parameter(type(driver.sim.scenario), session, timed_commands(driver.history), "keys", "5")
    _, both = start_variation(driver, varied)
    assert end_of(both.sides[0]) == end_of(driver.history)


@pytest.mark.integration
def test_a_headless_run_with_steps_is_recorded_and_verified(tmp_path, capsys):
    path = str(tmp_path / "run.swarm")
    options = [f"-p{name}={value}" for name, value in PARAMS.items()]
    (script := tmp_path / "script.txt").write_text(SCRIPT, encoding="utf-8")
    output = command_output(capsys, "run", "raft", *options, "--script", str(script), "--record", path)
    assert "no events are left, and " in output
    assert "is complete and was not changed" in command_output(capsys, "replay", path, "--verify")
