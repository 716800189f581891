"""What agents were at over time, from what the run has sampled: it is right after going back, as all samples are."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Mapping, Sequence

from engine.simulation import Simulation
from engine.views.stage import Lifeline, Lifelines, LifeState, StateSpan
from engine.views.tone import Tone

ALIKE = re.compile(rb"([^\0])\1*", re.DOTALL)  # samples in a row that say the same


def lifelines(
    sim: Simulation,
    title: str,
    legend: Sequence[LifeState],
    agents: Sequence[int],
    window: int,
    notes: Mapping[int, tuple[str, Tone]] | None = None,
    weights: Mapping[int, int] | None = None,
) -> Lifelines:
    """The lifelines of some agents over the last `window` µs, by what `Scenario.states` says: 1 is the legend's first
    entry. `notes` has a few words and their tone for an agent; those with the highest `weights` stay where not all have
    room."""
    notes, weights = notes or {}, weights or {}
    found = stretches(sim, agents, sim.now - window)
    lines = [
        Lifeline(agent, sim.names[agent], found[agent], *notes.get(agent, ("", "dim")), weights.get(agent, 0))
        for agent in agents
        if found[agent]
    ]
    return Lifelines(title, tuple(legend), tuple(lines), sim.now, window)


def stretches(sim: Simulation, agents: Sequence[int], since: int) -> dict[int, tuple[StateSpan, ...]]:
    """What agents were at from a time on (µs) until now, as far as it was sampled."""
    series, many = sim.series, len(sim.agents)
    first = max(0, bisect_right(series.times, since) - 1)
    times = [*series.times[first:], sim.now, sim.now]
    rows = [*series.states[first:], sim.scenario.states(sim)]
    whole = b"".join([row.ljust(many, b"\0") for row in rows])  # of those who had not come yet
    return {
        agent: tuple([StateSpan(times[a], times[b], state[0] - 1) for state, a, b in _runs(whole[agent::many])])
        for agent in agents
    }


def _runs(states: bytes) -> list[tuple[bytes, int, int]]:
    """Each state with the places from which and up to which it lasts."""
    return [(found[1], found.start(), found.end()) for found in ALIKE.finditer(states)]
