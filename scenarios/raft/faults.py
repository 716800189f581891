"""Faulty Raft servers, and the invariants that each can violate. Raft tolerates crashes and message loss, but not
Byzantine servers or faulty disks."""

from __future__ import annotations

from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.misbehaviour import Misbehaviour
from engine.protocols.log import Log
from scenarios.raft.server import Server
from scenarios.raft.stores import NOBODY, Answer, Ask

LOG_INVARIANTS = ("leader-completeness", "state-machine-safety", "linearizable")


class ForgetsVote(Misbehaviour):
    """loses its term and vote when it restarts, so it can vote twice in one term"""

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        if question != "persistent state":
            return usual
        _, _, log = usual
        return 0, NOBODY, log


class ForgetsLog(Misbehaviour):
    """loses all log entries after its snapshot when it restarts"""

    lost: int = 1 << 60  # entries

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        if question != "persistent state" or not isinstance(agent, Server):
            return usual
        term, voted_for, log = usual
        last = max(agent.snapshot.index, log.last - self.lost)
        return term, voted_for, Log(log.start, log.start_term, log.entries[: last - log.start], last)


class LosesWrites(ForgetsLog):
    """acknowledges entries before they reach the disk, and loses the last three when it restarts"""

    lost: int = 3


class CountsOldTerms(Misbehaviour):
    """as leader, commits entries from earlier terms by counting replicas (Figure 8)"""

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return usual or question == "is committed"


class AnswersAlone(Misbehaviour):
    """serves reads from its local state, even as a follower"""

    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        if not (isinstance(agent, Server) and isinstance(message, Ask) and message.command.call == "read"):
            return message
        self.say(agent, sender, Answer(message.command.serial, agent.store.read(message.command.key)))
        return None


class ClingsToPower(Misbehaviour):
    """as leader, ignores higher terms and never lets its lease expire; with reads=lease it serves stale reads"""

    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        if isinstance(agent, Server) and agent.raft_state == "leader" and message.term > agent.term:
            return None
        return message

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return question == "has lease" or (question != "step down" and usual)


class ChangesAtOnce(Misbehaviour):
    """as leader, starts a membership change before the previous one is committed, which allows disjoint majorities"""

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return usual or question == "may change"


MISBEHAVIOURS: tuple[Misbehaviour, ...] = (
    ForgetsVote(role="server", breaks=("election-safety", "log-matching", *LOG_INVARIANTS)),
    ForgetsLog(role="server", breaks=LOG_INVARIANTS),
    LosesWrites(role="server", breaks=LOG_INVARIANTS),
    # Figure 8 needs four short-lived leaders in a row.
    CountsOldTerms(role="server", breaks=LOG_INVARIANTS, shows_with="election_timeout=30ms-60ms pipeline=1 loss=0.3"),
    AnswersAlone(role="server", breaks=("linearizable",)),
    ClingsToPower(role="server", breaks=("linearizable",), shows_with="reads=lease partition"),
    ChangesAtOnce(
        role="server",
        breaks=("election-safety", "log-matching", *LOG_INVARIANTS),
        shows_with="membership=single partition reconfigure",
    ),
)
