"""Validates a script for a running simulation: each line is parsed and tried on a copy before anything is executed."""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from app.runs.live.pacing.runs import Runs
from engine.base.commands.grammar import parse, sequence_lines
from engine.base.commands.specs import CommandSpec
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.errors import CommandError
from engine.base.lines import split_lines
from engine.declarations.exceptions import SCENARIO_ERRORS

SEEK_BUDGET_S = 0.5  # the time budget for bringing the copy to the current position


class ScriptLine(NamedTuple):
    """A script line with a command: its number (from 1), its text and the parsed command."""

    number: int
    text: str
    timed: ScheduledCommand


def read_lines(text: str, own: Mapping[str, CommandSpec]) -> tuple[list[ScriptLine], list[CommandError]]:
    """Parse the script `text`. Return its valid lines, and an error for each invalid one.

    The text of a line that follows a step starts with `then`, so that it can be run like a typed command.
    """
    lines, errors = [], []
    for number, line in enumerate(split_lines(text), 1):
        try:
            timed = parse(line, own, typed=True)
        except CommandError as error:
            error.line = number
            errors.append(error)
        else:
            if timed is not None:
                lines.append(ScriptLine(number, line, timed))
    sequenced = sequence_lines(line.timed for line in lines)
    return [
        line if timed == line.timed else ScriptLine(line.number, f"then {line.text}", timed)
        for line, timed in zip(lines, sequenced, strict=True)
    ], errors


def dry_run_script(lines: Iterable[ScriptLine], runs: Runs) -> list[CommandError]:
    """Return the errors that `lines` would cause if they ran now, in order.

    The result is empty for side-by-side runs, and if a copy of the run cannot reach the current position in time.
    """
    if len(runs.histories) > 1:
        return []
    history, now = runs.history, runs.history.sim.now
    trial = history.clone()
    trial.seek_start(history.branch, index=history.sim.events)
    if not trial.seek_step(index=history.sim.events, budget_s=SEEK_BUDGET_S):
        return []
    trial.advance_clock(now)
    errors = []
    for line in lines:
        try:
            trial.sim.apply(line.timed)
        except CommandError as error:
            error.line = line.number
            errors.append(error)
        except SCENARIO_ERRORS:  # the real run will report this
            break
    return errors
