"""Faults of single protocol messages."""

from __future__ import annotations

from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.misbehaviour import Misbehaviour
from scenarios.interop.messages.a2a import AgentCard, AgentSkill, ArtifactUpdate
from scenarios.interop.messages.anp import AgentDescription
from scenarios.interop.messages.mcp import ToolResult
from scenarios.interop.profiles import SKILLS


class Tampered(Misbehaviour):
    """has its agent card or signed description altered in transit, to claim a skill that it lacks"""

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        if isinstance(message, AgentCard):
            return message.but(skills=(*message.skills, AgentSkill.named(_other_skill(message.skills[0].id))))
        if isinstance(message, AgentDescription):
            return message.but(category=_other_skill(message.category))
        return message


class DropsArtifacts(Misbehaviour):
    """leaves the artifact out of each stream, so that a task completes without a result"""

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return None if isinstance(message, ArtifactUpdate) else message


class DropsResults(Misbehaviour):
    """runs the tool, but drops the result of the first attempt at each call"""

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return None if isinstance(message, ToolResult) and message.id.endswith("/1") else message


def _other_skill(skill: str) -> str:
    return next(other for other in SKILLS if other != skill)


MISBEHAVIOURS: tuple[Misbehaviour, ...] = (
    Tampered(role="remote-agent", breaks=("tasks-complete",)),
    DropsArtifacts(role="remote-agent", breaks=()),
    DropsResults(role="tool-server", breaks=()),
)
