"""Faults of single protocol messages."""

from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour
from scenarios.interop.protocol.messages.a2a import AgentCard, AgentSkill, ArtifactUpdate
from scenarios.interop.protocol.messages.anp import AgentDescription
from scenarios.interop.protocol.messages.mcp import ToolResult
from scenarios.interop.protocol.profiles import SKILLS


@will(
    "claim a false skill", when="it is discovered", detail="its agent card or signed description is altered in transit"
)
class Tampered(Misbehaviour):
    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        if isinstance(message, AgentCard):
            return message.but(skills=(*message.skills, AgentSkill.named(_other_skill(message.skills[0].id))))
        if isinstance(message, AgentDescription):
            return message.but(category=_other_skill(message.category))
        return message


@will("leave out its artifacts", when="it streams", detail="the task then completes without a result")
class DropsArtifacts(Misbehaviour):
    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return None if isinstance(message, ArtifactUpdate) else message


@will("drop the first result of each call", detail="it still runs the tool")
class DropsResults(Misbehaviour):
    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return None if isinstance(message, ToolResult) and message.id.endswith("/1") else message


def _other_skill(skill: str) -> str:
    return next(other for other in SKILLS if other != skill)


MISBEHAVIOURS: tuple[Misbehaviour, ...] = (
    Tampered(role="remote-agent", breaks=("tasks-complete",)),
    DropsArtifacts(role="remote-agent", breaks=()),
    DropsResults(role="tool-server", breaks=()),
)
