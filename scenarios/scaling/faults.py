"""How workers misbehave."""

from __future__ import annotations

from typing import Any

from engine.agent import Agent
from engine.misbehaviour import Misbehaviour
from scenarios.scaling.messages import Heartbeat, Result
from scenarios.scaling.worker import Worker

SLOW_BY = 8  # how many times longer a slow worker takes
COPIES = 3  # of each result, from a duplicator


class Slow(Misbehaviour):
    """a grey failure: beats as ever, and takes 8 times as long"""

    def working(self, agent: Agent, name: Any, delay: int) -> int:
        return SLOW_BY * delay if name == "done" else delay


class Hoarder(Misbehaviour):
    """takes tasks, beats, and never gets any done"""

    def begins(self, agent: Agent) -> None:
        agent.ctx.cancel_timer("done")

    def working(self, agent: Agent, name: Any, delay: int) -> int | None:
        return None if name == "done" else delay

    def ends(self, agent: Agent) -> None:
        if isinstance(agent, Worker) and agent.task is not None:
            agent.ctx.work("done", agent.duration(agent.task))


class Liar(Misbehaviour):
    """says that it is always busy, so that the pool grows for nothing"""

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return message.but(busy=1000) if isinstance(message, Heartbeat) else message


class Duplicator(Misbehaviour):
    """sends each result three times"""

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return [message] * COPIES if isinstance(message, Result) else message
