"""Two-phase commit with presumed abort (C. Mohan, B. Lindsay and R. Obermarck, TODS 1986).

The coordinator logs only commits, and forgets each one when all participants have acknowledged it. It answers an
inquiry about a transaction that it does not know with an abort.
"""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Note, Role, liveness, param, safety
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

VOTE_TIMEOUT = 5  # seconds
RETRY = 2


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.1
    participants: Annotated[int, param("number of participants", low=1, high=9)] = 3
    transactions: Annotated[int, param("number of transactions", low=1, high=1000)] = 8
    bug: Annotated[Literal["none", "aborts-undecided", "prepares-in-memory", "no-inquiry"], param("the bug")] = "none"


class Prepare(Message):
    transaction: int


class Vote(Message):
    transaction: int
    yes: bool


class Decision(Message):
    transaction: int
    outcome: str


class Ack(Message):
    transaction: int


class Inquiry(Message):
    transaction: int


class Decided(Note):
    transaction: int
    outcome: str
    event_text = "{who} {outcome} transaction {transaction}."


class Ended(Note):
    transaction: int
    event_text = "{who} forgot the committed transaction {transaction}."


class Coordinator(Agent):
    durable = ("transaction", "unacknowledged")

    def __init__(self, params):
        self.bug, self.last = params.bug, params.transactions
        self.timeout, self.retry, self.pause = params.scaled(VOTE_TIMEOUT), params.scaled(RETRY), params.scaled(3)
        self.transaction = 0
        self.awaited = []  # the participants that have yet to vote on `transaction`; empty once it is decided
        self.unacknowledged = {}  # the participants that have yet to acknowledge each commit

    def on_start(self):
        for transaction in self.unacknowledged:
            self.send_commit(transaction)
        self.schedule_next()

    def schedule_next(self):
        if self.transaction < self.last:
            self.ctx.set_timer("begin", self.rng.below(self.pause))

    def on_timer(self, name):
        if name == "begin":
            self.transaction += 1
            self.awaited = list(self.ctx.peers())
            self.ctx.broadcast(Prepare(self.transaction))
            self.ctx.set_timer("votes", self.timeout)
        elif name == "votes":
            self.decide("aborted")
        else:
            self.send_commit(name[1])

    def on_vote(self, sender, vote):
        if vote.transaction != self.transaction or sender not in self.awaited:
            return
        self.awaited.remove(sender)
        if not vote.yes:
            self.decide("aborted")
        elif not self.awaited:
            self.decide("committed")

    def decide(self, outcome):
        self.awaited = []
        self.ctx.cancel_timer("votes")
        self.ctx.note(Decided(self.transaction, outcome))
        if outcome == "committed":
            self.unacknowledged[self.transaction] = list(self.ctx.peers())
            self.send_commit(self.transaction)
        else:
            self.ctx.broadcast(Decision(self.transaction, outcome))
        self.schedule_next()

    def send_commit(self, transaction):
        for participant in self.unacknowledged[transaction]:
            self.ctx.send(participant, Decision(transaction, "committed"))
        self.ctx.set_timer(("commit", transaction), self.retry)

    def on_ack(self, sender, ack):
        if sender not in self.unacknowledged.get(ack.transaction, ()):
            return
        self.unacknowledged[ack.transaction].remove(sender)
        if not self.unacknowledged[ack.transaction]:
            del self.unacknowledged[ack.transaction]
            self.ctx.cancel_timer(("commit", ack.transaction))
            self.ctx.note(Ended(ack.transaction))

    def on_inquiry(self, sender, inquiry):
        if inquiry.transaction == self.transaction and self.awaited and self.bug != "aborts-undecided":
            return
        outcome = "committed" if inquiry.transaction in self.unacknowledged else "aborted"
        self.ctx.send(sender, Decision(inquiry.transaction, outcome))


class Participant(Agent):
    durable = ("prepared", "outcomes")

    def __init__(self, params):
        self.bug, self.retry = params.bug, params.scaled(RETRY)
        self.prepared, self.outcomes = [], {}

    def on_restart(self):
        if self.bug == "prepares-in-memory":
            self.prepared = []
        for transaction in self.prepared:
            self.inquire(transaction)

    def on_prepare(self, sender, prepare):
        transaction = prepare.transaction
        if transaction in self.prepared or transaction in self.outcomes:
            return
        yes = self.rng.below(10) > 0
        if yes:
            self.prepared.append(transaction)
            if self.bug != "no-inquiry":
                self.ctx.set_timer(("inquire", transaction), self.retry)
        else:
            self.decide(transaction, "aborted")
        self.ctx.send(sender, Vote(transaction, yes))

    def on_timer(self, name):
        self.inquire(name[1])

    def inquire(self, transaction):
        self.ctx.send(self.ctx.peers("coordinator")[0], Inquiry(transaction))
        self.ctx.set_timer(("inquire", transaction), self.retry)

    def on_decision(self, sender, decision):
        if decision.transaction in self.prepared:
            self.prepared.remove(decision.transaction)
            self.ctx.cancel_timer(("inquire", decision.transaction))
            self.decide(decision.transaction, decision.outcome)
        if decision.outcome == "committed":
            self.ctx.send(sender, Ack(decision.transaction))

    def decide(self, transaction, outcome):
        self.outcomes[transaction] = outcome
        self.ctx.note(Decided(transaction, outcome))


class PresumedAbort(ScaledScenario):
    """A coordinator commits transactions at all participants or at none."""

    name = "presumed-abort"
    title = "Presumed abort"
    goal = "every transaction is resolved"
    Params = Params
    roles = (Role("coordinator", Coordinator, 1), Role("p{}", Participant, "participants"))
    horizon = 300
    unsafe = ("leave", "join")  # a transaction has a fixed set of participants

    @safety(Decided)
    def agreement(self, sim, noted, memory):
        """No transaction is both committed and aborted."""
        transaction, outcome = noted.data.transaction, noted.data.outcome
        first = memory.setdefault(transaction, outcome)
        return "" if outcome == first else f"transaction {transaction} was {first} and then {outcome}"

    @safety(Ended)
    def committed_everywhere(self, sim, noted, memory):
        """The coordinator forgets a commit only after every participant has committed."""
        transaction = noted.data.transaction
        participants = (one for one in sim.agents if isinstance(one, Participant))
        missing = ", ".join(one.name for one in participants if one.outcomes.get(transaction) != "committed")
        return missing and f"{missing} never committed transaction {transaction}"

    @liveness
    def all_resolved(self, sim):
        """The coordinator eventually ends every transaction, and no participant stays prepared."""
        return ", ".join(one.name for one in sim.agents if is_busy(one))


def is_busy(agent):
    if isinstance(agent, Participant):
        return bool(agent.prepared)
    return bool(agent.transaction < agent.last or agent.awaited or agent.unacknowledged)
