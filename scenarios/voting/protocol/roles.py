"""The protocol: the chair proposes, voters send ballots, and the chair counts them.

Section numbers refer to Robert's Rules of Order Newly Revised, 12th edition.
"""

from collections.abc import Hashable, Mapping, Sequence

from msgspec import Struct

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.voting.protocol import messages as m
from scenarios.voting.protocol import notes
from scenarios.voting.protocol.choice.cultures import impartial
from scenarios.voting.protocol.choice.delegation import resolve_delegations
from scenarios.voting.protocol.choice.profiles import Ranking, is_valid, restrict_ranking
from scenarios.voting.protocol.choice.tally import CastVote, PollVotes
from scenarios.voting.protocol.params import VotingParams

CHAIR = 0
REMINDER_PERCENTS = (60, 70, 80, 90)  # of the time until the deadline; voters take at most 50% to decide
CLOSING_MARGIN_US = 100  # the chair closes this long before the deadline, so that clock rounding cannot make it late


class Poll(Struct):
    """A proposal and its ballots. `roll` has each eligible voter's weight. `counted` is set when the poll closes."""

    proposal: m.Proposal
    roll: dict[int, int]
    quorum: int
    opened: int  # µs, by the chair's steady clock
    box: dict[int, m.Ballot] = {}
    counted: PollVotes | None = None
    winner: str = ""

    def tally(self, box: Mapping[int, m.Ballot]) -> PollVotes:
        """Return the tally of the ballots in `box`, with delegations resolved."""
        proxies, _ = resolve_delegations({voter: ballot.delegate for voter, ballot in box.items()})
        votes = tuple(
            [CastVote(voter, proxy, self.roll[voter], box[proxy].ranking) for voter, proxy in sorted(proxies.items())]
        )
        return PollVotes(self.proposal.rule, self.proposal.candidates, len(self.roll), sum(self.roll.values()), votes)


class Chair(Agent):
    """The trusted coordinator. It holds one poll at a time, and has no vote."""

    durable = ("poll",)
    poll: Poll
    display = AgentDisplay(
        Field("poll", "the number of the current poll", "poll.proposal.poll"),
        Field("rule", "the voting rule that decides the poll", "poll.proposal.rule"),
        Field("candidates", "the alternatives on the ballot", "poll.proposal.candidates"),
        Field("electorate", "the voters who are eligible", "poll.roll", count=True),
        Field("ballots", "the valid ballots received", "poll.box", count=True),
        Field("quorum", "the voting weight that must take part", "poll.quorum"),
        Field("closed", "whether the votes have been counted", lambda agent: agent.poll.counted is not None),
        Field("winner", "the result of the poll", "poll.winner"),
        timers={"call": "reminder or deadline", "next poll": "pause before the next poll"},
        formats={"time": "opened", "agent": "voter proxy delegate"},
    )

    def __init__(self, params: VotingParams) -> None:
        self._params = params
        self._duration_us = round(params.deadline * SECOND)

    def open_poll(self, proposal: m.Proposal, weights: Sequence[int]) -> None:
        """Put the question (§4) to the current members, replacing any open poll. Voters beyond `weights` get 1."""
        roll = {voter: weights[voter - 1] if voter <= len(weights) else 1 for voter in self.ctx.peers()}
        self.poll = Poll(proposal, roll, self._params.quorum_of(sum(roll.values())), self.ctx.steady)
        self.ctx.note(notes.Opened(proposal.poll, proposal.rule, self.poll.quorum))
        self.ctx.cancel_timer("next poll")
        self.ctx.set_timer("call", 0)

    @property
    def time_left(self) -> int:
        """The time until the deadline, in µs."""
        return self.poll.opened + self._duration_us - self.ctx.steady

    def on_restart(self) -> None:
        if self.poll.counted is None:
            self.ctx.set_timer("call", 0)
        else:
            self.schedule_next_poll()

    def on_timer(self, name: Hashable) -> None:
        if name == "next poll":
            self.open_next_poll()
        else:
            self.request_ballots()

    def schedule_next_poll(self) -> None:
        """Start the timer for the next poll, if polls repeat."""
        if self._params.poll_gap:
            self.ctx.set_timer("next poll", max(1, round(self._params.poll_gap * SECOND)))

    def open_next_poll(self) -> None:
        """Repeat the last proposal, with the same weights."""
        last = self.poll
        self.ctx.note(notes.NextPoll())
        weights = [last.roll.get(voter, 1) for voter in range(1, self.ctx.agents_so_far)]
        self.open_poll(last.proposal.but(poll=last.proposal.poll + 1), weights)

    def request_ballots(self) -> None:
        """Send the proposal to every voter that has not voted, or close the poll at the deadline."""
        if self.time_left <= CLOSING_MARGIN_US:
            self.close_poll()
            return
        for voter in self.poll.roll:
            if voter not in self.poll.box:
                self.ctx.send(voter, self.poll.proposal)
        waits = [self.time_left - self._duration_us * (100 - percent) // 100 for percent in REMINDER_PERCENTS]
        self.ctx.set_timer("call", next((wait for wait in waits if wait > 0), self.time_left - CLOSING_MARGIN_US))

    def on_ballot(self, sender: int, ballot: m.Ballot) -> None:
        """Accept each voter's first valid ballot (§45). If the poll is closed, reply with the result."""
        poll = self.poll
        if poll.counted is not None:
            self.ctx.send(sender, m.Result(poll.proposal.poll, poll.winner))
        if poll.box.get(sender) == ballot:
            return
        if reason := self.rejection_reason(sender, ballot):
            self.ctx.note(notes.Rejected(sender, reason))
            return
        poll.box[sender] = ballot
        self.ctx.note(notes.Accepted(sender, ballot.delegate, ballot.ranking))
        if len(poll.box) == len(poll.roll):
            self.close_poll()

    def rejection_reason(self, voter: int, ballot: m.Ballot) -> str:
        """Return the reason to reject `ballot`, or "" if it is valid."""
        poll = self.poll
        if ballot.poll != poll.proposal.poll or voter not in poll.roll:
            return "it is for another poll"
        if voter in poll.box:
            return "the voter has already voted"
        if poll.counted is not None or self.ctx.choose("is late", self.time_left < 0):
            return "it arrived after the deadline"
        if ballot.delegate not in poll.roll or not is_valid(ballot.ranking, poll.proposal.candidates):
            return "it names an unknown candidate or delegate"
        return ""

    def close_poll(self) -> None:
        """Count the votes (§44) and announce the result. A decision needs a quorum (§40) before the deadline."""
        poll = self.poll
        number = poll.proposal.poll
        self.ctx.cancel_timer("call")
        _, cycles = resolve_delegations({voter: ballot.delegate for voter, ballot in poll.box.items()})
        for cycle in cycles:
            self.ctx.note(notes.Cycle(" → ".join(map(self.ctx.name_of, [*cycle, cycle[0]]))))
        poll.counted = tally = self.ctx.choose("tally", poll.tally(poll.box))
        if self.ctx.choose("is late", self.time_left < 0):
            self.ctx.note(notes.Lapsed(number, "the chair missed the deadline"))
        elif tally.weight_present < self.ctx.choose("quorum", poll.quorum):
            self.ctx.note(
                notes.Lapsed(number, f"no quorum, {tally.weight_present:,} of {poll.quorum:,} required votes")
            )
        elif winner := self.ctx.choose("winner", tally.result.winner):
            poll.winner = winner
            self.ctx.note(notes.Decided(number, winner, tally.result.is_tied))
        else:
            self.ctx.note(notes.Lapsed(number, "no candidate has enough votes"))
        self.ctx.broadcast(m.Result(number, poll.winner))
        self.schedule_next_poll()


class Voter(Agent):
    """A voter. It casts one ballot per poll after a random delay, and resends it until it receives the result."""

    durable = ("preference", "delegate", "proposal", "ballot", "sincere", "informed")
    display = AgentDisplay(
        Field("preference", "its true ranking, best first", format=m.format_ranking),
        Field(
            "ballot",
            "the ranking that it cast in this poll",
            lambda agent: agent.ballot and agent.ballot.ranking,
            m.format_ranking,
        ),
        Field("delegate", "the voter to whom it gives its vote"),
        Field("poll", "the latest poll that it was called to", "proposal.poll"),
        Field("lastResult", "the latest poll whose result it knows", "informed"),
        timers={"think": "deliberation", "repeat": "ballot retransmission"},
        formats={"agent": "delegate"},
    )

    def __init__(self, params: VotingParams) -> None:
        self._duration_us = round(params.deadline * SECOND)
        self._resend_timeout_us = self._duration_us + round(4 * params.latency * SECOND)
        self.preference: Ranking | None = None
        self.delegate: int | None = None
        self.proposal = m.Proposal(0, "", ())  # the latest one received
        self.ballot: m.Ballot | None = None
        self.sincere: Ranking = ()  # the true preference at the time of that ballot
        self.informed = 0  # the latest poll whose result was received

    def on_restart(self) -> None:
        if self.informed < self.proposal.poll:
            self.on_timer("repeat")

    def on_proposal(self, sender: int, proposal: m.Proposal) -> None:
        """Start deciding on a new proposal. A repeated proposal means that the ballot was lost, so resend it."""
        if proposal.poll > max(self.proposal.poll, self.informed):
            self.proposal = proposal
            self.ballot = None
            if self.preference is None:  # this voter joined after the start
                self.preference = next(impartial(proposal.candidates, self.rng))
            self.ctx.cancel_timer("repeat")
            self.ctx.work("think", int(self.rng.uniform() * self._duration_us / 2))
        elif self.ballot is not None:
            self.ctx.send(CHAIR, self.ballot)

    def on_timer(self, name: Hashable) -> None:
        if self.ballot is None:
            sincere = self.sincere_ballot(self.proposal)
            self.sincere = sincere.ranking
            self.ballot = self.ctx.choose("ballot", sincere)
            self.ctx.note(notes.Cast(self.ballot))
        self.ctx.send(CHAIR, self.ballot)
        if self.informed < self.proposal.poll:
            self.ctx.set_timer("repeat", self._resend_timeout_us)

    def sincere_ballot(self, proposal: m.Proposal) -> m.Ballot:
        """Return a ballot with this voter's delegation, or with its true ranking of the proposal's candidates."""
        if self.delegate is not None and self.delegate != self.id:
            return m.Ballot(proposal.poll, (), self.delegate)
        return m.Ballot(proposal.poll, restrict_ranking(self.preference or (), proposal.candidates), self.id)

    def on_result(self, sender: int, result: m.Result) -> None:
        if result.poll > self.informed and result.poll >= self.proposal.poll:
            self.informed = result.poll
            self.ctx.cancel_timer("repeat")
            self.ctx.note(notes.Informed(result.poll, result.winner))
