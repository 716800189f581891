"""The commands that a run has executed, in the forms that repeat it.

The list is not a script. A script schedules all its lines at the start, so a `cancel` would remove the later ones.
"""

from collections.abc import Container, Sequence

from msgspec.structs import replace

from engine.base.commands.vocabulary import Cancel, ScheduledCommand
from engine.simulation import Simulation
from scenarios.launch import read_script


def executed_commands(sim: Simulation) -> list[ScheduledCommand]:
    """Return the commands that `sim` has executed, each with its time or its event number, as in a recording."""
    return read_script("\n".join(sim.commands), type(sim.scenario))


def cancel_positions(executed: Sequence[ScheduledCommand]) -> list[int]:
    """Return the position of each `cancel` in `executed`."""
    return [position for position, timed in enumerate(executed) if isinstance(timed.command, Cancel)]


def without_commands(executed: Sequence[ScheduledCommand], omitted: Container[int]) -> list[ScheduledCommand]:
    """Return `executed` without the positions in `omitted`. Each was an event, so later event numbers decrease."""
    kept: list[ScheduledCommand] = []
    for position, timed in enumerate(executed):
        if position not in omitted:
            shift = position - len(kept)
            kept.append(timed if timed.after is None else replace(timed, after=timed.after - shift))
    return kept
