"""Decides which concurrent updates conflict, and explains how each data type resolves them.

- `pn-counter` takes `add r1 5` and `remove r1 2`. It has no conflicts, because all amounts count.
- `2p-set` takes `add r1 milk` and `remove r1 milk`. An add and a remove of one element conflict. The remove wins, and
  later adds are lost too.
- `or-set` has the same commands and conflicts, but the add wins.
- `lww-register` takes `set r1 blue`. Writes of different values conflict. The greater timestamp wins, and then the
  greater replica id.
- `mv-register` has the same command and conflicts, but keeps all values until the next write.
- `rga` takes `insert r1 0 hello` and `delete r1 0 2`. Inserts after the same character conflict. The greater id
  (Lamport time, replica) goes first.

The `2p-set` and the `rga` keep tombstones. The `or-set` and the `mv-register` use a causal context instead.
"""

from collections.abc import Hashable

from msgspec import Struct

from engine.base.errors import abbreviate
from scenarios.crdt.protocol.clocks import Clock
from scenarios.crdt.protocol.datatypes.base import Operation, Payload, Request
from scenarios.crdt.protocol.datatypes.counter import Increment
from scenarios.crdt.protocol.datatypes.lww_register import Assign, LwwRegister
from scenarios.crdt.protocol.datatypes.rga import AddRight, RemoveVertices
from scenarios.crdt.protocol.datatypes.two_phase_set import Mark, TwoPhaseSet

UpdateId = tuple[int, int]
"""The replica that made an update, and the update's number there, from 1."""


class Update(Struct, frozen=True):
    """An update as an observer sees it, with the vector clock of its origin just after it."""

    origin: int
    number: int
    clock: Clock
    request: Request
    operation: Operation
    subject: Hashable | None

    @property
    def id(self) -> UpdateId:
        return self.origin, self.number

    def is_in(self, clock: Clock) -> bool:
        """Return whether `clock` counts this update."""
        return clock.get(self.origin, 0) >= self.number


def subject_of(request: Request, operation: Operation) -> Hashable | None:
    """Return the element, register or place in a text that an update changes; None if it cannot conflict."""
    if type(operation) is AddRight:
        return operation.after
    if type(operation) in (Increment, RemoveVertices):
        return None
    return "register" if request.verb == "set" else request.text


def is_conflict(first: Update, second: Update) -> bool:
    """Return whether the result of two concurrent updates would depend on their order in an ordinary data type."""
    if first.subject is None or first.subject != second.subject:
        return False
    return first.request.verb == "insert" or first.request != second.request


def can_be_lost(update: Update) -> bool:
    """Return whether an update that has not observed this one can cancel it."""
    operation = update.operation
    return type(operation) is Assign or (type(operation) is Mark and not operation.is_removal)


def is_cancelled(update: Update, payload: Payload) -> bool:
    """Return whether `payload` shows no effect of `update`, which it has received and which can be lost."""
    if isinstance(payload, TwoPhaseSet):
        return update.request.text in payload.tombstones
    return isinstance(payload, LwwRegister) and payload.value != update.request.text


def explain(first: Update, second: Update) -> str:
    """Return the outcome of merging two concurrent updates, and its reason."""
    one, other = first.operation, second.operation
    if not is_conflict(first, second):
        return "they commute"
    if isinstance(one, Assign) and isinstance(other, Assign):
        reason = "its replica id breaks the tie" if one.timestamp[0] == other.timestamp[0] else "its timestamp is later"
        return f"{abbreviate((one if one.timestamp > other.timestamp else other).value)} wins, as {reason}"
    if isinstance(one, AddRight) and isinstance(other, AddRight):
        return f"“{abbreviate((one if one.first > other.first else other).text)}” goes first, as its id is greater"
    if isinstance(one, Mark):
        return "the remove wins, as tombstones are final"
    return "both values are kept" if first.request.verb == "set" else "the add wins, as the remove had not seen it"
