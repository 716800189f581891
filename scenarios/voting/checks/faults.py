"""Byzantine behaviours. The protocol tolerates faulty voters, but has no defence against a faulty chair."""

from typing import Any

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour, world_of
from scenarios.voting.checks.manipulation import Manipulation, find_manipulation
from scenarios.voting.protocol import notes
from scenarios.voting.protocol.choice.profiles import format_ranking, prefers
from scenarios.voting.protocol.choice.rules import RULES
from scenarios.voting.protocol.roles import CHAIR, Chair, Voter
from scenarios.voting.queries import VotingRun, chair_of


@will(
    "vote insincerely",
    when="that helps it",
    detail="it knows all preferences, and agrees on the ballot with other strategic voters",
)
class Strategic(Misbehaviour):
    poll: int = 0
    plot: Manipulation | None = None  # the agreed ballot; `describe --json` prints this name

    def choose(self, agent: Agent, question: str, default: Any) -> Any:
        if question != "ballot":
            return default
        if self.poll < default.poll:
            self._plan_manipulation(agent)
        if self.plot and prefers(default.ranking, self.plot.challenger, self.plot.winner):
            return default.but(ranking=self.plot.ballot)
        return default

    def _plan_manipulation(self, agent: Agent) -> None:
        """Choose the ballot for all strategic voters. The first of them to vote in a poll calls this."""
        sim = world_of(agent)
        poll = chair_of(sim).poll
        modes = sim.lifecycle.interceptors
        box = {voter.id: voter.sincere_ballot(poll.proposal) for voter in sim.alive(Voter) if voter.id in poll.roll}
        allies = {voter: mode for voter in box if isinstance(mode := modes.get(voter), Strategic)}
        tally = poll.tally(box)
        votes = [vote for proxy, vote in tally.votes_by_proxy.items() if proxy in allies]
        if plan := find_manipulation(RULES[tally.rule], tally.profile(), votes):
            agent.ctx.note(notes.Plotted(format_ranking(plan.ballot), plan.challenger, plan.winner))
        for ally in allies.values():
            ally.poll = poll.proposal.poll
            ally.plot = plan


@will("send a second ballot", when="it votes", detail="that one is for its next choice")
class VotesTwice(Misbehaviour):
    name: str = "twice"

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        sim: VotingRun = world_of(agent)
        self.wake(agent, int(2 * sim.params.latency * SECOND))
        return message

    def on_wake(self, agent: Agent) -> None:
        if isinstance(agent, Voter) and agent.ballot:
            self.say(agent, CHAIR, agent.ballot.but(ranking=agent.ballot.ranking[1:], delegate=agent.id))


@will("vote after the deadline")
class Late(Misbehaviour):
    def begins(self, agent: Agent) -> None:
        if remaining := agent.ctx.remaining_work("think"):
            agent.ctx.work("think", remaining)

    def working(self, agent: Agent, name: Any, delay: int) -> int:
        sim: VotingRun = world_of(agent)
        return delay + int(sim.params.deadline * SECOND)


@will("cast an empty ballot", when="it votes", detail="that only counts towards the quorum")
class Abstains(Misbehaviour):
    def choose(self, agent: Agent, question: str, default: Any) -> Any:
        return default.but(ranking=(), delegate=agent.id) if question == "ballot" else default


@will("count a vote twice", when="it tallies", detail="it is the first vote")
class StuffsBallots(Misbehaviour):
    name: str = "stuffs"

    def choose(self, agent: Agent, question: str, default: Any) -> Any:
        return replace(default, votes=default.votes[:1] + default.votes) if question == "tally" else default


@will("decide anyway", when="a poll lacks a quorum", detail="it also counts ballots after the deadline")
class IgnoresQuorumAndDeadline(Misbehaviour):
    name: str = "lax"

    def choose(self, agent: Agent, question: str, default: Any) -> Any:
        if question == "quorum" and isinstance(agent, Chair) and agent.poll.counted is not None:
            return min(default, agent.poll.counted.weight_present)  # it is honest about a quorum that is met
        return False if question == "is late" else default


@will("name a loser as winner", when="a poll ends")
class RigsResult(Misbehaviour):
    name: str = "rigs"

    def choose(self, agent: Agent, question: str, default: Any) -> Any:
        if question == "winner" and isinstance(agent, Chair):
            return next(name for name in agent.poll.proposal.candidates if name != default)
        return default


MISBEHAVIOURS = (
    *(kind(role="voter", breaks=()) for kind in (Strategic, VotesTwice, Late, Abstains)),
    StuffsBallots(role="chair", breaks=("one-vote-each", "true-tally")),
    IgnoresQuorumAndDeadline(role="chair", breaks=("quorum-met", "deadline-kept")),
    RigsResult(role="chair", breaks=("right-winner",)),
)
