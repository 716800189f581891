"""Gives each agent a numbered seat in a picture, which it keeps while others join and leave."""

from __future__ import annotations

from heapq import heappop, heappush
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from engine.simulation import Simulation


def newcomer_seats(sim: Simulation) -> dict[int, int]:
    """Return the seat of each present agent that joined after the start: the lowest that was free at that time.

    An agent of the start has the seat of its id.
    """
    joined, departures = sim.lifecycle.joined, sim.lifecycle.departures
    # Within one moment, joins come first, so that a later departure in that moment does not move a newcomer.
    changes = sorted(
        [(time, False, agent) for agent, time in joined.items()]
        + [(time, True, agent) for agent, time in departures.items()]
    )
    seats: dict[int, int] = {}
    free: list[int] = []
    unused = len(sim.names) - len(joined)
    for _, is_departure, agent in changes:
        if is_departure:
            heappush(free, seats.pop(agent, agent))
        elif free:
            seats[agent] = heappop(free)
        else:
            seats[agent] = unused
            unused += 1
    return seats
