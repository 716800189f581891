"""Builds the rows of the Agents pane."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.tone import Tone
from engine.base.viewdata.formatting import format_metric
from engine.base.viewdata.panes import AgentRow
from engine.declarations.agent import Agent
from engine.declarations.authoring.overrides import declared_by
from engine.views.stopped import without_activity

if TYPE_CHECKING:
    from engine.simulation import Simulation


def row_of(
    sim: Simulation,
    agent: Agent,
    state: str,
    *cells: object,
    tone: Tone = "plain",
    load: float | None = None,
    category: str = "",
) -> AgentRow:
    """Return the row of `agent` with a short `state`, one cell per column of the scenario, and its `load` (0 to 1)."""
    texts = tuple([str(cell) for cell in cells])
    return AgentRow(agent.id, agent.name, agent.role, sim.health(agent.id), state, texts, load, tone, category=category)


def plain_row(sim: Simulation, agent: Agent) -> AgentRow:
    """Return the default row of `agent`: its title or health, and the attributes that the scenario's columns name."""
    scenario, health = sim.scenario, sim.health(agent.id)
    title = next((one.name for one in declared_by(scenario).titles if one.holds(sim, agent)), str(health))
    cells = tuple([format_metric(getattr(agent, column.key, None)) for column in scenario.columns])
    return AgentRow(agent.id, agent.name, agent.role, health, title, cells)


def shown_row(sim: Simulation, agent: int) -> AgentRow:
    """Return the row of `agent` as every pane shows it."""
    instance = sim.agent(agent)
    return without_activity(sim, sim.declared.agent_row(sim, instance) or plain_row(sim, instance))
