"""Group messages into flows and phases, so that a broadcast takes one arrow of a sequence diagram."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from operator import attrgetter
from typing import NamedTuple

from engine.base.viewdata.passages import Passage

_MAX_OPEN_PHASES = 6  # a send may join only this many of the latest phases


class Flow(NamedTuple):
    """Messages of one kind, from one sender to any number of receivers or from several senders to one receiver."""

    kind: str
    sources: tuple[int, ...]
    targets: tuple[int, ...]
    messages: tuple[Passage, ...]  # in the order in which they were sent

    @classmethod
    def from_messages(cls, messages: list[Passage]) -> Flow:
        """Build the flow of these messages."""
        sources = tuple(sorted({message.source for message in messages}))
        targets = tuple(sorted({message.target for message in messages}))
        return cls(messages[0].kind, sources, targets, tuple(messages))

    @property
    def label(self) -> str:
        """The name to display for its messages."""
        return self.messages[0].label or self.kind

    @property
    def sent(self) -> int:
        """The send time of the first message (µs)."""
        return self.messages[0].sent


class Phase(NamedTuple):
    """Flows of one kind that were in flight together, such as the prepare messages of all PBFT replicas."""

    kind: str
    flows: tuple[Flow, ...]

    @property
    def sent(self) -> int:
        """The send time of the first message (µs)."""
        return self.flows[0].sent


@dataclass(slots=True)
class _OpenPhase:
    kind: str
    until: int  # when the last message of the first send is due
    sends: dict[int, list[Passage]]  # by sender


def group_into_phases(messages: Iterable[Passage]) -> list[Phase]:
    """Group messages into phases, oldest first. A message never comes in an earlier phase than its cause."""
    phases: list[_OpenPhase] = []
    phase_of_event: dict[int, int] = {}
    last_phase_of_sender: dict[int, int] = {}
    for send in _group_simultaneous_sends(messages):
        first = send[0]
        after = max(phase_of_event.get(first.cause, -1), last_phase_of_sender.get(first.source, -1))
        candidates = range(max(after + 1, len(phases) - _MAX_OPEN_PHASES), len(phases))
        number = next((index for index in candidates if _overlaps(phases[index], first)), len(phases))
        if number == len(phases):
            phases.append(_OpenPhase(first.kind, max([message.due for message in send]), {}))
        phases[number].sends[first.source] = send
        last_phase_of_sender[first.source] = number
        phase_of_event.update({message.index: number for message in send if message.index})
    return [Phase(phase.kind, _build_flows(phase)) for phase in phases]


def _overlaps(phase: _OpenPhase, message: Passage) -> bool:
    return phase.kind == message.kind and message.sent <= phase.until


def _group_simultaneous_sends(messages: Iterable[Passage]) -> Iterable[list[Passage]]:
    """Group the messages of one kind that an agent sent at one moment."""
    sends: dict[tuple[int, str, int], list[Passage]] = {}
    for message in sorted(messages, key=attrgetter("sent", "number")):
        sends.setdefault((message.source, message.kind, message.sent), []).append(message)
    return sends.values()


def _build_flows(phase: _OpenPhase) -> tuple[Flow, ...]:
    """Make a flow of each broadcast, and one of all single messages to the same receiver."""
    groups: dict[tuple[str, int], list[Passage]] = {}
    for source, send in phase.sends.items():
        is_broadcast = any(message.target != send[0].target for message in send)
        key = ("from", source) if is_broadcast else ("to", send[0].target)
        groups.setdefault(key, []).extend(send)
    return tuple([Flow.from_messages(messages) for messages in groups.values()])


def is_in_flight(message: Passage) -> bool:
    """Return whether a message has been sent and will still arrive."""
    return message.fate == "moving"
