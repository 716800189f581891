"""Helpers for tests that write or replay recordings."""

from app.runs.recordings.check import check
from app.runs.recordings.header import RecordingHeader
from app.runs.recordings.loader import open_own
from app.runs.recordings.replay import go_to, start_replay
from app.runs.rewinding.branches import DigestMark


def header_of(history, scenario="gossip", params=None):
    return RecordingHeader(scenario, history.sim.scenario, params or {}, history.sim.seed)


def assert_reproduces(recording):
    """Assert that both the check and a seek through the opened recording reach every recorded digest."""
    report = check(recording).report
    assert report.is_clean, (
        report.describe(),
        [row for one in report.changed for row in one.rows() if row.is_changed],
    )
    for side, run in enumerate(recording.runs):
        history = start_replay(recording, side=side)
        for branch in run.branches:
            for _, mark in branch.marks:
                go_to(history, mark, branch.number)
                assert DigestMark(history.sim.events, history.sim.now, history.sim.digest) == mark


def recorded_violations(file):
    """Replay the recording `file` to its end, and return the violations by invariant."""
    recording, branch = open_own(file)
    history = start_replay(recording, branch)
    go_to(history, recording.last_digest(branch, 0), branch)
    return history.sim.invariant_checker.broken
