"""The replicated growable array, RGA (Specification 19), with one vertex per character."""

from itertools import compress

from msgspec import field

from engine.base.plural import plural
from engine.declarations.display import Formatter
from scenarios.crdt.protocol.datatypes.base import Operation, Payload, Request

VertexId = tuple[int, int]
"""A Lamport timestamp, and the id of the inserting replica to break ties."""

START: VertexId = (0, 0)
"""The sentinel before the first character."""


class AddRight(Operation, frozen=True):
    """Inserts `text` after the vertex `after`. Its characters have consecutive timestamps, from that of `first`."""

    after: VertexId
    first: VertexId
    text: str

    def display_text(self, formatter: Formatter) -> str:
        return f"insert “{self.text}”"


class RemoveVertices(Operation, frozen=True):
    vertices: tuple[VertexId, ...]

    def display_text(self, formatter: Formatter) -> str:
        return f"delete {plural(len(self.vertices), 'character')}"


class Rga(Payload):
    """A text in which each character follows the one that it was inserted after.

    Among characters with the same predecessor, the one with the greater id comes first. A deleted character stays as a
    tombstone, because a concurrent insert may refer to it.
    """

    vertices: dict[VertexId, tuple[VertexId, str]] = field(default_factory=dict)  # predecessor and character
    tombstones: set[VertexId] = field(default_factory=set)

    # Indexes, which follow from the fields above
    time: int = 0  # the greatest timestamp
    order: list[VertexId] = field(default_factory=list)
    characters: list[str] = field(default_factory=list)  # for each vertex in `order`; empty for a tombstone
    orphans: dict[VertexId, tuple[VertexId, ...]] = field(default_factory=dict)
    """The vertices whose predecessor is not in `order` yet, by predecessor. Deltas have them."""

    verbs = ("insert", "delete")

    def prepare(self, request: Request, replica: int, now: int) -> AddRight | RemoveVertices:
        visible = list(compress(self.order, self.characters))
        if request.verb == "delete":
            return RemoveVertices(tuple(visible[request.position : request.position + request.amount]))
        after = visible[request.position - 1] if request.position else START
        return AddRight(after, (self.time + 1, replica), request.text)

    def apply(self, operation: AddRight | RemoveVertices) -> None:
        if isinstance(operation, RemoveVertices):
            for vertex in operation.vertices:
                self._remove(vertex)
            return
        after, (first_time, replica) = operation.after, operation.first
        for time, character in enumerate(operation.text, first_time):
            self._add((time, replica), after, character)
            after = time, replica

    def merge(self, other: Rga) -> None:
        for vertex in sorted(other.tombstones - self.tombstones):
            self._remove(vertex)
        # Subtracting the key views would hash every vertex of both states again.
        for vertex in sorted(set(other.vertices).difference(self.vertices)):
            self._add(vertex, *other.vertices[vertex])

    def _add(self, vertex: VertexId, after: VertexId, character: str) -> None:
        self.vertices[vertex] = after, character
        self.time = max(self.time, vertex[0])
        index = -1 if after == START else self._index(after)
        if index is None:
            self.orphans[after] = (*self.orphans.get(after, ()), vertex)
            return
        unplaced = [(vertex, index)]
        while unplaced:
            vertex, index = unplaced.pop()
            index = self._place(vertex, index + 1)
            # Descendants are placed to the right of `index`, so it stays valid.
            unplaced += [(child, index) for child in self.orphans.pop(vertex, ())]

    def _place(self, vertex: VertexId, index: int) -> int:
        """Put `vertex` into the order, at `index` or after the greater ids there. Return its index."""
        # This skips the greater siblings, and their descendants, whose timestamps are greater still.
        while index < len(self.order) and self.order[index] > vertex:
            index += 1
        self.order.insert(index, vertex)
        self.characters.insert(index, "" if vertex in self.tombstones else self.vertices[vertex][1])
        return index

    def _remove(self, vertex: VertexId) -> None:
        self.tombstones.add(vertex)
        if (index := self._index(vertex)) is not None:
            self.characters[index] = ""

    def _index(self, vertex: VertexId) -> int | None:
        try:
            return self.order.index(vertex) if vertex in self.vertices else None
        except ValueError:  # an orphan
            return None

    def new_part(self, delta: Rga) -> Rga:
        vertices = {vertex: entry for vertex, entry in delta.vertices.items() if vertex not in self.vertices}
        part = Rga()
        part.merge(Rga(vertices, delta.tombstones - self.tombstones))
        return part

    def copy(self) -> Rga:
        indexes = self.time, list(self.order), list(self.characters), dict(self.orphans)
        return Rga(dict(self.vertices), set(self.tombstones), *indexes)

    def values(self) -> list[str]:
        return ["".join(self.characters)]

    def stored(self) -> object:
        return self.vertices, self.tombstones
