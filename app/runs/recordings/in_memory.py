"""Describes the branches of a live run as those of a recording, without writing a file."""

from app.runs.recordings.recording import RecordedBranch, RecordedRun
from app.runs.rewinding.branches import Branch, DigestMark
from app.runs.rewinding.history import History
from app.runs.rewinding.results import collect_results
from scenarios.launch import read_script


def recorded_run(history: History, label: str) -> RecordedRun:
    """Return all branches of `history`, as a recording of it would have them."""
    history.record_progress()
    branches = [_recorded_branch(history, branch) for branch in history.tree.branches.values()]
    return RecordedRun(label, tuple(branches), tuple(history.sim.stops.conditions))


def _recorded_branch(history: History, branch: Branch) -> RecordedBranch:
    shared = branch.executed_before
    commands = tuple(read_script("\n".join(branch.executed[shared:]), type(history.sim.scenario)))
    marks = [(executed - shared, mark) for executed, mark in branch.marks]
    if (end := history.end_mark(branch)) is not None:
        marks.append((len(commands), end))
    return RecordedBranch(
        branch.number,
        branch.parent,
        branch.start.events,
        branch.start.now,
        shared,
        commands,
        branch.pending,
        tuple(marks),
        (len(commands), history.final_results(branch)),
    )


def branch_at_position(history: History) -> RecordedBranch:
    """Return a further, empty branch that starts and ends where `history` is. It has the results of that moment."""
    sim, branches = history.sim, history.tree.branches
    parent = history.branch
    while parent.parent and (
        sim.events < parent.start.events or sim.now < parent.start.now or len(sim.commands) < parent.executed_before
    ):
        parent = branches[parent.parent]
    return RecordedBranch(
        max(branches) + 1,
        parent.number,
        sim.events,
        sim.now,
        len(sim.commands),
        commands=(),
        later=(),
        marks=((0, DigestMark(sim.events, sim.now, sim.digest)),),
        results=(0, collect_results(sim, history.branch.key_events)),
    )
