"""The two-phase set (Specification 12)."""

from msgspec import field

from engine.declarations.display import Formatter
from scenarios.crdt.protocol.datatypes.base import Operation, Payload, Request, format_set


class Mark(Operation, frozen=True):
    element: str
    is_removal: bool

    def display_text(self, formatter: Formatter) -> str:
        return f"{'remove' if self.is_removal else 'add'} {self.element}"


class TwoPhaseSet(Payload):
    """Two grow-only sets, A and R. The tombstone of a removed element prevents it from ever being added again."""

    added: set[str] = field(default_factory=set)
    tombstones: set[str] = field(default_factory=set)

    verbs = ("add", "remove")

    def prepare(self, request: Request, replica: int, now: int) -> Mark:
        return Mark(request.text, request.verb == "remove")

    def apply(self, operation: Mark) -> None:
        (self.tombstones if operation.is_removal else self.added).add(operation.element)

    def merge(self, other: TwoPhaseSet) -> None:
        self.added |= other.added
        self.tombstones |= other.tombstones

    def new_part(self, delta: TwoPhaseSet) -> TwoPhaseSet:
        return TwoPhaseSet(delta.added - self.added, delta.tombstones - self.tombstones)

    def copy(self) -> TwoPhaseSet:
        return TwoPhaseSet(set(self.added), set(self.tombstones))

    def values(self) -> list[str]:
        return sorted(self.added - self.tombstones)

    def __contains__(self, element: str) -> bool:
        return element in self.added and element not in self.tombstones

    def text(self) -> str:
        return format_set(self.values())
