"""The value that each data type must have after all updates so far.

It follows from the requests and their vector clocks, and never from a merge, so it exposes an update that all replicas
have lost.
"""

from collections.abc import Hashable

from scenarios.crdt.protocol.datatypes.lww_register import Assign
from scenarios.crdt.protocol.datatypes.rga import AddRight, RemoveVertices, Rga
from scenarios.crdt.protocol.params import TypeName
from scenarios.crdt.queries.conflicts import Update


class Specification:
    """The outcome of the updates that it is given, in the order in which they were made."""

    def __init__(self, type_name: TypeName) -> None:
        self._type = type_name
        self._total = 0
        self._text = Rga()
        self._visible: dict[Hashable, list[Update]] = {}  # by subject: the adds or writes that nothing has replaced
        self._removed: set[Hashable] = set()  # the elements that a 2p-set has removed for good

    def record(self, update: Update) -> None:
        """Add the latest update."""
        request = update.request
        if self._type == "pn-counter":
            self._total += request.amount if request.verb == "add" else -request.amount
        elif isinstance(update.operation, (AddRight, RemoveVertices)):
            self._text.apply(update.operation)
        elif self._type == "2p-set" and (request.verb == "remove" or update.subject in self._removed):
            self._removed.add(update.subject)
            self._visible.pop(update.subject, None)
        else:
            concurrent = [one for one in self._visible.pop(update.subject, ()) if not one.is_in(update.clock)]
            if visible := concurrent if request.verb == "remove" else [*concurrent, update]:
                self._visible[update.subject] = visible

    def values(self) -> list[str]:
        """Return what `Payload.values` must return at a replica that has all the updates."""
        if self._type == "pn-counter":
            return [str(self._total)]
        if self._type == "rga":
            return self._text.values()
        visible = [update for updates in self._visible.values() for update in updates]
        if self._type == "lww-register":
            writes = [update.operation for update in visible if isinstance(update.operation, Assign)]
            return [max(writes, key=lambda write: write.timestamp).value if writes else ""]
        return sorted({update.request.text for update in visible})
