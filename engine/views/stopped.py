"""Decides how views show a stopped agent: one that has crashed, has failed or is frozen.

A stopped agent keeps its attributes until it restarts, so they still describe what it was doing. No view shows it
working, holding, sending or serving as a reference. `Simulation.alive` does not suit views: it includes frozen agents.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from engine.base.duration import seconds
from engine.base.tone import Health, Tone
from engine.base.viewdata.main_view import Words
from engine.base.viewdata.panes import AgentRow
from engine.declarations.agent import Agent
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.views.memoize import memoize

if TYPE_CHECKING:
    from engine.simulation import Simulation


STOP_KINDS = (*DOWN_KINDS, FaultKind.FREEZE)


class StoppedState(NamedTuple):
    """The word that replaces the state of a stopped agent, and its tone."""

    text: str
    tone: Tone


def stopped_state(sim: Simulation, agent: int) -> StoppedState | None:
    """Return `crashed`, `failed` or `frozen` as the state of `agent`, or None if it is running."""
    if sim.is_up(agent):
        return None
    health = sim.health(agent)
    return StoppedState(str(health), "warn" if health == Health.FROZEN else "bad")


def stopped_label(sim: Simulation, agent: int) -> StoppedState | None:
    """Return `down` or `frozen`, for a narrow label or a sentence such as `w-1 is down`. Return None if it runs."""
    state = stopped_state(sim, agent)
    return state._replace(text="down") if state and sim.lifecycle.is_down(agent) else state


def running[A: Agent](sim: Simulation, kind: type[A]) -> list[A]:
    """Return the agents of the class `kind` that have neither stopped nor left."""
    return [agent for agent in sim.alive(kind) if sim.is_up(agent.id)]


def running_until(sim: Simulation, agent: int) -> int:
    """Return the time (µs) at which `agent` stopped, or the current time if it is running."""
    time = sim.now
    for span in () if sim.is_up(agent) else reversed(_stops(sim).get(agent, [])):
        if span.end_time >= time:  # a crash can follow a freeze
            time = span.start.time
    return time


def running_periods(sim: Simulation, agent: int, start: int, end: int) -> list[tuple[int, int]]:
    """Return the parts of the period from `start` to `end` (µs) in which `agent` was not stopped.

    An agent that is stopped now counts as stopped in the future too.
    """
    periods = []
    for span in _stops(sim).get(agent, ()):
        if span.start.time < end and span.end_time > start:
            if start < span.start.time:
                periods.append((start, span.start.time))
            start = span.end_time
    return [*periods, (start, end)] if start <= end else periods


@memoize(lambda sim: (sim.restores, sim.fault_log.spans.changes))
def _stops(sim: Simulation) -> dict[int, list[FaultSpan]]:
    """Return the recorded crashes, failures and freezes of each agent, oldest first."""
    stops: dict[int, list[FaultSpan]] = {}
    for span in sim.fault_log.spans.between(0, sim.now, *STOP_KINDS):
        stops.setdefault(span.target, []).append(span)
    return stops


def without_activity(sim: Simulation, row: AgentRow) -> AgentRow:
    """Return `row`. If its agent has stopped, replace the state, and clear the load and the activity columns."""
    state = stopped_state(sim, row.id)
    if state is None:
        return row
    cleared = {index for index, column in enumerate(type(sim.scenario).columns) if column.is_activity}
    cells = tuple(["" if index in cleared else cell for index, cell in enumerate(row.cells)])
    return replace(row, state=state.text, tone=state.tone, cells=cells, load=None, category="")


def with_stop_time(sim: Simulation, agent: int, details: Words) -> Words:
    """Return the `details` of `agent`. If it has stopped, their title says how and when."""
    for span in sim.fault_log.spans.active(*STOP_KINDS):
        if span.target == agent:
            return replace(details, title=f"{details.title} ({sim.health(agent)} at {seconds(span.start.time):,.1f}s)")
    return details
