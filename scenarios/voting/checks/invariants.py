"""The invariants of the voting scenario."""

from collections import Counter
from collections.abc import Iterator
from typing import Any

from engine.base.duration import SECOND, format_duration
from engine.declarations.agent import Agent
from engine.declarations.counters import Count
from engine.declarations.decorators import durability, hears, liveness, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import Harm, Work
from engine.runtime.observers.invariants import NOT_CHECKED
from engine.runtime.trace.trace import Noted
from scenarios.voting.protocol import messages as m
from scenarios.voting.protocol import notes
from scenarios.voting.protocol.params import Electorate, VotingParams
from scenarios.voting.protocol.roles import CLOSING_MARGIN_US, Chair, Voter
from scenarios.voting.queries import VotingRun, chair_of, current_tally

MAX_REMEMBERED_POLLS = 256  # limits the memory of the right-winner invariant
DECIDED = Count("decided")
LAPSED = Count("lapsed")


def measure_work(sim: VotingRun) -> Work:
    """Count the polls that have a winner. Repeated polls are continuous work."""
    params = sim.params
    waiting = None if params.poll_gap else int(not chair_of(sim).poll.counted)
    harms = (Harm("poll", "closed without a decision", LAPSED.value(sim)),)
    return Work("poll", "decided", DECIDED.value(sim), waiting, 2 * (params.deadline + params.poll_gap), harms)


class VotingInvariants(Scenario):
    """The guarantees of the chair and of the voters."""

    params: VotingParams
    electorate: Electorate

    @safety(notes.Decided, notes.Lapsed)
    def one_vote_each(self, sim: VotingRun, noted: Noted[notes.Decided | notes.Lapsed], memory: dict[Any, Any]) -> str:
        """every counted voter is counted once, with its own weight"""
        counted = Counter[int]()
        weights = dict(enumerate(self.electorate.weights, 1))
        for vote in current_tally(sim).votes:
            counted[vote.voter] += vote.weight
        miscounted = next((voter for voter, votes in counted.items() if votes != weights.get(voter, 1)), None)
        if not miscounted:
            return ""
        return f"{sim.names[miscounted]} is counted with {counted[miscounted]} votes, not {weights.get(miscounted, 1)}"

    @safety(notes.Opened, notes.Cast, notes.Accepted, notes.Decided, notes.Lapsed)
    def true_tally(
        self,
        sim: VotingRun,
        noted: Noted[notes.Opened | notes.Cast | notes.Accepted | notes.Decided | notes.Lapsed],
        memory: dict[Any, Any],
    ) -> str:
        """the tally matches the first accepted ballot of each voter"""
        poll = chair_of(sim).poll
        match noted.data:
            case notes.Opened():
                memory.update(cast={}, box={})
                return NOT_CHECKED
            case notes.Cast(ballot):
                memory["cast"].setdefault((noted.agent, ballot.poll), ballot)
                return NOT_CHECKED
            case notes.Accepted(voter, delegate, ranking):
                ballot = memory["box"].setdefault(voter, m.Ballot(poll.proposal.poll, ranking, delegate))
                if voter not in sim.lifecycle.misbehaved and memory["cast"].get((voter, ballot.poll)) != ballot:
                    return f"the chair accepted a ballot that {sim.names[voter]} did not cast in this poll"
            case _ if poll.counted != poll.tally(memory["box"]):
                return f"the tally does not match the {len(memory['box']):,} accepted ballots"
        return ""

    @safety(notes.Decided)
    def quorum_met(self, sim: VotingRun, noted: Noted[notes.Decided], memory: dict[Any, Any]) -> str:
        """no decision is made without a quorum"""
        tally = current_tally(sim)
        quorum = self.params.quorum_of(tally.weight)
        return (
            f"decided with {tally.weight_present:,} of {quorum:,} required votes"
            if tally.weight_present < quorum
            else ""
        )

    @safety(notes.Opened, notes.Accepted, notes.Decided)
    def deadline_kept(
        self, sim: VotingRun, noted: Noted[notes.Opened | notes.Accepted | notes.Decided], memory: dict[Any, Any]
    ) -> str:
        """no ballot is accepted and nothing is decided after the deadline, by the chair's clock"""
        now = chair_of(sim).ctx.steady
        if isinstance(noted.data, notes.Opened):
            memory["deadline"] = now + round(self.params.deadline * SECOND)
            return NOT_CHECKED
        late = now - memory["deadline"]
        return f"{noted.kind} {format_duration(late)} after the deadline" if late > 0 else ""

    @safety(notes.Decided, notes.Informed)
    def right_winner(self, sim: VotingRun, noted: Noted[notes.Decided | notes.Informed], memory: dict[Any, Any]) -> str:
        """the winner that the chair declares and that voters receive is the one that the rule elects"""
        if isinstance(noted.data, notes.Decided):
            memory[noted.data.poll] = current_tally(sim).result.winner
            if len(memory) > MAX_REMEMBERED_POLLS:
                del memory[next(iter(memory))]
        elif len(memory) == MAX_REMEMBERED_POLLS and noted.data.poll < next(iter(memory)):
            return ""  # too old to check
        announced = noted.data.winner
        elected = memory.get(noted.data.poll, "")
        if announced == elected:
            return ""
        return f"the announced winner is {announced or 'none'}, but the rule elects {elected or 'no candidate'}"

    @safety(notes.Decided, notes.Lapsed)
    def closed_once(self, sim: VotingRun, noted: Noted[notes.Decided | notes.Lapsed], memory: dict[Any, Any]) -> str:
        """a poll closes once, at the deadline or with all ballots; it lapses only if it is late, or lacks a quorum or a
        winner"""
        chair = chair_of(sim)
        poll, number = chair.poll, chair.poll.proposal.poll
        previous, memory["closed"] = memory.get("closed", 0), number
        if number <= previous:
            return f"poll {number} closes after poll {previous} has closed"
        if len(poll.box) < len(poll.roll) and chair.time_left > CLOSING_MARGIN_US:
            return f"poll {number} closes {format_duration(chair.time_left)} early, without all ballots"
        if isinstance(noted.data, notes.Decided) or chair.time_left < 0:
            return ""
        tally = poll.tally(poll.box)
        is_valid = tally.weight_present >= self.params.quorum_of(tally.weight) and tally.result.winner
        return f"poll {number} lapses, although it elects {tally.result.winner}" if is_valid else ""

    @durability
    def state_is_durable(self, sim: VotingRun, agent: Agent) -> Iterator[str]:
        """the chair keeps its poll, ballots and result in a crash, and a voter its ballot"""
        if isinstance(agent, Chair):
            poll = agent.poll
            yield f"poll {poll.proposal.poll}"
            yield from [f"the ballot of {sim.names[voter]}" for voter in poll.box]
            if poll.counted is not None:
                yield f"the result ({poll.winner or 'no decision'})"
        elif isinstance(agent, Voter):
            yield f"the proposal of poll {agent.proposal.poll}"
            if agent.ballot is not None:
                yield f"its ballot in poll {agent.ballot.poll}"

    @hears(notes.Decided, notes.Lapsed)
    def count_decision(self, sim: VotingRun, noted: Noted[notes.Decided | notes.Lapsed]) -> None:
        (DECIDED if isinstance(noted.data, notes.Decided) else LAPSED).add(sim)

    @liveness(work=measure_work)
    def all_informed(self, sim: VotingRun) -> str:
        """the poll eventually closes, and every voter that received the proposal learns the result"""
        if not chair_of(sim).poll.counted:
            return "the poll is still open"
        for voter in sim.alive(Voter):
            if voter.informed < voter.proposal.poll:
                return f"{voter.name} is waiting for the result"
        return ""
