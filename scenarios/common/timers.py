"""The error for a timer that an agent does not handle."""

from collections.abc import Hashable

from engine.base.errors import ScenarioError
from engine.declarations.agent import Agent


def unknown_timer(agent: Agent, name: Hashable) -> ScenarioError:
    """Return the error that `agent.on_timer` raises if it has no case for the timer `name`."""
    return ScenarioError(f"{type(agent).__name__} does not handle the timer {name!r}; add a case to its on_timer")
