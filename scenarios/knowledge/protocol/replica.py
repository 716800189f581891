"""An agent's copy of all statements, kept as in Scuttlebutt (van Renesse et al. 2008)."""

from collections.abc import Iterable, Iterator, Mapping

from scenarios.knowledge.protocol.facts import Fact, Statement


class Replica:
    """The latest assertion and the latest retraction of each fact by each source.

    Only its source changes an entry, and gives it the next version. One number per source therefore describes the
    whole replica. A retraction is kept as a tombstone, because an agent that missed it would bring the fact back.
    """

    def __init__(self) -> None:
        self.versions: dict[int, int] = {}  # replaced on every change, so that digests in flight can share it
        self.by_source: dict[int, dict[tuple[Fact, bool], Statement]] = {}  # each in the order of the versions

    def __iter__(self) -> Iterator[Statement]:
        return (statement for entries in self.by_source.values() for statement in entries.values())

    def merge(self, statements: Iterable[Statement]) -> list[Statement]:
        """Store the `statements` that are new, and return those."""
        versions = dict(self.versions)
        new = []
        for statement in statements:
            if statement.version > versions.get(statement.source, 0):
                versions[statement.source] = statement.version
                entries = self.by_source.setdefault(statement.source, {})
                key = statement.fact, statement.is_retraction
                entries.pop(key, None)
                entries[key] = statement
                new.append(statement)
        self.versions = versions
        return new

    def newer_than(self, versions: Mapping[int, int]) -> tuple[Statement, ...]:
        """Return the statements that a replica with these `versions` lacks, oldest first for each source."""
        newer = []
        for source, version in self.versions.items():
            known = versions.get(source, 0)
            if version > known:
                for statement in reversed(self.by_source[source].values()):
                    if statement.version <= known:
                        break
                    newer.append(statement)
        return tuple(reversed(newer))

    def is_behind(self, versions: Mapping[int, int]) -> bool:
        """Return whether a replica with these `versions` has a statement that this one lacks."""
        return any(version > self.versions.get(source, 0) for source, version in versions.items())
