"""The messages between members, and between clients and members."""

from typing import Literal

from msgspec import Struct

from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.messages import Message
from engine.declarations.notes import AgentId
from engine.runtime.events import NOBODY

Status = Literal["alive", "suspect", "dead"]
PRECEDENCE: dict[Status, int] = {"alive": 0, "suspect": 1, "dead": 2}


class Update(Struct, frozen=True):
    """A statement about one member: SWIM's Alive, Suspect or Confirm. Only that member raises `incarnation`."""

    member: AgentId
    status: Status
    incarnation: int
    services: tuple[str, ...]
    is_draining: bool = False
    accuser: AgentId = NOBODY

    @property
    def version(self) -> tuple[int, int]:
        """The order of the updates about one member; the greater overrides the lesser (SWIM §4.2).

        In the paper, Confirm overrides every incarnation. Here a later incarnation overrides it, as in memberlist, so
        that a member can rejoin under its own name.
        """
        return self.incarnation, PRECEDENCE[self.status]

    def display_text(self, formatter: Formatter) -> str:
        status = "draining" if self.is_draining and self.status == "alive" else self.status
        return f"{formatter.agent(self.member)} {status} (inc {self.incarnation})"


# The membership protocol


UPDATES = Field("updates", "piggybacked changes of membership, each with its incarnation number", optional=True)
CHECKSUM = Field(
    "viewChecksum",
    "a hash of the sender's member list; a difference starts a push-pull",
    "checksum",
    lambda value, _: f"{value:x}",
    summary=False,
)
SEQUENCE = Field("seq", "numbers the probes of the member that started this one", "sequence")
ORIGIN = Field("prober", "the member that started the probe", "origin", "agent")
REQUEST_ID = Field("requestId", "identifies the request", "number", lambda value, _: str(value))
ASKED_AT = Field("askedAt", "the client's clock when it sent the lookup", "asked_at", "time", summary=False)


class Packet(Message):
    """A message that carries piggybacked updates (SWIM §4.1) and the checksum of its sender's view."""

    updates: tuple[Update, ...]
    checksum: int


class Ping(Packet):
    sequence: int
    origin: AgentId  # the member whose probe this is; it is not the sender in an indirect probe

    display = MessageDisplay(
        "ping",
        SEQUENCE,
        ORIGIN,
        UPDATES,
        CHECKSUM,
        rule="Apply the piggybacked updates, and reply with an ack (§3.1, §4.1).",
    )


class Ack(Packet):
    sequence: int
    origin: AgentId
    target: AgentId

    display = MessageDisplay(
        "ack",
        SEQUENCE,
        Field("target", "the member that answered the ping", format="agent"),
        ORIGIN,
        UPDATES,
        CHECKSUM,
        rule="Apply the updates. If the probe is another member's, relay the ack to it. Otherwise the current "
        "probe has succeeded, if the ack is for it (§3.1).",
    )


class PingReq(Packet):
    sequence: int
    target: AgentId

    display = MessageDisplay(
        "ping-req",
        Field("target", "the member that did not answer the direct ping", format="agent"),
        SEQUENCE,
        UPDATES,
        CHECKSUM,
        rule="Apply the updates, ping the target on behalf of the sender, and relay its ack (§3.1). With "
        "Lifeguard, send a nack if the ack is late.",
        name="indirect ping",
    )


class Nack(Packet):
    """A helper's report that it received a ping-req, but has no ack from the target yet."""

    sequence: int

    display = MessageDisplay(
        "nack",
        SEQUENCE,
        UPDATES,
        CHECKSUM,
        rule="Apply the updates, and count the nack. It shows that this member can reach its helper, so a failed "
        "probe does not count against its local health.",
        name=("no-answer report", "no answer"),
    )


class Heartbeat(Packet):
    display = MessageDisplay(
        "heartbeat",
        UPDATES,
        CHECKSUM,
        rule="Apply the updates, and record the arrival in the sender's failure detector. If the sender is "
        "suspect or dead, tell it, so that it can refute that.",
    )


class Gossip(Packet):
    display = MessageDisplay(
        "gossip",
        UPDATES,
        CHECKSUM,
        rule="Apply and pass on each update that overrides the known one. Refute a suspicion of this member with "
        "a higher incarnation number (§4.2).",
    )


class Reconnect(Packet):
    """An attempt to reach a member that is reported dead. The member answers with its own record."""

    display = MessageDisplay(
        "reconnect",
        UPDATES,
        CHECKSUM,
        rule="Refute the reported death with a higher incarnation number, and reply with the own record.",
    )


class Sync(Message):
    """All differences between the sender's view and the initial member list."""

    updates: tuple[Update, ...]
    wants_reply: bool

    display = MessageDisplay(
        "push-pull",
        Field("records", "the members whose state differs from the initial list", "updates", count=True),
        Field("wantsReply", "the receiver should send its own list back", "wants_reply"),
        rule="Merge the records into the member list, and reply with the own records if asked. Verify a death "
        "that may come from the other side of a partition before believing it.",
        name=("state exchange", "exchange"),
    )


MEMBERSHIP_MESSAGES = (Ping, Ack, PingReq, Nack, Heartbeat, Gossip, Reconnect, Sync)


# Service discovery


class Lookup(Message):
    service: str
    asked_at: int  # on the client's clock

    display = MessageDisplay(
        "lookup",
        Field("service", "the service whose instances the client wants"),
        ASKED_AT,
        rule="Reply with up to 8 members that offer the service and are healthy in this member's list.",
    )


class Instances(Message):
    """The answer to a lookup: members that advertise the service and are healthy in the sender's view."""

    members: tuple[AgentId, ...]
    asked_at: int

    display = MessageDisplay(
        "lookup-reply",
        Field("instances", "healthy members that offer the service", "members", "agent"),
        ASKED_AT,
        short_label="instances",
        rule="Send later requests to these instances, unless the answer has expired or a newer one is known.",
        name="lookup reply",
    )


class Call(Message):
    number: int
    service: str

    display = MessageDisplay(
        "request",
        Field("service", "the service that the client calls"),
        REQUEST_ID,
        rule="If this member offers the service, do the work and respond. Otherwise ignore the request.",
    )


class Result(Message):
    number: int

    display = MessageDisplay(
        "response",
        REQUEST_ID,
        rule="Count the request as served, unless it has already timed out.",
    )
