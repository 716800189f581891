"""The notes that Paxos agents record, and their text in the Events pane."""

from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note


class BallotNote(Note):
    """The base class of notes about one ballot in one slot. `ballot` is the round."""

    slot: int
    ballot: int


class Begins(BallotNote):
    """A proposer starts phase 1."""

    onwards: bool

    display = NoteDisplay(Field("allLaterSlots", "the ballot also covers every later slot", "onwards"), label="phase-1")

    def get_event_text(self) -> str:
        if self.onwards:
            return "{who} sends prepare with ballot {ballot}:{who} for all slots from {slot}."
        return "{who} sends prepare with ballot {ballot}:{who} for slot {slot}."


class Queued(Note):
    """A proposer cannot propose the value of a `propose` command yet."""

    value: str
    until: str
    event_text = "{who} queues “{value}” until {until}."


class Leads(Note):
    """A proposer completes phase 1 for all future slots."""

    ballot: int
    event_text = "{who} has a quorum of promises for ballot {ballot}:{who} and becomes the leader."
    key_event = "♛ {who} leads"
    tone = "accent"


class Promised(BallotNote):
    """An acceptor promises a ballot of the proposer `owner`."""

    owner: AgentId

    display = NoteDisplay(Field("proposer", "the owner of the ballot", "owner", "agent"))


class Proposes(BallotNote):
    """A proposer starts phase 2."""

    value: str
    event_text = "{who} proposes “{value}” for slot {slot}."

    display = NoteDisplay(label="phase-2")


class Votes(BallotNote):
    """An acceptor accepts a proposal in a ballot of the proposer `owner`."""

    owner: AgentId
    value: str

    display = NoteDisplay(Field("proposer", "the owner of the ballot", "owner", "agent"), label="accepted")


class Refuses(BallotNote):
    """An acceptor rejects a ballot of the proposer `owner`."""

    owner: AgentId

    display = NoteDisplay(Field("proposer", "the owner of the ballot", "owner", "agent"), label="rejected")


class Preempted(BallotNote):
    """A proposer abandons its ballot because the proposer `by` has a higher one."""

    by: AgentId
    event_text = "{who} is preempted by {by} and abandons ballot {ballot}:{who}."
    tone = "warn"


class Split(Note):
    """A proposer sees that no value can win the fast ballot of a slot."""

    slot: int


class Collision(Note):
    """The first `Split` of a slot."""

    slot: int
    event_text = "Collision in slot {slot}: acceptors accepted different values, and none can reach a fast quorum."
    key_event = "! values collide"
    tone = "warn"


class Learnt(Note):
    """A learner or proposer learns the value of a slot."""

    slot: int
    value: str
    owner: AgentId
    number: int

    display = NoteDisplay(hidden=("owner", "number"))


class Decided(Note):
    """The first `Learnt` of a slot."""

    slot: int
    value: str
    event_text = "“{value}” is chosen in slot {slot}."
    key_event = "✓ “{value}” is chosen"
    tone = "good"


class Done(Note):
    """A proposer learns that its own value is chosen, `waited` µs after the value was submitted."""

    value: str
    waited: int

    display = NoteDisplay(
        Field("latency", "since the value was submitted", "waited", "duration"), label="own-value-chosen"
    )
