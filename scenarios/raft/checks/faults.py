"""Faulty Raft servers, and the invariants that each can violate. Raft tolerates crashes and message loss, but not
Byzantine servers or faulty disks."""

from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour
from engine.protocols.log import Log
from scenarios.raft.protocol.client import NOBODY, Answer, Ask
from scenarios.raft.protocol.server import Server

LOG_INVARIANTS = ("leader-completeness", "state-machine-safety", "linearizable")


@will("forget its term and vote", when="it restarts", detail="it can then vote twice in one term")
class ForgetsVote(Misbehaviour):
    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        if question != "persistent state":
            return usual
        _, _, log = usual
        return 0, NOBODY, log


@will("forget its log", when="it restarts", detail="it keeps its snapshot")
class ForgetsLog(Misbehaviour):
    lost: int = 1 << 60  # entries

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        if question != "persistent state" or not isinstance(agent, Server):
            return usual
        term, voted_for, log = usual
        last = max(agent.snapshot.index, log.last - self.lost)
        return term, voted_for, Log(log.start, log.start_term, log.entries[: last - log.start], last)


@will("lose its last 3 entries", when="it restarts", detail="it acknowledges entries before they reach the disk")
class LosesWrites(ForgetsLog):
    lost: int = 3


@will("commit old terms' entries", when="newly elected", detail="it counts their replicas (Figure 8)")
class CountsOldTerms(Misbehaviour):
    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return question == "is committed" or usual


@will("answer a read alone", when="a client asks it", detail="it uses its local state, even as a follower")
class AnswersAlone(Misbehaviour):
    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        if not (isinstance(agent, Server) and isinstance(message, Ask) and message.command.call == "read"):
            return message
        self.say(agent, sender, Answer(message.command.serial, agent.store.read(message.command.key)))
        return None


@will(
    "stay leader",
    when="it should step down",
    detail="it ignores higher terms and never lets its lease expire, so with reads=lease it serves stale reads",
)
class ClingsToPower(Misbehaviour):
    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        if isinstance(agent, Server) and agent.raft_state == "leader" and message.term > agent.term:
            return None
        return message

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return question == "has lease" or (question != "step down" and usual)


@will(
    "overlap membership changes",
    when="it leads",
    detail="it starts one before the previous one is committed, which allows disjoint majorities",
)
class ChangesAtOnce(Misbehaviour):
    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return question == "may change" or usual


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
