"""Parses JSON. Unlike the `json` module, it records positions and accepts a bare `${placeholder}` as a value."""

import json
import re
from bisect import bisect_right
from typing import Any

from scenarios.workflow.protocol.asl.errors import DocumentError
from scenarios.workflow.protocol.asl.source import Document, Location, Position
from scenarios.workflow.protocol.asl.values import PLACEHOLDER, parse_number

_SPACE = re.compile(r"\s*")
_NUMBER = re.compile(r"-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?")
_SURROGATE = re.compile("[\ud800-\udfff]")
_CONSTANTS = {"true": True, "false": False, "null": None}
_HINTS = {
    "/": "JSON has no comments",
    "#": "JSON has no comments",
    "'": "JSON strings need double quotes",
    "“": 'JSON strings need straight quotes (")',
}
_decode = json.JSONDecoder().raw_decode


def parse_json(text: str, label: str) -> Document:
    """Parse `text`, which messages call `label`. Raises DocumentError."""
    return _Parser(text, label).parse()


class _Parser:
    def __init__(self, text: str, label: str) -> None:
        self.text = text
        self.offset = 0
        self.line_starts = [0, *(match.end() for match in re.finditer("\n", text))]
        self.document = Document(label)

    def parse(self) -> Document:
        self.peek()
        self.document.place((), self.position())
        self.document.value = self.value(())
        if self.peek():
            raise self.unexpected("the end of the file")
        return self.document

    def peek(self) -> str:
        """Skip white space, and return the next character or an empty string."""
        match = _SPACE.match(self.text, self.offset)
        assert match is not None
        self.offset = match.end()
        return self.text[self.offset : self.offset + 1]

    def take(self, character: str) -> bool:
        """Consume `character` if it is next."""
        is_next = self.peek() == character
        self.offset += is_next
        return is_next

    def position(self) -> Position:
        line = bisect_right(self.line_starts, self.offset)
        return line, self.offset - self.line_starts[line - 1] + 1

    def error(self, message: str) -> DocumentError:
        return self.document.syntax_error(self.position(), f"invalid JSON: {message}")

    def unexpected(self, expected: str) -> DocumentError:
        found = self.peek()
        hint = _HINTS.get(found, "")
        if found in ("}", "]") and self.text[: self.offset].rstrip().endswith(","):
            hint = "remove the comma before it"
        message = f"expected {expected}, found {repr(found) if found else 'the end of the file'}"
        return self.error(f"{message}; {hint}" if hint else message)

    def value(self, location: Location) -> Any:
        if self.take("{"):
            return self.members(location)
        if self.take("["):
            return self.items(location)
        if self.peek() == '"':
            return self.string()
        if match := _NUMBER.match(self.text, self.offset):
            try:
                number = parse_number(match[0])
            except ValueError as error:
                raise self.error(str(error)) from None
            self.offset = match.end()
            return number
        if match := PLACEHOLDER.match(self.text, self.offset):
            self.offset = match.end()
            return match[0]
        for word, constant in _CONSTANTS.items():
            if self.text.startswith(word, self.offset):
                self.offset += len(word)
                return constant
        raise self.unexpected("a value")

    def string(self) -> str:
        try:
            text, end = _decode(self.text, self.offset)
        except json.JSONDecodeError as error:
            self.offset = error.pos
            if error.msg.startswith("Invalid \\"):
                raise self.error("unknown escape in a string; write a backslash as \\\\") from None
            raise self.error("the string is not closed, or it contains a raw line break or tab") from None
        if _SURROGATE.search(text):
            raise self.error("the string contains half of a surrogate pair")
        self.offset = end
        return str(text)

    def members(self, location: Location) -> dict[str, Any]:
        members: dict[str, Any] = {}
        while not self.take("}"):
            if members and not self.take(","):
                raise self.unexpected("',' or '}'")
            if self.peek() != '"':
                raise self.unexpected("a field name in double quotes")
            position = self.position()
            key = self.string()
            self.document.place((*location, key), position)
            if key in members:
                self.document.duplicates.append((*location, key))
            if not self.take(":"):
                raise self.unexpected("':'")
            members[key] = self.value((*location, key))
        return members

    def items(self, location: Location) -> list[Any]:
        items: list[Any] = []
        while not self.take("]"):
            if items and not self.take(","):
                raise self.unexpected("',' or ']'")
            self.peek()
            self.document.place((*location, len(items)), self.position())
            items.append(self.value((*location, len(items))))
        return items
