"""Grade a recording against a tutorial: how many of its steps the run completed."""

from app.runs.live.launch import combine_runs
from app.runs.live.tutorials.runner import MAX_STEP_EVENTS, TutorialRunner
from app.runs.live.tutorials.timeline import locate_recorded_commands
from app.runs.recordings.recording import Recording
from app.runs.recordings.replay import start_all_replays
from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import awaited_actions

MAX_BRANCHES = 8
"""Only the last branches are graded."""


def count_completed_steps(recording: Recording, tutorial: Experiment) -> int:
    """Return how many consecutive steps of `tutorial` the best branch completes.

    A step with a command counts only if the recording has that command. Reading a step or pressing a key leaves no
    trace in a recording, so such steps count as completed.
    """
    best = 0
    for branch in reversed(recording.branches[-MAX_BRANCHES:]):
        best = max(best, _count_completed_in_branch(recording, branch.number, tutorial))
        if best == len(tutorial.steps):
            break
    return best


def _count_completed_in_branch(recording: Recording, number: int, tutorial: Experiment) -> int:
    max_events = MAX_STEP_EVENTS * len(tutorial.steps)
    histories = start_all_replays(recording, number)
    for history in histories:
        locate_recorded_commands(history, max_events)
    runs = combine_runs(recording.kind, recording.params, histories, lambda: 0.0)
    end = recording.last_digest(number)
    last_event = min(end.events, max_events)
    runner = TutorialRunner(runs, tutorial, is_replay=True)
    while attempt := runner.attempt:
        for action in awaited_actions(attempt.step):
            attempt.handle_key(action)
        # Side-by-side followers can have events after the first run's last one, so there the time is the limit.
        limit = max_events if len(histories) > 1 else last_event
        runner.fast_forward(limit - runner.sim.events, until=end.now)
        if not runner.is_step_complete:
            break
        runner.next_step()
    return runner.number
