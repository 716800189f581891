"""The messages of the auction scenario, and the valid ranges of their fields.

Each Contract Net message names its task, market and `round` of bidding. A manager's messages also carry its `term`, so
that contractors can reject a deposed manager. `sent` is always a reading of the requester's own clock, echoed in the
reply, so clocks are never compared.
"""

from typing import Annotated, Any, Literal

from msgspec import Meta

from engine.base.duration import SECOND
from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.messages import Message
from engine.protocols.wellformed import Number
from scenarios.auction.protocol.params import Name, Rule, Task

MAX_EXTENSION_US = 86_400 * SECOND

Extension = Annotated[int, Meta(ge=0, le=MAX_EXTENSION_US)]
Amount = Annotated[float, Meta(ge=0.0, le=1e6)]
Share = Annotated[float, Meta(ge=0.0, le=1.0)]
Why = Annotated[str, Meta(max_length=200)]
Seal = Annotated[str, Meta(max_length=64)]
State = Literal["waiting", "bidding", "awarded", "done", "expired", "refused"]


# --- the Contract Net -----------------------------------------------------------------------------


ROUNDS_PER_TERM = 10_000  # a round's number is term × ROUNDS_PER_TERM + attempt


def format_round(round: int, _: Formatter) -> str:
    """Format the number of a round of bidding as its attempt and its term."""
    term, attempt = divmod(round, ROUNDS_PER_TERM)
    return f"attempt {attempt} in term {term}"


def _format_task_ids(tasks: tuple[tuple[Any, ...], ...], formatter: Formatter) -> str:
    return formatter.text([task for task, *_ in tasks])


TASK_NAME = "task {task}"
RECORD_NAME = "task {task.id}"  # for a message that has the whole task
TASK = Field("task", "the id of the task, or of the item for sale")
MARKET = Field("market", "the market that owns the task, counted from 0", summary=False)
ROUND = Field("round", "the round of bidding", format=format_round, summary=False)
TERM = Field("term", "the manager's term of leadership", summary=False)
SENT = Field("sentAt", "the requester's clock, from which the lease is counted", "sent", "time", summary=False)
UPDATE_SENT = Field("sentAt", "the clock of the update's sender, to time the ack", "sent", "time", summary=False)
PROBE = Field("probe", "it tests the link, and renews no lease", "is_probe", optional=True)
EXTENSION = Field("leaseExtension", "added to the lease on a slow network", "extension", "duration", optional=True)
TRADE_ROUND = Field("round", "counts the requests for quotes on this task", summary=False)


class Call(Message):
    """A task announcement (call for proposals). `price` is the opening price of an English auction."""

    task: Task
    round: Number
    term: Number
    called: Number  # number of recipients
    chiefs: tuple[int, int]  # the market's two managers, the leader first
    price: Amount | None = None
    rule: Rule = "second-price"  # the rule that decides this round, even after a switch

    display = MessageDisplay(
        "cfp",
        TASK,
        Field("skill", "the skill that the task needs", "task.needs", optional=True),
        Field("size", "the units of work", "task.size"),
        Field("pricingRule", "the rule that decides the winner and the price", "rule"),
        Field("openingPrice", "the first price of an English auction", "price", optional=True),
        Field("deadline", "when the task expires", "task.deadline", "time"),
        Field("recipients", "the number of contractors that are asked", "called", summary=False),
        Field("managers", "the market's leader and its standby", "chiefs", "agent", summary=False),
        ROUND,
        TERM,
        about=RECORD_NAME,
        rule="Refuse if the contractor lacks the skill, has no free slot, or cannot meet the opening price. "
        "Otherwise send a binding bid. Reject a stale term, and report a task that is already done.",
        name=("call for proposals", "call"),
        detail="",
    )

    @property
    def market(self) -> int:
        """The market that owns the task."""
        return self.task.market


class ToContractor(Message):
    task: Name
    market: Number
    round: Number
    term: Number


class Price(ToContractor):
    """The next price of an English auction."""

    step: Number
    price: Amount

    display = MessageDisplay(
        "next-price",
        TASK,
        Field("price", "the new price on the clock of the English auction"),
        Field("priceStep", "the number of price steps so far", "step"),
        MARKET,
        ROUND,
        TERM,
        about=TASK_NAME,
        rule="Bid at this price if it is within the contractor's limit. Otherwise drop out, and name the limit "
        "as an exit bid.",
        name=("next price", "price"),
        detail="",
    )


class Award(ToContractor):
    """The award of a task at `price`, under a lease. `sent` is the time of the winning bid."""

    price: Amount
    sent: Number
    extension: Extension = 0

    display = MessageDisplay(
        "accept-proposal",
        TASK,
        Field("price", "the price that the auction has set"),
        MARKET,
        ROUND,
        TERM,
        SENT,
        EXTENSION,
        short_label="accept",
        about=TASK_NAME,
        rule="Start the task and report progress, if the bid is still valid and a slot is free. Otherwise report "
        "a failure. A purchase completes at once.",
        name="award",
        subject="of {task}",
    )


class Rejection(ToContractor):
    """The rejection of a bid."""

    display = MessageDisplay(
        "reject-proposal",
        TASK,
        MARKET,
        ROUND,
        TERM,
        short_label="reject",
        about=TASK_NAME,
        rule="Close the bid, which frees the slot that it reserved.",
        name=("bid rejection", "rejection"),
    )


class Renewed(ToContractor):
    """A lease renewal, counted from `sent`."""

    sent: Number

    display = MessageDisplay(
        "lease-renewed",
        TASK,
        MARKET,
        ROUND,
        TERM,
        SENT,
        short_label="renewed",
        about=TASK_NAME,
        rule="Extend the lease on the task, counting from when the renewal was requested.",
        name=("lease renewal", "renewal"),
    )


class Cancel(ToContractor):
    """The revocation of an award."""

    display = MessageDisplay(
        "cancel-award",
        TASK,
        MARKET,
        ROUND,
        TERM,
        short_label="cancel",
        about=TASK_NAME,
        rule="Abandon the task and free its slot, unless the term is stale.",
        name="cancellation",
        subject="of {task}",
    )


class Payment(ToContractor):
    """The payment for a result. `due` is false if the result arrived too late to be paid."""

    amount: Amount
    due: bool = True
    seal: Seal = ""  # a MAC that proves the payment to either manager

    display = MessageDisplay(
        "payment",
        TASK,
        Field("amount", "the amount that is paid"),
        Field(
            "tooLate",
            "the result arrived after the task had ended, and is not paid",
            "due",
            lambda value, formatter: formatter.text(not value),
            when=lambda message: not message.due,
        ),
        Field("mac", "proves the payment to either manager", "seal", summary=False),
        MARKET,
        ROUND,
        TERM,
        about=TASK_NAME,
        rule="Stop resending the result, and book the payment once.",
        detail="",
    )


class ToManager(Message):
    task: Name
    market: Number
    round: Number


class Bid(ToManager):
    """A sealed bid, or in an English auction the acceptance of this step's price."""

    amount: Amount
    lasts: Number  # µs of work that the bidder promises
    sent: Number
    step: Number = 0

    display = MessageDisplay(
        "propose",
        TASK,
        Field("bid", "the sealed bid, or the accepted price of an English auction", "amount"),
        Field("duration", "the working time that the bidder promises", "lasts", "duration"),
        Field("priceStep", "the price step of an English auction", "step", optional=True),
        MARKET,
        ROUND,
        SENT,
        about=TASK_NAME,
        rule="Record the contractor's first reply in this round, and close the bidding when all have replied. "
        "Reject a late bid.",
        name="bid",
        detail="",
    )


class Refusal(ToManager):
    """A refusal to bid. `never` means that a later round is pointless, and `busy` that it has no free slot.

    A bidder that drops out of an English auction gives its limit in `exit` (an exit bid: Ausubel & Cramton, Auctioning
    many divisible goods, 2004).
    """

    why: Why
    never: bool = False
    step: Number = 0
    exit: Amount | None = None
    busy: bool = False

    display = MessageDisplay(
        "refuse",
        TASK,
        Field("reason", "why the contractor does not bid", "why"),
        Field("exitBid", "its limit, if it drops out of an English auction", "exit", optional=True),
        Field("final", "it will not bid in a later round either", "never", optional=True),
        Field("busy", "its tasks and open bids occupy all its slots", optional=True, summary=False),
        Field("priceStep", "the price step of an English auction", "step", optional=True),
        MARKET,
        ROUND,
        about=TASK_NAME,
        rule="Record the contractor's first reply in this round, and close the bidding when all have replied.",
        name="refusal",
        subject="of {task}",
    )


class Result(ToManager):
    """A final report: the task is done or, if `why` is set, has failed."""

    why: Why = ""

    display = MessageDisplay(
        "inform-result",
        TASK,
        Field(
            "outcome",
            "done, or why the task has failed",
            "why",
            lambda value, _: f"failed: {value}" if value else "done",
        ),
        MARKET,
        ROUND,
        short_label="result",
        about=TASK_NAME,
        rule="If the winner has done the task, mark it done, and pay once the standby has the record or is gone. "
        "On a failure, lower the trust in the winner and announce the task again.",
        name="result",
        subject="of {task}",
    )


class Progress(ToManager):
    """An interim report, which requests a lease renewal. The first one accepts the award."""

    share: Share
    sent: Number

    display = MessageDisplay(
        "interim-report",
        TASK,
        Field("progress", "the share of the work that is done", "share", "percent"),
        MARKET,
        ROUND,
        SENT,
        short_label="report",
        about=TASK_NAME,
        rule="Renew the winner's lease. Cancel the award if the sender is not the winner, or if the work is overdue.",
        name=("progress report", "report"),
        subject="on {task}",
    )


# --- failover -------------------------------------------------------------------------------------


class InTerm(Message):
    """The base of messages about a market in a term."""

    market: Number
    term: Number


LEADERSHIP_TERM = Field("term", "numbers the periods of leadership")
LEADERSHIP_MARKET = Field("market", "the market whose managers are concerned, counted from 0")


class Heartbeat(InTerm):
    """The leader's request to renew its leadership lease."""

    sent: Number
    extension: Extension = 0
    is_probe: bool = False

    display = MessageDisplay(
        "leader-heartbeat",
        LEADERSHIP_TERM,
        LEADERSHIP_MARKET,
        SENT,
        EXTENSION,
        PROBE,
        short_label="heartbeat",
        rule="Acknowledge it and follow this term, unless a higher term has been promised. That restarts the "
        "election timeout. A probe is only acknowledged.",
        name="heartbeat",
        detail="in term {term}",
    )


class HeartbeatAck(InTerm):
    """A voter's renewal of the leadership lease. `stale` requests a full copy of the records."""

    sent: Number
    stale: bool = False
    extension: Extension = 0
    is_probe: bool = False

    display = MessageDisplay(
        "heartbeat-ack",
        LEADERSHIP_TERM,
        LEADERSHIP_MARKET,
        Field("needsFullCopy", "the standby's records may differ from the leader's", "stale", optional=True),
        SENT,
        EXTENSION,
        PROBE,
        short_label="hb-ack",
        rule="Renew the leadership lease, counting from when the heartbeat was sent. Send all records to a "
        "standby that needs them. After the ack of a probe, only resume the heartbeats.",
        name="heartbeat ack",
        detail="in term {term}",
    )


class Claim(InTerm):
    """A candidate's request for a vote in a new term."""

    sent: Number = 0
    extension: Extension = 0

    display = MessageDisplay(
        "request-vote",
        LEADERSHIP_TERM,
        LEADERSHIP_MARKET,
        SENT,
        EXTENSION,
        short_label="req-vote",
        rule="Vote for the sender if the term is higher than any promised, and no heartbeat has arrived for a "
        "full lease. A sender that has left four votes in a row unused must wait for three leases.",
        name="vote request",
        detail="for term {term}",
    )


class Grant(InTerm):
    """A vote, and a promise to reject earlier terms. `extension` also covers the leases of those terms."""

    sent: Number = 0
    extension: Extension = 0

    display = MessageDisplay(
        "vote-granted",
        LEADERSHIP_TERM,
        LEADERSHIP_MARKET,
        SENT,
        EXTENSION,
        short_label="vote",
        rule="Become the leader, unless a heartbeat has arrived or this manager has voted since its request, or "
        "a lease has passed.",
        name="vote",
        detail="for term {term}",
    )


class Later(InTerm):
    """A notice to a deposed manager that a higher term exists."""

    display = MessageDisplay(
        "stale-term",
        Field("currentTerm", "the higher term that the sender follows", "term"),
        LEADERSHIP_MARKET,
        rule="If the term is higher than its own, the leader becomes the standby. Without a partner, it adopts "
        "the term.",
        name=("stale-term notice", "stale term"),
        detail="",
    )


class Entry(Message):
    """The replicated part of a task's record."""

    task: Task
    state: State
    round: Number
    winner: int
    price: Amount
    trust: Annotated[float, Meta(ge=1e-9, le=1.0)]  # in the winner
    paid: bool = False

    def display_text(self, formatter: Formatter) -> str:
        return f"{self.task.id} {self.state}"


class Update(InTerm):
    """Records for the other manager; all of them if `full`. It is resent until `Copied` arrives."""

    entries: tuple[Entry, ...]
    full: bool = False
    number: Number = 0
    sent: Number = 0

    display = MessageDisplay(
        "replicate",
        Field("records", "the tasks and their states", "entries"),
        Field("fullCopy", "these are all of the sender's records", "full", optional=True),
        Field("updateNumber", "numbers the update, for its ack", "number"),
        UPDATE_SENT,
        LEADERSHIP_TERM,
        MARKET,
        rule="If the term is current, acknowledge the update. The standby copies the records; the leader adopts "
        "tasks that it did not know.",
        name=("copy of records", "copy"),
        detail="",
    )


class Copied(Message):
    """The confirmation that update `number` is stored durably."""

    market: Number
    number: Number
    sent: Number = 0

    display = MessageDisplay(
        "replicate-ack",
        Field("updateNumber", "the number of the update that is stored", "number"),
        UPDATE_SENT,
        MARKET,
        short_label="repl-ack",
        rule="Stop resending these records, and pay for the completed tasks among them.",
        name="copy ack",
        detail="",
    )


class Takeover(InTerm):
    """A new leader's request for a contractor's tasks. It is resent until `Holding` arrives."""

    display = MessageDisplay(
        "new-leader",
        LEADERSHIP_TERM,
        LEADERSHIP_MARKET,
        rule="Unless the term is stale, report to the sender from now on, and send it the running, unpaid and "
        "paid tasks.",
        name=("takeover notice", "takeover"),
        detail="for term {term}",
    )


class Holding(InTerm):
    """A contractor's running (`works`), unpaid (`did`) and `paid` tasks, each as task, round and price."""

    works: tuple[tuple[Name, Number, Amount], ...]
    did: tuple[tuple[Name, Number, Amount], ...]
    paid: tuple[tuple[Name, Number, Amount, Seal], ...] = ()

    display = MessageDisplay(
        "task-status",
        Field("running", "the tasks that the contractor is working on", "works", _format_task_ids),
        Field("unpaid", "the tasks that it has done, but has not been paid for", "did", _format_task_ids),
        Field(
            "paid",
            "its latest paid tasks, each with proof of the payment",
            format=lambda value, formatter: formatter.text(value[0]),
            count=True,
        ),
        LEADERSHIP_TERM,
        MARKET,
        rule="Adopt the running tasks under a new lease, pay for the finished ones, and close those with a valid "
        "proof of payment.",
        name="task status",
        detail="",
    )


# --- trade between neighbours ---------------------------------------------------------------------


class Offer(Message):
    """A request for a quote on a task that costs the sender `cost`."""

    task: Task
    cost: Amount
    round: Number

    display = MessageDisplay(
        "request-quote",
        TASK,
        Field("ownCost", "what the task would cost the sender", "cost"),
        Field("skill", "the skill that the task needs", "task.needs", optional=True),
        TRADE_ROUND,
        short_label="ask-quote",
        about=RECORD_NAME,
        rule="Reply with the own cost. Decline if the skill is missing, the queue is full or the deadline has passed.",
        name=("request for quotes", "request"),
        subject="on {task.id}",
    )


class Quote(Message):
    """The sender's cost for an offered task; None if it lacks the skill or capacity."""

    task: Name
    cost: Amount | None
    round: Number
    why: Why = ""

    display = MessageDisplay(
        "quote",
        TASK,
        Field("cost", "what the task would cost the sender", when=lambda message: message.cost is not None),
        Field("declined", "why the sender cannot take the task", "why", optional=True),
        TRADE_ROUND,
        about=TASK_NAME,
        rule="When all neighbours have replied, transfer the task to the cheapest if that lowers the cost. "
        "Otherwise keep it.",
        detail="",
    )


class Transfer(Message):
    """A proposal to hand over a task at `price`. It is resent until `Taken` arrives."""

    task: Task
    price: Amount
    round: Number
    path: tuple[int, ...]  # previous holders

    display = MessageDisplay(
        "transfer-task",
        TASK,
        Field("price", "what the new holder will be paid"),
        Field("previousHolders", "the agents that have held the task", "path", "agent"),
        TRADE_ROUND,
        short_label="transfer",
        about=RECORD_NAME,
        rule="Accept the task if there is room for it, notify its owner and ask the neighbours for quotes. Reply "
        "either way.",
        name="handover",
        subject="of {task.id}",
    )


class Taken(Message):
    """The acceptance or refusal of a transfer."""

    task: Name
    round: Number
    yes: bool

    display = MessageDisplay(
        "transfer-reply",
        TASK,
        Field("accepted", "whether the sender has taken over the task", "yes"),
        TRADE_ROUND,
        short_label="xfer-reply",
        about=TASK_NAME,
        rule="Release the task if the transfer was accepted. Otherwise take it back.",
        name=("handover reply", "reply"),
        detail="",
    )


class Holds(Message):
    """A notice to a task's owner that the sender now holds the task."""

    task: Name
    round: Number

    display = MessageDisplay(
        "new-holder",
        TASK,
        TRADE_ROUND,
        about=TASK_NAME,
        rule="Record the sender as the holder of the task, unless a later holder is known.",
        name="holder notice",
    )


class Delivery(Message):
    """A notice to a task's owner of how the task ended."""

    task: Task
    price: Amount
    state: Literal["done", "expired", "refused"]

    display = MessageDisplay(
        "task-outcome",
        TASK,
        Field("outcome", "done, expired or refused", "state"),
        Field("price", "what the holder is owed if the task is done"),
        short_label="outcome",
        about=RECORD_NAME,
        rule="Record the first outcome of the task, and acknowledge it, with the payment if the task is done.",
        name="outcome",
        subject="of {task.id}",
    )


class Receipt(Message):
    """The owner's acknowledgement of a delivery, with the payment if the task is done."""

    task: Name
    amount: Amount

    display = MessageDisplay(
        "outcome-ack",
        TASK,
        Field("payment", "the amount that the owner pays", "amount"),
        about=TASK_NAME,
        rule="Stop resending the outcome, and book the payment.",
        name="outcome ack",
        detail="",
    )


COUNTED = frozenset({Call, Price, Bid, Refusal, Award, Rejection, Result, Offer, Quote, Transfer, Taken, Delivery})
"""The kinds that `messages_per_task` counts."""

UPKEEP = frozenset(
    {
        Renewed,
        Cancel,
        Payment,
        Progress,
        Heartbeat,
        HeartbeatAck,
        Claim,
        Grant,
        Later,
        Update,
        Copied,
        Takeover,
        Holding,
        Holds,
        Receipt,
    }
)
"""All other kinds, which `upkeep_per_task` counts."""
