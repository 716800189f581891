"""Declarations of how messages, notes and agents are displayed: their labels, their fields and what each field means.

A message, note or agent class assigns one to its `display` attribute. A declaration has no effect on a run, and
scripts and JSON output keep the names of the code. engine/views/ formats the values.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from inspect import getattr_static, isroutine
from operator import attrgetter
from types import MemberDescriptorType
from typing import TYPE_CHECKING, Any, Protocol

from msgspec import Struct
from msgspec.structs import replace


class Formatter(Protocol):
    """Formats values for one run. A `format` function and a record's `display_text` method receive one."""

    def agent(self, agent: int | None) -> str:
        """Return the name of the agent with this id."""

    def text(self, value: Any, format: Format = "") -> str:
        """Return `value` as one line of text, in a `format` as for `Field`."""


Format = str | Callable[[Any, Formatter], str]

NUMBER_FORMATS = ("agent", "time", "duration", "percent")
NO_FORMAT = "_"  # stands for a part of a tuple or dict that has no format


class Field(Struct, frozen=True):
    """A displayed value of a message, a note or an agent.

    A class whose objects occur in messages or state can format them with a method `display_text(self, formatter)`.

    Attributes:
        label: The name on the screen.
        meaning: A few words that explain it.
        source: The attribute that holds the value, a dotted path, or a function of the message or agent. Default:
            `label`.
        format: `agent`, `time`, `duration` (both in µs), `percent`, a combination as in `AgentDisplay`, or a function
            of the value and a `Formatter`.
        count: Whether a collection is shown as its size. The details then list its items, to which `format` applies.
        when: A function of the message or agent. The field is displayed only if it returns true.
        optional: Whether a message's one-line summary omits the field if it is empty, zero or false.
        summary: If false, the field appears only in the message's details.
    """

    label: str
    meaning: str
    source: str | Callable[[Any], Any] = ""
    format: Format = ""
    count: bool = False
    when: Callable[[Any], Any] | None = None
    optional: bool = False
    summary: bool = True

    @property
    def path(self) -> str:
        """The attribute or dotted path that holds the value; empty if a function computes it."""
        return "" if callable(self.source) else self.source or self.label

    def applies_to(self, owner: Any) -> bool:
        """Return whether the field is displayed for the message or agent `owner`."""
        return self.when is None or bool(self.when(owner))

    def value_in(self, owner: Any) -> Any:
        """Return the field's value in the message or agent `owner`."""
        return self.source(owner) if callable(self.source) else attrgetter(self.path)(owner)


class DisplayArguments(Struct, frozen=True):
    """The arguments that a display class has gained since its first release.

    An author's subclass may be older, and use one of these names for something else. Swarmscope therefore reads them
    with `arguments_of`, and never as attributes of the display.
    """

    about: tuple[str, ...] = ()
    history: str = ""
    short_label: str = ""
    meaning: str = ""
    formats: Mapping[str, str] = {}
    timer_aliases: Mapping[str, str] = {}


_NO_ARGUMENTS = DisplayArguments()
_ARGUMENTS = "__swarmscope_arguments__"  # a subclass may also have a private name such as `_about`
_ASSIGNABLE = {"short_label": str, "meaning": str, "formats": Mapping, "timer_aliases": Mapping}
"""The arguments that an instance attribute of the same name replaces, if it has this type."""


def arguments_of(display: object) -> DisplayArguments:
    """Return the later arguments of `display`. An object that is not a display has the defaults."""
    if not isinstance(display, MessageDisplay | NoteDisplay | AgentDisplay):
        return _NO_ARGUMENTS
    attributes = vars(display)
    assigned = {name: attributes[name] for name, kind in _ASSIGNABLE.items() if isinstance(attributes.get(name), kind)}
    arguments: DisplayArguments = attributes.get(_ARGUMENTS, _NO_ARGUMENTS)
    return replace(arguments, **assigned)


def _store_arguments(display: object, **arguments: Any) -> None:
    """Store the later `arguments` of `display`. Each also becomes an attribute.

    No argument replaces a subclass's method. An empty one, which is the default, replaces no definition at all.
    """
    vars(display)[_ARGUMENTS] = DisplayArguments(**arguments)
    for name, value in arguments.items():
        is_method = isroutine(getattr_static(display, name, None))
        if not is_method and (value or not _defines(display, name)):
            with suppress(AttributeError):  # a read-only property
                setattr(display, name, value)


def _defines(display: object, name: str) -> bool:
    """Return whether `display` or its class defines `name`, without calling a property. An empty slot does not."""
    definitions = [vars(owner)[name] for owner in (display, *type(display).__mro__) if name in vars(owner)]
    return bool(definitions) and (not isinstance(definitions[0], MemberDescriptorType) or hasattr(display, name))


class MessageDisplay:
    """How a message class is displayed. `swarmscope check` reports a field that does not exist.

    Args:
        label: The name on the screen, such as on the message's arrow in the Messages pane.
        fields: The `Field` objects, with the most important first, because a narrow pane drops fields from the end.
        rule: What the receiver does with the message. Its details show this.
        short_label: Replaces a label that does not fit, as on an arrow that also shows a fault.
        meaning: Explains a label that is an abbreviation. The zoomed Messages pane adds it, as in
            `cfp (call for bids)`.
        about: The name of the piece of work that the message belongs to, as in `"task {task}"`. `w` then opens the
            history of that item. A placeholder is a field, a dotted path, or `{who}` for the sender. A field that is a
            tuple gives one name for each element. With several templates, the later ones are aliases for the items of
            the first, such as the digest of a batch of requests.
    """

    if TYPE_CHECKING:
        short_label: str
        meaning: str
        about: tuple[str, ...]

    def __init__(
        self,
        label: str,
        *fields: Field,
        rule: str = "",
        short_label: str = "",
        meaning: str = "",
        about: str | Iterable[str] = (),
    ) -> None:
        self.label = label
        self.fields = fields
        self.rule = rule
        _store_arguments(self, short_label=short_label, meaning=meaning, about=_templates(about))


class NoteDisplay:
    """How a note class is displayed: the `fields` that need a label or a format, and the attributes that are `hidden`.

    Other fields are shown by name. A class inherits the fields and the hidden attributes of its bases, but not the
    `label`, which defaults to the note's kind.

        display = NoteDisplay(Field("latency", "since the request", "waited", "duration"), hidden=["nonce"])

    `about` names the note's item, as in `MessageDisplay`, and is inherited. The item's history shows the note's line of
    Events. For a note without one, or with a `dim` one, it shows the sentence `history`, which has the same
    placeholders. If several agents record the same sentence, `{who}` lists them, as in `"Stored by {who}."`.
    """

    if TYPE_CHECKING:
        about: tuple[str, ...]
        history: str

    def __init__(
        self,
        *fields: Field,
        label: str = "",
        hidden: Iterable[str] = (),
        about: str | Iterable[str] = (),
        history: str = "",
    ) -> None:
        self.fields = fields
        self.label = label
        self.hidden = frozenset(hidden)
        _store_arguments(self, about=_templates(about), history=history)


def _templates(about: str | Iterable[str]) -> tuple[str, ...]:
    return tuple(filter(None, [about] if isinstance(about, str) else about))


class AgentDisplay:
    """How an agent class is displayed: the `fields` that the inspector shows first, and the labels of its `timers`.

    A key of `timers` is a timer's name, the first item of a tuple name, or the class of a name. Each `{}` in a label
    shows the next item of the name, and may contain a format, as in `{"ack": "ack timeout for {agent}"}`.

    Agent ids and times are plain integers, so the inspector cannot tell them from other numbers. `formats` lists the
    attributes and record fields that have each format, as in `{"agent": "leader voters", "time": "since"}`. The key
    `"agent: time"` describes a dict from agents to times, and `"agent, time"` a tuple. Write `_` for a part without a
    format, as in `"time, _"`.

    `timer_aliases` gives a timer a second name in the commands `fire` and `hold`, as in `{"tick": "find"}`.

    A class inherits the timer labels, the aliases and the formats of its bases. If it declares `formats` but no fields,
    it also inherits their fields.

    The inspector lists the remaining attributes under "Other state", except those that start with `_`. Five to ten
    fields fit a small terminal.
    """

    if TYPE_CHECKING:
        formats: Mapping[str, str]
        timer_aliases: Mapping[str, str]

    def __init__(
        self,
        *fields: Field,
        timers: Mapping[Any, Format] | None = None,
        formats: Mapping[str, str] | None = None,
        timer_aliases: Mapping[str, str] | None = None,
    ) -> None:
        self.fields = fields
        self.timers = timers or {}
        _store_arguments(self, formats=formats or {}, timer_aliases=timer_aliases or {})
