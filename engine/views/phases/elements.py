"""Builds the common parts of all phase diagrams: the choice of an item, the lanes, the rules and the times."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING, Any

from engine.base.duration import NEVER
from engine.base.viewdata.main_view.phase_diagram import DiagramLane
from engine.declarations.stories import screen_time
from engine.runtime.topology.connectivity import reachability
from engine.views.stopped import stopped_state

if TYPE_CHECKING:
    from engine.simulation import Simulation

HOLD_S = 0.25  # on the screen, from the end of one item to the choice of the next
PERIOD_S = 10  # on the screen; the choices are repeated from the start of the previous period


def followed_item[Span: tuple[Any, int, int]](
    sim: Simulation, open_after: Callable[[int], list[Span]], late: float = NEVER
) -> Span | None:
    """Follow an item to its end, hold it briefly, and go on to the oldest if it is `late` µs old, or else the newest.

    A span is an item, and the times (µs) of its start and its end.
    `open_after` returns the items that had not ended at a time, oldest first. The newest has the most votes still to
    collect. The choice depends only on the run, so a rewind repeats it.
    """
    period, hold = screen_time(sim, PERIOD_S), screen_time(sim, HOLD_S)
    free = (sim.now // period - 1) * period
    items, followed = open_after(free), None
    if not items:
        return next(reversed(open_after(-1)), None)
    while free <= sim.now and (items := [one for one in items if one[2] > free]):
        begun = [one for one in items if one[1] <= free]
        followed = begun[-1] if begun and free - begun[0][1] <= late else items[0]
        free = followed[2] + hold
    return followed


def diagram_lanes(sim: Simulation, roles: dict[int, str], leader: int | None = None) -> list[DiagramLane]:
    """Return a lane for each agent in `roles`, by side of the partition. A stopped agent's state replaces its role."""
    groups = reachability(sim.present(), sim.topology, sim.network.cuts).groups if sim.network.cuts else ()
    sides, present = {agent: min(members) for members in groups for agent in members}, sim.present()
    lanes = []
    for agent, role in roles.items():
        stopped = stopped_state(sim, agent)
        word = "left" if agent not in present else stopped.text if stopped else role
        lanes.append(
            DiagramLane(agent, sim.names[agent], word, sim.health(agent), agent == leader, sides.get(agent, 0))
        )
    return sorted(lanes, key=lambda lane: lane.side)


def quorum_rules(needed: int, voters: int) -> tuple[str, ...]:
    """Return the wordings of the rule of a phase that needs a quorum of votes."""
    return f"needs {needed} of {voters}", f"needs {needed}"


def durations(starts: Sequence[int]) -> list[int | None]:
    """Return the time (µs) from each of the `starts` to the next, or None if either of them is NEVER."""
    return [end - start if start <= end < NEVER else None for start, end in pairwise(starts)]
