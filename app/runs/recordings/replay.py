"""Turn a recording into histories that can be played, rewound and branched."""

import time
from collections.abc import Callable
from contextlib import suppress

from app.runs.recordings.recording import RecordedBranch, Recording
from app.runs.rewinding.branches import Branch, BranchTree, DigestMark, Input, Position
from app.runs.rewinding.history import History
from engine.base.commands.vocabulary import Stop
from engine.base.errors import CommandError
from scenarios.launch import launch_side


def start_replay(
    recording: Recording,
    number: int = 1,
    side: int = 0,
    clock: Callable[[], float] = time.perf_counter,
    *,
    record: bool = True,
) -> History:
    """Return one run of `recording` at its start, with all its branches, on branch `number`.

    `clock` times seeks. Without `record`, the run takes no samples for charts.
    """
    run = recording.runs[side]
    sim = launch_side(recording.kind, recording.params, recording.seed, side, record=record)
    for condition in run.stops:
        with suppress(CommandError):  # `check` warns about it.
            sim.apply(Stop(condition))
    for key, attachment in recording.attachments.items():
        sim.attachments.add(key, attachment)
    history = History(sim, clock)
    tree = history.tree
    for recorded in run.branches:
        tree.branches[recorded.number] = _build_branch(tree, recorded)
    history.seek_start(tree.branches[number], index=0)
    return history


def start_all_replays(
    recording: Recording, number: int = 1, clock: Callable[[], float] = time.perf_counter
) -> tuple[History, ...]:
    """Return every run of `recording` at its start: one, or one for each side."""
    return tuple(start_replay(recording, number, side, clock) for side in range(len(recording.runs)))


def go_to(history: History, mark: DigestMark, number: int) -> None:
    """Move `history` to the moment of `mark` on branch `number`."""
    history.seek(history.tree.branches[number], index=mark.events, now=mark.now)


def _build_branch(tree: BranchTree, recorded: RecordedBranch) -> Branch:
    """Build the branch that `recorded` describes. Its parent must be in `tree`."""
    start = Position(0, 0, 0)
    given: list[Input] = []
    executed: list[str] = []
    if recorded.parent:
        parent = tree.branches[recorded.parent]
        given = [entry for entry in parent.given if not entry.is_for_later][: recorded.shared]
        start = Position(recorded.events, recorded.now, len(given))
        executed = parent.executed[: recorded.shared]
    end = recorded.end
    given += map(Input.from_recording, recorded.commands)
    given += [Input(end.events, end.now, timed) for timed in recorded.later]
    return Branch(
        recorded.number,
        recorded.parent,
        start,
        given,
        executed + [str(timed) for timed in recorded.commands],
        recorded.shared,
        events=end.events,
        now=end.now,
        end=end if recorded.marks else None,
        marks=[(recorded.shared + commands, mark) for commands, mark in recorded.marks[:-1]],
        pending=recorded.later,
        results=recorded.results and recorded.results[1],
        external=tree.branches[1].external,
    )
