"""A parsed JSON or YAML document that remembers where each value is in the file."""

from typing import Any

from scenarios.workflow.protocol.asl.errors import DocumentError, Problem
from scenarios.workflow.protocol.asl.values import MAX_DEPTH

Location = tuple[str | int, ...]
"""The keys and indexes that lead from the root of a document to a value."""
Position = tuple[int, int]
"""A line and a column, both from 1."""

MAX_LOCATIONS = 100_000  # each takes about 200 bytes; a later value has the position of the one that encloses it


class Document:
    """The `value` of a document that messages call `label`. The position of an object's member is that of its key."""

    def __init__(self, label: str) -> None:
        self.label = label
        self.value: Any = None
        self.duplicates: list[Location] = []  # keys that occur twice in one object; the last one counts
        self.warnings: list[Problem] = []  # about the template that it comes from
        self._positions: dict[Location, Position] = {}

    def place(self, location: Location, position: Position) -> None:
        """Record the position of a value. Raises DocumentError if it is nested too deeply."""
        if len(location) > MAX_DEPTH:
            raise self.syntax_error(position, f"the nesting is too deep: the limit is {MAX_DEPTH} levels")
        if len(self._positions) < MAX_LOCATIONS:
            self._positions[location] = position

    def part(self, location: Location, value: Any) -> Document:
        """Return a document for the value at `location`, which has been changed to `value`."""
        part, depth = Document(self.label), len(location)
        part.value = value
        part.duplicates = [inner[depth:] for inner in self.duplicates if inner[:depth] == location != inner]
        part._positions = {inner[depth:]: at for inner, at in self._positions.items() if inner[:depth] == location}
        return part

    def problem(self, location: Location, message: str) -> Problem:
        """Return a problem at `location`, or at the nearest enclosing value whose position is known."""
        while location and location not in self._positions:
            location = location[:-1]
        return Problem(self.label, *self._positions.get(location, (1, 1)), message)

    def error(self, location: Location, message: str) -> DocumentError:
        """Return the error for an invalid value."""
        return DocumentError([self.problem(location, message)])

    def syntax_error(self, position: Position, message: str) -> DocumentError:
        """Return the error for text that cannot be parsed."""
        return DocumentError([Problem(self.label, *position, message)])
