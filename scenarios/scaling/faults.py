"""The Byzantine behaviours of workers."""

from __future__ import annotations

from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.misbehaviour import Misbehaviour
from scenarios.scaling.messages import Heartbeat, Result
from scenarios.scaling.worker import Worker

SLOWDOWN = 8
RESULT_COPIES = 3


class Slow(Misbehaviour):
    """a gray failure: sends heartbeats, but its tasks take 8 times as long"""

    def working(self, agent: Agent, name: Any, delay: int) -> int:
        return SLOWDOWN * delay if name == "done" else delay


class Hoarder(Misbehaviour):
    """accepts tasks and sends heartbeats, but never finishes a task"""

    def begins(self, agent: Agent) -> None:
        agent.ctx.cancel_timer("done")

    def working(self, agent: Agent, name: Any, delay: int) -> int | None:
        return None if name == "done" else delay

    def ends(self, agent: Agent) -> None:
        if isinstance(agent, Worker) and agent.task is not None:
            agent.ctx.work("done", agent.task_duration(agent.task))


class InflatesUtilization(Misbehaviour):
    """always reports 100% utilization, so that the pool scales up needlessly"""

    name: str = "liar"

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return message.but(busy=1000) if isinstance(message, Heartbeat) else message


class Duplicator(Misbehaviour):
    """sends each result three times"""

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return [message] * RESULT_COPIES if isinstance(message, Result) else message
