"""Builds lifelines, each agent's state over time, from the run's samples. They stay correct after a rewind."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

from msgspec.structs import replace

from engine.base.tone import Health, Tone
from engine.base.viewdata.main_view import Lifeline, Lifelines, LifeState, Period, StateSpan
from engine.views.faults import side_labels

if TYPE_CHECKING:
    from engine.simulation import Simulation

_EQUAL_RUN = re.compile(rb"([^\0])\1*", re.DOTALL)  # consecutive samples with the same non-zero state


def lifelines(
    sim: Simulation,
    title: str,
    legend: Sequence[LifeState],
    agents: Sequence[int],
    window: int,
    notes: Mapping[int, tuple[str, Tone]] | None = None,
    weights: Mapping[int, int] | None = None,
) -> Lifelines:
    """Return the lifelines of `agents` over the last `window` µs. State 1 of `Scenario.states` is the first entry of
    `legend`.

    `notes` gives a short text and tone for an agent. If not all agents fit, those with the highest `weights` are shown.
    """
    notes, weights = notes or {}, weights or {}
    spans = state_spans(sim, agents, sim.now - window)
    lines = [
        Lifeline(agent, sim.names[agent], spans[agent], *notes.get(agent, ("", "dim")), weights.get(agent, 0))
        for agent in agents
        if spans[agent]
    ]
    return Lifelines(title, tuple(legend), tuple(lines), sim.now, window)


def with_faults(sim: Simulation, part: Lifelines) -> Lifelines:
    """Return `part` with a period for each partition, and with each agent's side and Byzantine fault by its name."""
    partitions = [
        Period(outage.start, sim.now if outage.end < 0 else outage.end, "partition", "bad")
        for outage in sim.network.outages
        if outage.end < 0 or outage.end > sim.now - part.window
    ]
    sides = side_labels(sim)
    lines = [
        replace(line, side=sides.get(line.id, ""), is_byzantine=sim.health(line.id) == Health.BYZANTINE)
        if line.name
        else line
        for line in part.lines
    ]
    return replace(part, lines=tuple(lines), periods=(*part.periods, *partitions))


def state_spans(sim: Simulation, agents: Sequence[int], since: int) -> dict[int, tuple[StateSpan, ...]]:
    """Return the sampled state spans of each of `agents`, from `since` (µs) until now."""
    series, count = sim.series, len(sim.agents)
    first = max(0, bisect_right(series.times, since) - 1)
    times = [*series.times[first:], sim.now, sim.now]
    rows = [*series.states[first:], sim.declared.states(sim)]
    samples = b"".join([row.ljust(count, b"\0") for row in rows])  # pad for agents that had not joined yet
    return {
        agent: tuple(
            [StateSpan(times[a], times[b], state[0] - 1) for state, a, b in _equal_state_runs(samples[agent::count])]
        )
        for agent in agents
    }


def _equal_state_runs(states: bytes) -> list[tuple[bytes, int, int]]:
    """Return (state, start index, end index) for each run of equal `states`."""
    return [(match[1], match.start(), match.end()) for match in _EQUAL_RUN.finditer(states)]
