"""Reads the fields of one object in a definition, and reports those that are missing, unknown or of the wrong type."""

from collections.abc import Iterator
from difflib import get_close_matches
from typing import Any

from engine.base.commands.selection import suggest
from engine.base.errors import abbreviate
from scenarios.workflow.protocol.asl.errors import Problem, Unsupported
from scenarios.workflow.protocol.asl.source import Document, Location
from scenarios.workflow.protocol.asl.values import describe, is_placeholder

JSONPATH = "JSONPath"
JSONATA = "JSONata"

_TYPE_NAMES = {str: "a string", bool: "true or false", list: "an array", dict: "an object"}
_JSONATA_FIELDS = ("Arguments", "Output", "Items", "Condition")
_JSONPATH_FIELDS = ("Parameters", "ResultSelector", "Result", "Variable", "And", "Or", "Not")


class Report:
    """The errors and warnings of one document. Validation continues after an error, so that it finds all of them."""

    def __init__(self, document: Document) -> None:
        self._document = document
        self.errors: list[Problem] = []
        self.warnings: list[Problem] = []
        self.states: set[Location] = set()  # the locations of the states that have been found

    def field_name(self, location: Location) -> str:
        """Return the name of the field at `location` within its state, such as `Choices[0].Variable`."""
        depth = next((depth for depth in range(len(location), 0, -1) if location[:depth] in self.states), 0)
        return "".join([f"[{key}]" if isinstance(key, int) else f".{key}" for key in location[depth:]])[1:]

    def error(self, location: Location, message: str) -> None:
        """Record an error at `location`."""
        self.errors.append(self._document.problem(location, message))

    def warn(self, location: Location, message: str) -> None:
        """Record a warning at `location`."""
        self.warnings.append(self._document.problem(location, message))

    def warn_unsupported(self, location: Location, message: str) -> None:
        """Record something `Unsupported` at `location`."""
        self.warnings.append(Unsupported(*self._document.problem(location, message)))


class Fields:
    """An object that messages call `noun`, such as `a Task state`.

    Reading a field, or testing for it, marks it as allowed. `finish` then reports all others. A reader returns None for
    a field that is absent or invalid.
    """

    def __init__(self, report: Report, values: dict[str, Any], location: Location, noun: str, language: str) -> None:
        self.report = report
        self.values = values
        self.location = location
        self.noun = noun
        self.language = language
        self._allowed = ["Comment"]

    @property
    def is_jsonata(self) -> bool:
        """Whether the object's query language is JSONata."""
        return self.language == JSONATA

    def at(self, name: str) -> Location:
        """Return the location of the field `name`."""
        return (*self.location, name)

    def field_name(self, name: str) -> str:
        """Return the full name of the field `name` within its state."""
        return self.report.field_name(self.at(name))

    def error(self, name: str, message: str) -> None:
        """Record an error at the field `name`, or at the object if it has no such field."""
        self.report.error(self.at(name), message)

    def has(self, name: str) -> bool:
        """Return whether the field `name` is present."""
        self._allowed.append(name)
        return name in self.values

    def allows(self, name: str) -> bool:
        """Return whether the field `name` has been marked as allowed."""
        return name in self._allowed

    def one_of(self, *names: str, required: bool = False) -> str:
        """Return which of the mutually exclusive fields `names` is present, or an empty string."""
        self._allowed += names
        present = [name for name in self.values if name in names]
        if len(present) > 1:
            self.error(present[1], f"{self.noun} cannot have both {present[0]} and {present[1]}; remove one")
        if required and not present and not self._is_misspelt(names):
            self.report.error(self.location, f"{self.noun} needs the field {' or '.join(names)}")
        return present[0] if present else ""

    def _is_misspelt(self, names: tuple[str, ...]) -> bool:
        """Return whether an unknown field resembles one of `names`. `finish` reports that field instead."""
        return any(get_close_matches(name, names, cutoff=0.8) for name in self.values if name not in self._allowed)

    def get[T](self, name: str, kind: type[T], *, required: bool = False) -> T | None:
        """Return a field of the type `kind`."""
        if not self.one_of(name, required=required):
            return None
        value = self.values[name]
        if isinstance(value, kind):
            return value
        self.error(name, f"{name} must be {_TYPE_NAMES[kind]}, not {describe(value)}")
        return None

    def word(self, name: str, *choices: str, required: bool = False) -> str | None:
        """Return a field that must be one of `choices`. An optional one may be a placeholder, which is ignored."""
        value = self.get(name, str, required=required)
        if value is None or value in choices:
            return value
        if required or not is_placeholder(value):
            hint = suggest(value, choices) or f"; use one of {', '.join(choices)}"
            self.error(name, f"the {name} {abbreviate(value)!r} is not supported{hint}")
        return None

    def child(self, name: str, noun: str = "", *, required: bool = False) -> Fields | None:
        """Return the fields of a nested object."""
        values = self.get(name, dict, required=required)
        return None if values is None else Fields(self.report, values, self.at(name), noun or name, self.language)

    def children(self, name: str, noun: str, *, required: bool = False) -> Iterator[Fields]:
        """Yield the fields of each object in an array. A required array must not be empty."""
        items = self.get(name, list, required=required)
        if required and items == []:
            self.error(name, f"{name} must not be empty")
        for index, values in enumerate(items or ()):
            location = (*self.at(name), index)
            if isinstance(values, dict):
                yield Fields(self.report, values, location, noun, self.language)
            else:
                self.report.error(location, f"{noun} must be an object, not {describe(values)}")

    def finish(self) -> None:
        """Report every field that was not read."""
        for name in self.values:
            if name not in self._allowed:
                self.error(name, f"the field {abbreviate(name)!r} is not supported in {self.noun}{self._hint(name)}")

    def _hint(self, name: str) -> str:
        if self.is_jsonata and (name in _JSONPATH_FIELDS or name.endswith("Path")):
            return " that uses JSONata; it is a JSONPath field"
        if not self.is_jsonata and name in _JSONATA_FIELDS:
            return ' that uses JSONPath; set "QueryLanguage": "JSONata"'
        return suggest(name, self._allowed)
