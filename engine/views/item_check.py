"""Finds the templates in `about` that give an agent's number where other templates give its name.

A number alone does not show that it is an agent's id. It is one if the name of that agent, in its place, gives an item
that the run also has.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import product, takewhile
from string import Formatter
from typing import TYPE_CHECKING, Any, NamedTuple

from engine.declarations.envelope import Envelope
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.items import about_of, fill_template
from engine.declarations.notes import Note
from engine.runtime.events import MESSAGE, SOURCE
from engine.views.messages.details import is_message

if TYPE_CHECKING:
    from engine.simulation import Simulation


class _Piece(NamedTuple):
    """A part of an item's name. `path` is that of a placeholder whose number has been replaced by an agent's name."""

    text: str
    path: str = ""


class _Suspect(NamedTuple):
    """A `template` that gives the `name` for the message or note `payload`."""

    payload: Any
    template: str
    name: str


class ItemNameCheck:
    """Collects the names of the items in the run `sim`, and warns of an item that has two."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._sources: dict[str, type] = {}  # for each name, the first class that gave it
        self._suspects: dict[tuple[type, str, str], _Suspect] = {}  # by class, placeholder and intended name

    def read(self, first_event: int) -> None:
        """Collect the names in the messages and notes since `first_event`."""
        for payload, author in self._payloads(first_event):
            for template in about_of(payload):
                try:
                    self._read_template(template, payload, author)
                except SCENARIO_ERRORS:  # `run_problems` reports a mistake in a template
                    continue

    def warnings(self) -> dict[str, str]:
        """Return a warning for each placeholder that gives a number instead of a name, by its class and path."""
        found: dict[str, str] = {}
        for (kind, path, intended), (payload, template, actual) in self._suspects.items():
            if intended in self._sources:
                found.setdefault(
                    f"{kind.__name__}.{path}",
                    f"{{{path}}} in the template {template!r} of {kind.__name__} gives an agent's number, so "
                    f"{actual!r} and {intended!r} of {self._sources[intended].__name__} have separate histories; "
                    f"{_advice(payload, path)}",
                )
        return found

    def _payloads(self, first_event: int) -> Iterator[tuple[Any, str]]:
        """Yield each message and note since `first_event`, with the name of its author."""
        sim = self._sim
        for _, event in sim.trace.ring.newest(sim.events - first_event + 1):
            if is_message(sim, event):
                message = event[MESSAGE]
                yield message.body if isinstance(message, Envelope) else message, sim.name_of(event[SOURCE])
        for note in takewhile(lambda note: note.index >= first_event, reversed(sim.trace.notes)):
            yield note.data, sim.name_of(note.agent)

    def _read_template(self, template: str, payload: Any, author: str) -> None:
        """Record the names that `template` gives, and those that it would give if its numbers were agents."""
        for index, name in enumerate(fill_template(template, payload, author, self._sim.name_of)):
            self._sources.setdefault(name, type(payload))
            for pieces in product(*self._readings(template, payload, author, index)):
                intended = "".join([piece.text for piece in pieces])
                for path in [piece.path for piece in pieces if piece.path and intended != name]:
                    self._suspects.setdefault((type(payload), path, intended), _Suspect(payload, template, name))

    def _readings(self, template: str, payload: Any, author: str, index: int) -> Iterator[list[_Piece]]:
        """Yield the possible texts of each part of the name with this `index` among those that `template` gives."""
        names = self._sim.names
        for text, path, spec, _ in Formatter().parse(template):
            yield [_Piece(text)]
            if path:
                values = fill_template(f"{{{path}:{spec}}}", payload, author, self._sim.name_of)
                value = values[index % len(values)]
                may_be_agent = not spec and value.isdecimal() and int(value) < len(names) and value not in names
                yield [_Piece(value), _Piece(names[int(value)], path)] if may_be_agent else [_Piece(value)]


def _advice(payload: Any, path: str) -> str:
    """Return how to declare that the placeholder `path` of `payload` holds an agent's id."""
    *outer, field = path.split(".")
    owner = payload
    for name in outer:
        value = getattr(owner, name)
        owner = value[0] if type(value) is tuple else value
    display = "NoteDisplay" if isinstance(owner, Note) else "MessageDisplay"
    return f'add Field("{field}", MEANING, format="agent") to a {display} in {type(owner).__name__}.display'
