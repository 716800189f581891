"""Names a manager as the Events pane does."""

from engine.declarations.agent import Agent
from scenarios.scaling.protocol.messages import COORDINATOR


def manager_name(manager: Agent, *, starts_sentence: bool = False) -> str:
    """Return `the coordinator`, or the name of a team lead."""
    if manager.id != COORDINATOR:
        return manager.name
    return "The coordinator" if starts_sentence else "the coordinator"
