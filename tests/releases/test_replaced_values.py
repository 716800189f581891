"""Files with a parameter value that 2.0.0 replaced. `test_recordings.py` and `test_links.py` verify its recordings."""

import json
import shutil

import pytest

from app.runs.exercises.reader import parse_exercise
from app.runs.links.reader import read_link
from app.runs.live.launch import start_session
from app.runs.live.saving.recent import RecentRun
from app.runs.live.saving.recording import LiveRecording
from app.runs.live.session import Bookmark, Replay, Session
from app.runs.recordings.loader import open_own
from app.ui.screens.menu.launchers import UNCHANGED, SavedRunLauncher
from tests.support.paths import RELEASES

pytestmark = [pytest.mark.integration, pytest.mark.uses("pbft", "scaling", "gossip", "voting")]

RELEASE = RELEASES / "c3a8b3b4"
NOTICE = "These parameters do not fit together, so the run uses max_workers=6."


def digests_in(folder):
    rows = map(json.loads, (folder / "results.jsonl").read_bytes().splitlines())
    return {(*row["params"].values(), row["seed"]): row["digest"] for row in rows}


@pytest.mark.parametrize(
    ("name", "replaced"),
    [
        ("pbft-timeout", "timeout=0.1 used timeout=0.4"),
        ("scaling-workers", "used workers=2"),
        ("voting-weights", "used voters=3"),
    ],
)
def test_a_sweep_resumes_with_the_values_that_ran_and_names_them(name, replaced, run_cli, tmp_path):
    folder = shutil.copytree(RELEASE / "sweeps" / name, tmp_path / name)
    released = digests_in(folder)
    (folder / "results.jsonl").write_bytes((folder / "results.jsonl").read_bytes().splitlines(keepends=True)[0])
    for _ in range(2):
        assert replaced in run_cli(f"sweep {folder} --jobs 1 --json").err
        assert digests_in(folder) == released


def test_a_new_sweep_uses_its_values_and_adds_no_rows_to_those_that_had_others(run_cli, tmp_path):
    old = shutil.copytree(RELEASE / "sweeps/pbft-timeout", tmp_path / "old")
    command = "sweep pbft --preset demo -p timeout=0.1,0.2,1 --seeds 2 --until 3 --jobs 1 --json --out"
    assert "timeout=0.1 used timeout=0.4" in run_cli(f"{command} {old}", 2).err
    run_cli(f"{command} {tmp_path / 'new'}")
    assert run_cli(f"sweep {tmp_path / 'new'} --jobs 1 --json").err == ""
    assert [len(set(digests_in(folder).values())) for folder in (old, tmp_path / "new")] == [4, 6]


@pytest.mark.parametrize(
    "options",
    [
        "pbft -p timeout=0.1",
        "scaling -p workers=1",
        "scaling --preset demo -p workers=12",
        f"gossip --preset demo -p trust=True -p update_interval=0.0 -p topology={RELEASE / 'inputs/ring.edges'}",
    ],
)
def test_a_new_recording_is_not_migrated_to_another_run(options, run_cli, tmp_path):
    run_cli(f"run {options} --until 3 --record {tmp_path / 'new.swarm'}")
    assert "the replay matches" in run_cli(f"replay {tmp_path / 'new.swarm'} --verify").out


def test_a_resumed_tutorial_is_saved_with_the_values_that_ran():
    recording, _ = open_own(str(RELEASE / "recordings/pbft-short-timeout.swarm"))
    written = {**recording.params, "timeout": "0.1"}
    session = Session("pbft", written, recording.seed, bookmark=Bookmark(0, 0), replay=Replay(recording))
    assert "param timeout=0.4" in LiveRecording(start_session(session), session, pytest.fail).header.lines(None)


def test_a_typed_link_uses_its_value():
    session = read_link("#pbft?timeout=0.1")
    assert (start_session(session).sim.params.timeout_us, session.notice) == (100_000, "")


def test_a_typed_link_opens_with_values_that_a_command_refuses():
    session = read_link("#scaling?workers=6&max_workers=4")
    assert (start_session(session).sim.params.max_workers, session.notice) == (6, NOTICE)


def test_a_listed_run_opens_with_values_that_a_command_refuses():
    run = RecentRun("scaling", "Scaling", 1, 0.0, {"workers": "6", "max_workers": "4"})
    session = SavedRunLauncher(run).session(UNCHANGED)
    assert (start_session(session).sim.params.max_workers, session.notice) == (6, NOTICE)


def test_an_exercise_opens_with_values_that_a_command_refuses(run_cli):
    file = RELEASE / "exercises/low-maximum.exercise"
    assert f"line 4: {NOTICE}" in run_cli(f"check {file}").err


def test_an_exercise_uses_its_value():
    text = "swarmscope exercise 1\nscenario: pbft\nparameters: timeout=0.1\n\nstep: Watch\nuntil: time >= 1s\n"
    exercise = parse_exercise(text, "short.exercise")
    assert (exercise.tutorial.params, exercise.warnings) == ({"timeout": "0.1"}, ())
