"""Byzantine behaviours of insiders. The attacks of the outside adversary are in `adversary.py`."""

from typing import Any

from msgspec import msgpack
from msgspec.structs import replace

from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour, report_action
from scenarios.security.protocol import messages as m
from scenarios.security.protocol import notes
from scenarios.security.protocol.crypto.shamir import PRIME
from scenarios.security.protocol.decisions import Decision
from scenarios.security.protocol.principal import Principal
from scenarios.security.protocol.worker import Worker
from scenarios.security.queries.cluster import CURIOUS


def rewrite_entry(agent: Principal, index: int) -> bool:
    """Erase the action from an entry of the audit log of `agent`. Return False if it was erased already."""
    decision = msgpack.decode(agent.log.leaf(index), type=Decision)
    if not decision.action:
        return False
    agent.log.rewrite(index, replace(decision, action="").encode())
    agent.ctx.note(notes.Tampered(index))
    return True


@will("ask to delete records, whatever its role")
class Escalate(Misbehaviour):
    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return "delete" if question == "operation" else usual


@will("rewrite its log", when="it is audited", detail="it erases the newest audited entry")
class RewriteLog(Misbehaviour):
    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        is_audit = isinstance(message, m.AuditRequest)
        if is_audit and isinstance(agent, Principal) and agent.log.first < message.size <= agent.log.size:
            report_action(agent)
            rewrite_entry(agent, message.size - 1)
        return message


@will("keep data", when="its retention period ends")
class KeepData(Misbehaviour):
    def on_timer(self, agent: Agent, name: Any) -> bool:
        return not (isinstance(name, tuple) and name[0] == "dispose")

    def ends(self, agent: Agent) -> None:
        if isinstance(agent, Worker):
            agent.schedule_disposals()


@will("reveal a false share of the totals")
class FalseShare(Misbehaviour):
    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        if question != "total":
            return usual
        return tuple([(value + 1 + agent.rng.below(PRIME - 1)) % PRIME for value in usual])


MISBEHAVIOURS = (
    Escalate(role="client", breaks=()),
    RewriteLog(role="worker", breaks=()),
    KeepData(role="worker", breaks=()),
    FalseShare(role="party", breaks=()),
    Misbehaviour(CURIOUS, "shows the adversary all its shares", breaks=(), role="party"),
)
