"""The last-writer-wins register (Specifications 8 and 9)."""

from engine.declarations.display import Formatter
from scenarios.crdt.protocol.datatypes.base import Operation, Payload, Request

Timestamp = tuple[int, int]
"""A time in µs, and the writer's id to break ties."""


class Assign(Operation, frozen=True):
    timestamp: Timestamp
    value: str

    def display_text(self, formatter: Formatter) -> str:
        return f"set {self.value}"


class LwwRegister(Payload):
    """The value with the greatest timestamp."""

    timestamp: Timestamp = (-1, 0)
    value: str = ""

    verbs = ("set",)

    def prepare(self, request: Request, replica: int, now: int) -> Assign:
        # Timestamps must be consistent with causal order, even if this replica's clock is behind.
        return Assign((max(now, self.timestamp[0] + 1), replica), request.text)

    def apply(self, operation: Assign) -> None:
        if operation.timestamp > self.timestamp:
            self.timestamp, self.value = operation.timestamp, operation.value

    def merge(self, other: LwwRegister) -> None:
        self.apply(Assign(other.timestamp, other.value))

    def new_part(self, delta: LwwRegister) -> LwwRegister:
        return delta.copy() if delta.timestamp > self.timestamp else LwwRegister()

    def copy(self) -> LwwRegister:
        return LwwRegister(self.timestamp, self.value)

    def values(self) -> list[str]:
        return [self.value]
