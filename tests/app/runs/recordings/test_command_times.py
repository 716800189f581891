"""An `at event` command keeps its time when the replay produces other events, wherever it came from."""

import re

import pytest

from app.runs.recordings.check import check
from app.runs.recordings.reader import parse_recording
from app.runs.recordings.replay import start_replay
from tests.support.recordings import assert_reproduces

pytestmark = pytest.mark.integration


def command_times(recording):
    """Return the time in µs at which a replay executes each command."""
    history = start_replay(check(recording).recording)
    times = []
    while len(times) < len(recording.branches[0].commands) and history.advance(history.branch.now, 1):
        if len(history.sim.commands) > len(times):
            times.append(history.sim.now)
    return times


def assert_times_survive_another_latency(text):
    recording = parse_recording(text)
    assert_reproduces(recording)
    assert any(timed.after for timed in recording.branches[0].commands)
    changed = parse_recording(re.sub(r"param latency=.*", "param latency=90ms", text))
    assert check(changed).report.mismatches
    assert command_times(changed) == command_times(recording)


def test_the_commands_of_a_script(run_cli, write, tmp_path):
    script = write("faults.txt", "at event 300 crash c-01\nat event 301 crash c-02\nat event 1500 restart c-01\n")
    run_cli(f"run streams --until 12 --script '{script}' --record '{tmp_path / 'run.swarm'}'")
    assert_times_survive_another_latency((tmp_path / "run.swarm").read_text(encoding="utf-8"))


def test_the_commands_that_a_search_found(run_cli, faulty, tmp_path):
    run_cli(f"hunt {faulty} --jobs 1 --exhaustive 2 --record found.swarm", status=1)
    lines = (tmp_path / "found.swarm").read_text(encoding="utf-8").splitlines()
    numbered = {at: int(found[1]) for at, line in enumerate(lines) if (found := re.match(r"at event ([1-9]\d*)", line))}
    assert numbered
    for at, events in numbered.items():
        assert lines[at - 1].startswith(f"digest {events} ")
