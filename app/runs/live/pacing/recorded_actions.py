"""Finds the latest action among the commands of a branch that was opened from a recording or a link.

Neither says which commands belong together. Each command therefore counts as one action, except that a fault and its
scheduled repairs count as one.
"""

from collections.abc import Sequence
from itertools import takewhile
from typing import NamedTuple

from app.runs.rewinding.branches import ForkPoint
from app.runs.rewinding.history import History
from engine.base.duration import NEVER


class RecordedAction(NamedTuple):
    """The commands of an action, and the position of each run just before it."""

    steps: list[str]
    points: tuple[ForkPoint, ...]


def latest_recorded_action(histories: Sequence[History]) -> RecordedAction:
    """Return the latest action on the current branch. At least one of `histories` must have a command there."""
    count = _count_latest_commands(histories[0]) if len(histories) == 1 else 1
    points = {one: _fork_point(one, len(one.branch.given) - count) for one in histories if one.branch.given}
    steps = {one: [str(entry.timed) for entry in one.branch.given[-count:]] for one in points}
    latest = max(points, key=lambda one: points[one].position.now)
    now = points[latest].position.now
    for one in histories:
        if steps.get(one) != steps[latest] or points[one].position.now != now:  # The action was on other sides.
            points[one] = _fork_point(one, len(one.branch.given), now)
    return RecordedAction(steps[latest], tuple([points[one] for one in histories]))


def _count_latest_commands(history: History) -> int:
    """Return the number of commands in the latest action of the branch."""
    given = history.branch.given
    scheduled = [entry.timed.command for entry in takewhile(lambda entry: entry.is_for_later, reversed(given))]
    fault = len(given) - len(scheduled) - 1
    if not scheduled or fault < 0:
        return 1

    def count_repairs(inputs: int) -> int:
        spans = history.after_inputs(inputs).sim.fault_log.spans
        return sum([bool(spans.ended_by(command)) for command in scheduled])

    are_its_repairs = count_repairs(fault) == 0 and count_repairs(fault + 1) == len(scheduled)
    return 1 + len(scheduled) if are_its_repairs else 1


def _fork_point(history: History, inputs: int, now: int = NEVER) -> ForkPoint:
    replay = history.after_inputs(inputs, now)
    return ForkPoint(replay.position, len(replay.sim.commands))
