"""The Byzantine behaviours of workers."""

from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour, report_action, report_forgery
from scenarios.workflow.protocol import messages
from scenarios.workflow.protocol.outcome import EMPTY_RESULT
from scenarios.workflow.protocol.worker import WORK, Worker


@will("hang", when="it has a task", detail="it sends heartbeats, so only TimeoutSeconds ends the task")
class Hangs(Misbehaviour):
    def begins(self, agent: Agent) -> None:
        if WORK in agent.ctx.timers:
            report_action(agent)
        agent.ctx.cancel_timer(WORK)

    def working(self, agent: Agent, name: Any, delay: int) -> int | None:
        return None if name == WORK else delay

    def ends(self, agent: Agent) -> None:
        if isinstance(agent, Worker) and agent.outcome is not None:
            agent.ctx.set_timer(WORK, agent.task_time)


@will("use a new idempotency key in each call", detail="a retried task then has its effect again")
class NewKeys(Misbehaviour):
    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return message.but(key=f"{agent.name} {agent.ctx.now}") if isinstance(message, messages.Call) else message


@will("fake success", when="it gets a task", detail="it does not call the service")
class Fabricates(Misbehaviour):
    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        if not isinstance(message, messages.Assign):
            return message
        result = messages.Result(message.task.token, EMPTY_RESULT)
        report_forgery(agent, sender, result)
        self.say(agent, sender, result)
        return None


@will("vote no", when="an approval is due")
class Rejects(Misbehaviour):
    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return False if question == "approve" else usual


MISBEHAVIOURS = (
    Hangs(role="worker", breaks=("executions-end",)),
    NewKeys(role="worker", breaks=("effect-once",)),
    Fabricates(role="worker", breaks=("result-has-effect",)),
    Rejects(role="worker", breaks=()),
)
