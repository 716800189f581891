"""Builds the wordings in which the Agents pane says what an agent does or waits for."""

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from msgspec.structs import replace

from engine.base.viewdata.panes import CUT_OFF, AgentRow, Concern
from engine.declarations.agent import Agent
from engine.declarations.stories import rules_of
from engine.simulation import Simulation
from engine.views.memoize import memoize

BEHIND = "behind"
WAITING = "waiting"

RowFunction = Callable[..., AgentRow]


class Activity(NamedTuple):
    """The `wordings` and the `concern` of an agent's row. The last text has no name and no number."""

    texts: tuple[str, ...]
    concern: Concern = Concern.NONE


def with_activities(state_row: RowFunction, describe: Callable[[Any], Mapping[int, Activity]]) -> RowFunction:
    """Return an `agent_row` that adds to each `state_row` the activity that `describe` gives for that agent's id.

    The words state the rules of the scenario that declares the result, so a subclass with other rules gets none.
    """

    @memoize()
    def activities(sim: Simulation) -> Mapping[int, Activity]:
        declared = vars(rules_of(type(sim.scenario))).get("agent_row")
        return describe(sim) if getattr(declared, "__func__", None) is agent_row else {}

    def agent_row(sim: Simulation, agent: Agent) -> AgentRow:
        row, activity = state_row(sim, agent), activities(sim).get(agent.id)
        return replace(row, wordings=activity.texts, concern=activity.concern) if activity else row

    return agent_row


def ordinary(category: str, *texts: str) -> Activity:
    """Return the activity of an agent that works normally. `category` is also its shortest text."""
    return Activity((*texts, category))


def waits(*texts: str) -> Activity:
    """Return the activity of an agent that waits for longer than usual."""
    return Activity((*texts, WAITING), Concern.WAITS)


def differs(category: str, *texts: str) -> Activity:
    """Return the activity of an agent that differs from its peers. `category` is also its shortest text."""
    return Activity((*texts, category), Concern.DIFFERS)


def cut_off(activity: Activity, *brief: str) -> Activity:
    """Return `activity` for an agent that a partition separates from the peers that it needs.

    Where both facts do not fit, the row has one of the `brief` texts, or else says only that the agent is cut off.
    """
    return differs(CUT_OFF, *[f"{CUT_OFF}, {text}" for text in activity.texts if text != WAITING], *brief)
