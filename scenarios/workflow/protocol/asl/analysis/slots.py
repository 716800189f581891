"""Slots: the places in the data that comes from outside the definition, and what the definition needs of each."""

import json
import re
from typing import Any, NamedTuple

from scenarios.workflow.protocol.asl.analysis.symbols import NUMBER, TEXT, UNKNOWN, Absent, Encoding, Symbol
from scenarios.workflow.protocol.asl.aws import shapes
from scenarios.workflow.protocol.asl.aws.shapes import ANY, Shape
from scenarios.workflow.protocol.asl.scope import MISSING
from scenarios.workflow.protocol.asl.spelling import closest

MAX_DEPTH = 24  # a loop can ask for deeper and deeper fields
MAX_LISTED_FIELDS = 10
INPUT = ""
"""In place of the name of a state: the input of the execution."""

_FALLBACKS = {shapes.OBJECT: {}, shapes.NUMBER: NUMBER, shapes.BOOLEAN: True}


class Source(NamedTuple):
    """Data from outside: the input, or the result or the error of the task in `state`."""

    state: str
    is_error: bool = False

    def __str__(self) -> str:
        return f"the {'error' if self.is_error else 'result'} of {self.state}" if self.state else "the input"


class NotInResult(Absent):
    """A field that the service does not return."""


class Slot(Symbol):
    """A place in the data of a `source`. `name` is the nearest field name, and `place` describes it to the user.

    It takes only the fields and the types that its `shape` allows.
    """

    def __init__(
        self, source: Source, name: str, place: str = "$", parent: Slot | None = None, shape: Shape = ANY
    ) -> None:
        self.shape = shape
        self.source = source
        self.name = name
        self.place = place
        self.parent = parent
        self.depth: int = parent.depth + 1 if parent else 0
        self.example: Any = MISSING  # of a value that is neither an array nor has fields
        self.fallback: Any = next(iter(shape.examples), _FALLBACKS.get(shape.type, TEXT))  # if nothing is needed
        self.members: dict[str, Slot] = {}
        self.element: Slot | None = None  # stands for all its items
        self.size: Slot | None = None  # the number of its items
        self.contents: dict[Encoding, Slot] = {}  # what it holds as a string
        self.subject: str = parent.subject if parent else str(source)  # names the whole data in a message
        if shape.is_attribute:
            self.fallback = {"S": name}
        elif shape.type == shapes.ARRAY:
            self._element()

    def adopt(self, example: Any) -> None:
        """Start from `example`, which is what the source returns whatever the definition needs."""
        if example == {}:
            self.fallback = example
        elif isinstance(example, dict):
            for name, value in example.items():
                self._member(name).adopt(value)
        elif isinstance(example, list):
            self._element().adopt(example[0])
            self._size().example = len(example)
        else:
            self.example = example

    @property
    def is_array(self) -> bool:
        return self.element is not None

    @property
    def fixed_type(self) -> str:
        return self.shape.type

    def member(self, name: str) -> Symbol:
        if name not in self.members:
            if self.depth >= MAX_DEPTH:
                return UNKNOWN
            if self.shape.member(name) is None:
                return NotInResult(self._why_no_field(name), self.source.state)
        return self._member(name)

    def item(self, index: int | None = None) -> Symbol:
        if self.depth >= MAX_DEPTH:
            return UNKNOWN
        if not self.shape.admits([]):
            return Absent(f"{self.describe_type()}, not an array", self.source.state)
        if index is not None:
            size = self._size()
            size.example = max(size.example, index + 1 if index >= 0 else -index)
        return self._element()

    def length(self) -> Symbol:
        return self._size() if isinstance(self.item(), Slot) else super().length()

    def decoded(self, encoding: Encoding) -> Symbol:
        if self.depth >= MAX_DEPTH or not self.shape.admits(TEXT):
            return UNKNOWN
        if encoding not in self.contents:
            self.contents[encoding] = Slot(self.source, self.name, f"{self.place} (text) → $", self)
        return self.contents[encoding]

    def expect(self, example: Any) -> None:
        if not self.shape.allows(example) or (example == TEXT and self.shape.examples):
            return
        if self.shape.type == shapes.OBJECT:
            # An example of an object asks for any field, and must not add one that the API lacks.
            if example and not self.members:
                self.member(next(iter(self.shape.fields or example)))
        elif isinstance(example, list):
            element = self.item()
            if example:
                element.expect(example[0])
        elif self.example is MISSING or (self.example == TEXT and isinstance(example, str)):
            self.example = example

    @property
    def is_size(self) -> bool:
        """Whether it is the length of an array."""
        return self.parent is not None and self.parent.size is self

    def describe_type(self) -> str:
        """Return a clause that says which type the source gives it."""
        kind = 'an attribute such as {"S": …}' if self.shape.is_attribute else self.shape.type
        return f"{self.subject} has {kind} at {self.place}" if self.parent else f"{self.subject} is {kind}"

    def _why_no_field(self, name: str) -> str:
        if self.shape.type != shapes.OBJECT:
            return f"{self.describe_type()}, which has no field {name!r}"
        fields = list(self.shape.fields)
        where = f" in {self.place}" if self.parent else ""
        if similar := closest(name, fields):
            return f"{self.subject} has no field {name!r}{where}, but has {similar!r}"
        if 0 < len(fields) <= MAX_LISTED_FIELDS:
            return f"{self.subject} has only {', '.join(fields)}{where}"
        return f"{self.subject} has no field {name!r}{where}"

    def _member(self, name: str) -> Slot:
        if name not in self.members:
            step = f".{name}" if re.fullmatch(r"[\w-]+", name) else f"[{json.dumps(name)}]"
            shape = self.shape.member(name) or ANY
            # DynamoDB wraps each value in a field that names its type, and writes numbers as text.
            self.members[name] = Slot(self.source, self.name if name == "S" else name, self.place + step, self, shape)
            if name == "N" and not shape.type:
                self.members[name].fallback = str(NUMBER)
        return self.members[name]

    def _element(self) -> Slot:
        if self.element is None:
            self.element = Slot(self.source, self.name, f"{self.place}[*]", self, self.shape.item())
            self._size()
        return self.element

    def _size(self) -> Slot:
        if self.size is None:
            self.size = Slot(self.source, self.name, f"{self.place}.length()", self)
            self.size.example = NUMBER if self.place.count("[*]") < 3 else 1  # nested arrays multiply
        return self.size
