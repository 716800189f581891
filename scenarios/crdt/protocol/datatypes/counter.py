"""The PN-Counter (Specification 7; its operations follow Specification 5)."""

from msgspec import field

from engine.declarations.display import Formatter
from scenarios.crdt.protocol.clocks import ahead_of
from scenarios.crdt.protocol.datatypes.base import Operation, Payload, Request


class Increment(Operation, frozen=True):
    replica: int
    amount: int  # negative for a decrement

    def display_text(self, formatter: Formatter) -> str:
        return f"add {self.amount}"


class PnCounter(Payload):
    """Two grow-only counters, P and N. Each has one total per replica, which only that replica raises."""

    increments: dict[int, int] = field(default_factory=dict)
    decrements: dict[int, int] = field(default_factory=dict)

    verbs = ("add", "remove")

    def prepare(self, request: Request, replica: int, now: int) -> Increment:
        return Increment(replica, request.amount if request.verb == "add" else -request.amount)

    def apply(self, operation: Increment) -> None:
        totals = self.increments if operation.amount >= 0 else self.decrements
        totals[operation.replica] = totals.get(operation.replica, 0) + abs(operation.amount)

    def merge(self, other: PnCounter) -> None:
        self.increments |= ahead_of(other.increments, self.increments)
        self.decrements |= ahead_of(other.decrements, self.decrements)

    def delta(self, operation: Increment) -> PnCounter:
        """Return the replica's new total. Unlike the amount, it can be merged twice."""
        replica = operation.replica
        if operation.amount >= 0:
            return PnCounter(increments={replica: self.increments[replica]})
        return PnCounter(decrements={replica: self.decrements[replica]})

    def new_part(self, delta: PnCounter) -> PnCounter:
        return PnCounter(ahead_of(delta.increments, self.increments), ahead_of(delta.decrements, self.decrements))

    def copy(self) -> PnCounter:
        return PnCounter(dict(self.increments), dict(self.decrements))

    def values(self) -> list[str]:
        return [str(sum(self.increments.values()) - sum(self.decrements.values()))]
