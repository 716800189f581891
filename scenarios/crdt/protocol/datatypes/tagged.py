"""The observed-remove set (Specification 15) and the multi-value register (Specification 10).

Both give each value a unique tag, and an update removes only the tags that its replica has observed. Neither keeps
tombstones: a tag that is in the causal context but has no entry was removed (Almeida et al. 2018).
"""

from collections.abc import Iterable
from functools import lru_cache
from typing import Self

from msgspec import Struct, field

from engine.base.plural import plural
from engine.declarations.display import Formatter
from scenarios.crdt.protocol.datatypes.base import Operation, Payload, Request, format_set

Tag = tuple[int, int]
"""A replica's id, and a serial number from 1. The literature also calls it a dot."""


class CausalContext(Struct, array_like=True):
    """A set of tags, stored as each replica's highest serial number without a gap, and the tags after a gap."""

    contiguous: dict[int, int] = field(default_factory=dict)
    detached: set[Tag] = field(default_factory=set)

    def __contains__(self, tag: Tag) -> bool:
        return tag[1] <= self.contiguous.get(tag[0], 0) or tag in self.detached

    def tags(self) -> list[Tag]:
        """Return all tags."""
        if not self.contiguous:
            return list(self.detached)
        ranges = [(replica, serial) for replica, last in self.contiguous.items() for serial in range(1, last + 1)]
        return [*ranges, *self.detached]

    def add(self, tags: Iterable[Tag]) -> None:
        """Add `tags`, and close the gaps that they fill."""
        contiguous, detached = self.contiguous, self.detached
        for replica, serial in sorted(tags):
            last = contiguous.get(replica, 0)
            if serial == last + 1:
                last = serial
                while (replica, last + 1) in detached:
                    last += 1
                    detached.remove((replica, last))
                contiguous[replica] = last
            elif serial > last:
                detached.add((replica, serial))

    def merge(self, other: CausalContext) -> None:
        """Add all tags of `other`."""
        contiguous = self.contiguous
        for replica, last in other.contiguous.items():
            if last > contiguous.get(replica, 0):
                contiguous[replica] = last
        if self.detached and other.contiguous:  # the ranges may have reached some of them
            detached, self.detached = self.detached, set()
            self.add(detached)
        if other.detached:
            self.add(other.detached)


class Replace(Operation, frozen=True):
    """Removes the `observed` tags, and adds `value` if there is a new `tag`."""

    observed: tuple[Tag, ...]
    tag: Tag | None = None
    value: str = ""

    def display_text(self, formatter: Formatter) -> str:
        return f"remove {plural(len(self.observed), 'observed tag')}" if self.tag is None else f"write {self.value}"


class TaggedValues(Payload):
    """Values by tag, and the causal context of all tags seen so far."""

    entries: dict[Tag, str] = field(default_factory=dict)
    context: CausalContext = field(default_factory=CausalContext)

    def next_tag(self, replica: int) -> Tag:
        """Return an unused tag for `replica`, which holds this state."""
        return replica, self.context.contiguous.get(replica, 0) + 1

    def apply(self, operation: Replace) -> None:
        for tag in operation.observed:
            self.entries.pop(tag, None)
        if operation.tag is None:
            self.context.add(operation.observed)
        else:
            self.entries[operation.tag] = operation.value
            self.context.add((*operation.observed, operation.tag))

    def merge(self, other: Self) -> None:
        for tag in self._removed_by(other):
            del self.entries[tag]
        for tag, value in other.entries.items():
            if tag not in self.entries and tag not in self.context:
                self.entries[tag] = value
        self.context.merge(other.context)

    def _removed_by(self, other: Self) -> list[Tag]:
        """Return the tags of the entries that `other` has seen and removed."""
        return [tag for tag in self.entries if tag not in other.entries and tag in other.context]

    def new_part(self, delta: Self) -> Self:
        part = type(self)({tag: value for tag, value in delta.entries.items() if tag not in self.context})
        part.context.add([tag for tag in delta.context.tags() if tag not in self.context] + self._removed_by(delta))
        return part

    def copy(self) -> Self:
        context = CausalContext(self.context.contiguous.copy(), self.context.detached.copy())
        return type(self)(self.entries.copy(), context)

    def values(self) -> list[str]:
        return sorted(set(self.entries.values()))


@lru_cache(maxsize=64)  # replicas pass through the same few values
def _set_text(elements: frozenset[str]) -> str:
    return format_set(sorted(elements))


class ObservedRemoveSet(TaggedValues):
    """A set in which an add wins over a concurrent remove, because the remove has not observed the add's tag."""

    verbs = ("add", "remove")

    def prepare(self, request: Request, replica: int, now: int) -> Replace:
        observed = tuple([tag for tag, element in self.entries.items() if element == request.text])
        if request.verb == "remove":
            return Replace(observed)
        # The new tag replaces the element's older ones, so that repeated adds do not grow the state.
        return Replace(observed, self.next_tag(replica), request.text)

    def __contains__(self, element: str) -> bool:
        return element in self.entries.values()

    def text(self) -> str:
        return _set_text(frozenset(self.entries.values()))


class MultiValueRegister(TaggedValues):
    """A register that keeps the values of concurrent writes, until a write that has observed them replaces them."""

    verbs = ("set",)

    def prepare(self, request: Request, replica: int, now: int) -> Replace:
        return Replace(tuple(self.entries), self.next_tag(replica), request.text)

    def text(self) -> str:
        """Return a single value as it is, and several as a set."""
        values = self.values()
        text = "".join(values)
        return format_set(values) if len(values) > 1 or text.startswith("{") else text
