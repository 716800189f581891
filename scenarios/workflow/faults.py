"""The Byzantine behaviours of workers."""

from __future__ import annotations

from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.misbehaviour import Misbehaviour
from scenarios.workflow import messages
from scenarios.workflow.mocks import EMPTY_RESULT
from scenarios.workflow.worker import WORK, Worker


class Hangs(Misbehaviour):
    """sends heartbeats but never finishes a task, so only TimeoutSeconds ends the task"""

    def begins(self, agent: Agent) -> None:
        agent.ctx.cancel_timer(WORK)

    def working(self, agent: Agent, name: Any, delay: int) -> int | None:
        return None if name == WORK else delay

    def ends(self, agent: Agent) -> None:
        if isinstance(agent, Worker) and agent.outcome is not None:
            agent.ctx.set_timer(WORK, agent.task_time)


class NewKeys(Misbehaviour):
    """makes up a new idempotency key for each call, so a retried task has its effect again"""

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return message.but(key=f"{agent.name} {agent.ctx.now}") if isinstance(message, messages.Call) else message


class Fabricates(Misbehaviour):
    """reports success without calling the service"""

    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        if not isinstance(message, messages.Assign):
            return message
        self.say(agent, sender, messages.Result(message.task.token, EMPTY_RESULT))
        return None


class Rejects(Misbehaviour):
    """votes no on every approval"""

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return False if question == "approve" else usual


MISBEHAVIOURS = (
    Hangs(role="worker", breaks=("executions-end",)),
    NewKeys(role="worker", breaks=("effect-once",)),
    Fabricates(role="worker", breaks=("result-has-effect",)),
    Rejects(role="worker", breaks=()),
)
