"""The messages between replicas. Each has the sender's vector clock, which acknowledges all updates that it counts."""

from msgspec import Struct

from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.messages import Message
from engine.declarations.notes import AgentId
from scenarios.crdt.protocol.clocks import Clock
from scenarios.crdt.protocol.datatypes.base import Operation, Payload

CLOCK = Field("clock", "the sender's vector clock: the updates that it has from each replica", format="agent: _")


class State(Message):
    """The sender's whole state."""

    clock: Clock
    payload: Payload

    display = MessageDisplay(
        "FullState",
        Field("value", "the sender's whole state, shown as its value", "payload"),
        CLOCK,
        rule="If the clock counts updates that this replica lacks, merge the state and the clock. Reply with the "
        "own clock.",
        name="full state",
    )


class Delta(Message):
    """The join of the sender's deltas that the receiver has not acknowledged."""

    clock: Clock
    payload: Payload

    display = MessageDisplay(
        "Delta",
        Field("delta", "the joined changes, shown as the value that they have on their own", "payload"),
        CLOCK,
        rule="If the clock counts updates that this replica lacks, merge the delta, and buffer its new part for "
        "the neighbours. Reply with the own clock.",
        name="delta",
    )


class StampedOperation(Struct, frozen=True, array_like=True):
    """An operation, with the vector clock of its origin just after the update."""

    origin: AgentId
    clock: Clock
    operation: Operation

    def display_text(self, formatter: Formatter) -> str:
        return f"{formatter.agent(self.origin)}: {formatter.text(self.operation)}"


class Operations(Message):
    """A new operation, or those that the receiver has not acknowledged."""

    clock: Clock
    operations: tuple[StampedOperation, ...]

    display = MessageDisplay(
        "Operations",
        Field("ops", "each operation, with the replica that made it", "operations"),
        CLOCK,
        rule="Skip the operations that are already applied. Apply each other one once all its causal "
        "predecessors are applied, and hold it back until then. Reply with the own clock.",
        name="operations",
    )


class Ack(Message):
    clock: Clock

    display = MessageDisplay(
        "Ack",
        CLOCK,
        rule="Record the clock, so that anti-entropy sends this neighbour only what it lacks.",
        name="ack",
    )
