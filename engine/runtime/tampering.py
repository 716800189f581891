"""Message mutations: Byzantine modes that work in every scenario, because they only change what an agent sends.

    byzantine r0 withhold:commit:r1             r0 sends no commit to r1
    byzantine r0 more:prepare.seq@2             r0's second prepare has its seq incremented
    byzantine r0 swap:pre-prepare.digest:r1:r2  r1 and r2 get a digest that r0 has seen elsewhere

A mutation is written `ACTION:KIND[.FIELD][@ROUND][:RECEIVER…]`, and `/` joins several. A kind or a field may also be
given by its label. The messages of one kind that an agent sends during one event are one round. Small mutations of
single messages in single rounds have found bugs in long-trusted protocols: L. Winter et al., Randomized Testing of
Byzantine Fault Tolerant Algorithms, OOPSLA 2023.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache
from hashlib import sha256
from typing import TYPE_CHECKING, Any

from msgspec import Struct, field
from msgspec.structs import replace

from engine.declarations.describe import kind_of_type
from engine.declarations.intent import will
from engine.declarations.labels import field_named, is_named
from engine.declarations.misbehaviour import Dictated, Misbehaviour, world_of

if TYPE_CHECKING:
    from engine.declarations.agent import Agent

ACTS = {
    "withhold": "does not send the message",
    "repeat": "sends the previous round's message instead",
    "delay": "sends the message one round later",
    "more": "adds one to a number",
    "less": "subtracts one from a number",
    "swap": "replaces the field with a value seen elsewhere, or with garbage",
    "empty": "empties the field",
    "reuse": "resends the previous round's message with this field updated",
}
"""The actions that a mutation can apply, with their help texts."""

WHOLE = ("withhold", "repeat", "delay")
"""The actions that apply to a whole message rather than to a field."""

_MUTATION = re.compile(
    rf"({'|'.join(ACTS)}):([A-Za-z][A-Za-z0-9_-]*)((?:\.\w+)*)(?:@([1-9][0-9]{{0,5}}))?((?::[^:/]+)*)"
)


class Mutation(Struct, frozen=True):
    """An action on messages of one `kind`, in one `round` (0: all), to the agents named in `whom` (empty: all)."""

    act: str
    kind: str
    path: tuple[str, ...] = ()
    round: int = 0
    whom: tuple[str, ...] = ()

    def resolved_for(self, message: Any) -> Mutation:
        """Return a copy that has the names of the kind and the field of `message` in place of their labels."""
        path = (field_named(message, self.path[0]), *self.path[1:]) if self.path else ()
        return replace(self, kind=kind_of_type(type(message)), path=path)

    def __str__(self) -> str:
        where = "".join(f".{name}" for name in self.path) + (f"@{self.round}" if self.round else "")
        return f"{self.act}:{self.kind}{where}" + "".join(f":{name}" for name in self.whom)


@lru_cache(maxsize=1024)
def parse_mutations(text: str) -> tuple[Mutation, ...]:
    """Parse the mode `text` into mutations. Return an empty tuple if it is not a valid list of mutations."""
    matches = [_MUTATION.fullmatch(match) for match in text.split("/")]
    mutations = [
        Mutation(match[1], match[2], tuple(match[3].split(".")[1:]), int(match[4] or 0), tuple(match[5].split(":")[1:]))
        for match in matches
        if match is not None and bool(match[3]) != (match[1] in WHOLE)
    ]
    return tuple(mutations) if len(mutations) == len(matches) else ()


def misbehaviour_of(mode: str, declared: Sequence[Misbehaviour]) -> Misbehaviour | None:
    """Return the misbehaviour for `mode`: one of the scenario's `declared` ones, a `Mutator`, or None."""
    name, _, words = mode.partition(" ")
    for misbehaviour in declared:
        if misbehaviour.name == mode:
            return misbehaviour
        if misbehaviour.name == name and isinstance(misbehaviour, Dictated):
            return replace(misbehaviour, words=words)
    mutations = parse_mutations(mode)
    return Mutator(mode, mutations=mutations) if mutations else None


@will("alter the messages that it sends")
class Mutator(Misbehaviour):
    mutations: tuple[Mutation, ...] = ()
    rounds: dict[str, tuple[int, int]] = field(default_factory=dict)
    """Message kind → the event index of its latest round, and the number of rounds so far."""
    sent: dict[str, tuple[Any, Any]] = field(default_factory=dict)
    """Message kind → the messages sent in the current and the previous round."""
    seen: dict[str, Any] = field(default_factory=dict)
    """Message kind → the latest message received."""
    delayed: dict[tuple[str, int], Any] = field(default_factory=dict)

    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        self.seen[kind_of_type(type(message))] = message
        return message

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        kind = kind_of_type(type(message))
        mutations = [one.resolved_for(message) for one in self.mutations if is_named(type(message), one.kind)]
        if not mutations:
            return message
        event = agent.ctx.calendar.index
        last, number = self.rounds.get(kind, (-1, 0))
        if event != last:
            number += 1
            self.rounds[kind] = (event, number)
            self.sent[kind] = (message, self.sent.get(kind, (None, None))[0])
        delayed = self.delayed.pop((kind, to), None)
        name = agent.ctx.name_of(to)
        for mutation in mutations:
            if message is not None and mutation.round in (0, number) and (not mutation.whom or name in mutation.whom):
                world_of(agent).fault_effects.add("byzantine")
                message = self._mutate(agent, to, mutation, message)
        return [one for one in (delayed, message) if one is not None]

    def _mutate(self, agent: Agent, to: int, mutation: Mutation, message: Any) -> Any:
        if mutation.act == "repeat":
            return self.sent[mutation.kind][1]
        if mutation.act == "delay":
            self.delayed[mutation.kind, to] = message
        if mutation.act in WHOLE:
            return None
        before = self.sent[mutation.kind][1]
        if mutation.act == "reuse":
            if type(before) is not type(message) or mutation.path[0] not in getattr(before, "__struct_fields__", ()):
                return message
            again = replace(before, **{mutation.path[0]: getattr(message, mutation.path[0])})
            return _reauthenticate(agent, to, message, again, mutation.path)
        others = [one for one in (before, self.seen.get(mutation.kind)) if one is not None]
        changed = _mutate_field(message, mutation.path, mutation.act, others)
        return message if changed is message else _reauthenticate(agent, to, message, changed, mutation.path)


def _mutate_field(container: Any, path: tuple[str, ...], act: str, others: Sequence[Any]) -> Any:
    """Return a copy of `container` with the field at `path` altered. In a tuple, the path follows the first item."""
    if isinstance(container, tuple) and path:
        if not container:
            return container
        firsts = [one[0] for one in others if isinstance(one, tuple) and one]
        first = _mutate_field(container[0], path, act, firsts)
        return container if first is container[0] else (first, *container[1:])
    if not path:
        return _mutate_value(container, act, others)
    name = path[0]
    if not isinstance(container, Struct) or name not in container.__struct_fields__:
        return container
    value = getattr(container, name)
    same = [getattr(one, name) for one in others if type(one) is type(container)]
    changed = _mutate_field(value, path[1:], act, same)
    return container if changed is value else replace(container, **{name: changed})


def _mutate_value(value: Any, act: str, others: Sequence[Any]) -> Any:
    """Return another value of the same type as `value`, or `value` itself if the action does not apply to it."""
    kind = type(value)
    if act in ("more", "less"):
        return value + (1 if act == "more" else -1) if kind in (int, float) else value
    if act == "empty":
        return kind() if kind in (str, bytes, tuple) and value else value
    if kind is bool:
        return not value
    for other in others:
        if type(other) is kind and other != value:
            return other
    if kind is bytes:
        return sha256(value).digest()[: len(value)].ljust(len(value), b"\0")
    if kind is str:
        return value[::-1] if value != value[::-1] else value + "?"
    return value


def _reauthenticate(agent: Agent, to: int, message: Any, changed: Any, path: tuple[str, ...]) -> Any:
    """Return the `changed` message, authenticated again if `agent` is its author and has the key."""
    seal = getattr(agent, "with_authentication", None)
    if seal is None or path == ("auth",):
        return changed
    from engine.protocols.authentication import Authenticated  # imported late, because most runs do not need it
    from engine.protocols.signing import MAC_SIZE

    if not isinstance(changed, Authenticated) or message.author != agent.id:
        return changed
    if len(message.auth) == MAC_SIZE:  # a MAC for a single receiver
        return seal(changed.but(auth=b""), (agent.ctx.name_of(to),))
    return seal(changed.but(auth=b""))
