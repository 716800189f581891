"""The Byzantine behaviours of workers."""

from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour, report_action
from scenarios.scaling.protocol.messages import Heartbeat, Result
from scenarios.scaling.protocol.worker import Worker

SLOWDOWN = 8
RESULT_COPIES = 3


@will("take 8 times as long for its tasks", detail="it still sends heartbeats, which makes this a gray failure")
class Slow(Misbehaviour):
    def working(self, agent: Agent, name: Any, delay: int) -> int:
        return SLOWDOWN * delay if name == "done" else delay


@will("leave a task unfinished", when="it has one", detail="it still sends heartbeats")
class Hoarder(Misbehaviour):
    def begins(self, agent: Agent) -> None:
        if "done" in agent.ctx.timers:
            report_action(agent)
        agent.ctx.cancel_timer("done")

    def working(self, agent: Agent, name: Any, delay: int) -> int | None:
        return None if name == "done" else delay

    def ends(self, agent: Agent) -> None:
        if isinstance(agent, Worker) and agent.task is not None:
            agent.ctx.work("done", agent.task_duration(agent.task))


@will("report 100% utilization", when="it is less busy", detail="the pool then scales up needlessly")
class InflatesUtilization(Misbehaviour):
    name: str = "liar"

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return message.but(busy=1000) if isinstance(message, Heartbeat) else message


@will("send each result three times")
class Duplicator(Misbehaviour):
    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return [message] * RESULT_COPIES if isinstance(message, Result) else message


MISBEHAVIOURS = tuple([kind(role="worker") for kind in (Slow, Hoarder, InflatesUtilization, Duplicator)])
