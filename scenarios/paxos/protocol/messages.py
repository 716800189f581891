"""The messages of Paxos, and the ballots and values that they carry."""

from typing import NamedTuple

from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.messages import Message
from engine.declarations.notes import AgentId
from engine.runtime.events import NOBODY


class Ballot(NamedTuple):
    """A proposal number. The proposer's id makes it unique."""

    round: int
    owner: int

    def __str__(self) -> str:
        return str(self.round)

    def display_text(self, formatter: Formatter) -> str:
        if self.owner == NOBODY:
            return "fast" if self == FAST_BALLOT else "none"
        return f"{self.round}:{formatter.agent(self.owner)}"


NO_BALLOT = Ballot(-1, NOBODY)
FAST_BALLOT = Ballot(0, NOBODY)
"""The first ballot of each slot in Fast Paxos, in which any proposer may send a value straight to the acceptors."""


class Value(Message):
    """A proposed value. `owner` and `number` identify it: it is that proposer's n-th value."""

    owner: AgentId
    number: int
    text: str

    def __str__(self) -> str:
        return self.text

    def display_text(self, formatter: Formatter) -> str:
        return "no-op" if self == NO_OP else self.text


NO_OP = Value(NOBODY, 0, "nothing")
"""The value that fills a gap in the log (§3)."""


SLOT = Field("slot", "the position in the log, which is one instance of Paxos")
BALLOT = Field("ballot", "the proposal number, as round:proposer")
VALUE = Field("value", "the proposed value")


class Ask(Message):
    """A value that a proposer forwards to the leader."""

    value: Value

    display = MessageDisplay(
        "Forward",
        VALUE,
        rule="A proposer that leads, or is trying to, proposes the value in the next free slot unless it is "
        "already chosen. Any other proposer drops it, and the sender times out.",
        name=("forwarded value", "forward"),
    )


class BallotMessage(Message):
    """The base class of messages about one ballot in one slot."""

    slot: int
    ballot: Ballot


class Prepare(BallotMessage):
    """Phase 1a: a request for a promise."""

    onwards: bool  # whether it also covers all later slots

    display = MessageDisplay(
        "Prepare",
        BALLOT,
        SLOT,
        Field("allLaterSlots", "the promise is to cover every later slot too (Multi-Paxos)", "onwards", optional=True),
        rule="If a higher ballot has been promised, reply with a Nack. Otherwise promise to accept no lower "
        "ballot, and report the highest proposal accepted so far (phase 1b). Also send a Nack to the proposer "
        "of the ballot that was promised before.",
    )


def _format_proposal(proposal: tuple[int, Ballot, Value], formatter: Formatter) -> str:
    slot, ballot, value = proposal
    return f"slot {slot}: {formatter.text(value)} in ballot {formatter.text(ballot)}"


class Promise(BallotMessage):
    """Phase 1b: a promise to accept no lower ballot."""

    accepted: tuple[tuple[int, Ballot, Value], ...]  # the slot, ballot and value of each proposal accepted so far

    display = MessageDisplay(
        "Promise",
        BALLOT,
        SLOT,
        Field(
            "acceptedProposals",
            "the proposals that the acceptor has already accepted in these slots",
            "accepted",
            _format_proposal,
            count=True,
        ),
        rule="With promises from a quorum for the current ballot, propose the value of the highest proposal that "
        "they report, or its own value if they report none (phase 2a).",
    )


class Accept(BallotMessage):
    """Phase 2a: a request to accept a proposal."""

    value: Value

    display = MessageDisplay(
        "Accept",
        BALLOT,
        SLOT,
        VALUE,
        rule="Accept the proposal and tell all learners, unless a higher ballot has been promised; then reply "
        "with a Nack (phase 2b). In a fast ballot, accept only the first value.",
    )


class Accepted(BallotMessage):
    """Phase 2b: an acceptor's notice to all learners that it has accepted a proposal."""

    value: Value

    display = MessageDisplay(
        "Accepted",
        BALLOT,
        SLOT,
        VALUE,
        rule="Count the acceptor. The value is chosen once a quorum has accepted it in the same ballot. In Fast "
        "Paxos, the leader starts a classic ballot if no value can reach a fast quorum.",
    )


class Refuse(BallotMessage):
    """A rejection of `ballot`, because the acceptor has promised a higher one."""

    promised: Ballot

    display = MessageDisplay(
        "Nack",
        Field("ballot", "the rejected ballot, as round:proposer"),
        Field("promised", "the higher ballot that the acceptor has promised"),
        SLOT,
        rule="Remember the higher round. If the rejected ballot is the current one, abandon it: retry after a "
        "random backoff or, in Multi-Paxos, forward the waiting values to the new leader.",
        name=("Nack (rejection)", "Nack"),
    )


class Missing(Message):
    """A catch-up request for the values chosen in `slot` and later."""

    slot: int

    display = MessageDisplay(
        "CatchUpRequest",
        Field("fromSlot", "the first slot whose value the sender does not know", "slot"),
        short_label="CatchUp",
        rule="Send the known chosen values of up to 32 slots from this one on. If the slot is truncated, reply "
        "where the log starts.",
        name=("catch-up request", "catch-up"),
    )


class Chosen(Message):
    """A single value in the response to a catch-up request."""

    slot: int
    value: Value
    more: bool = False  # whether this ends a full batch, so that the receiver should ask for the next

    display = MessageDisplay(
        "Chosen",
        SLOT,
        Field("value", "the value that is chosen in this slot"),
        Field("hasMore", "this ends a full batch, and more values may follow", "more", optional=True),
        rule="Record the value as chosen. At the end of a full batch, request the next one.",
        name=("chosen values", "chosen"),
    )


class Truncated(Message):
    """A notice that all slots before `slot` are chosen, and that the sender has discarded them."""

    slot: int

    display = MessageDisplay(
        "LogTruncated",
        Field("firstSlot", "all earlier slots are chosen, and the sender has discarded them", "slot"),
        short_label="Truncated",
        rule="An acceptor discards its promises and proposals for the earlier slots. A learner or proposer that "
        "is behind skips to this slot.",
        name=("truncation notice", "truncated"),
    )
