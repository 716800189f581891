"""Find the first event at which two runs diverge.

The digest covers the time, the agents and the kind of each event. The contents of messages, timers and notes are
compared in the traces. The agents' state is not compared: it holds the parameters, so it may differ from the start.
"""

import math
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from app.runs.recordings.contents import Difference, differences
from app.runs.rewinding.history import History
from engine.base.duration import NEVER, format_duration
from engine.base.plural import plural
from engine.declarations.describe import summary_of
from engine.declarations.envelope import Envelope
from engine.declarations.labels import label_of
from engine.declarations.notes import Note, agent_id_fields
from engine.declarations.params import named_values
from engine.runtime.events import KIND, MESSAGE, Kind
from engine.runtime.trace.ring import CAPACITY
from engine.runtime.trace.trace import Noted, TraceEvent, event_label
from engine.simulation import Simulation

FIRST_STEP_EVENTS = 250
MAX_STEP_EVENTS = CAPACITY // 2  # The step between comparisons grows up to this size, which the trace must hold.
_NOTES_ABOUT_SOURCE = ("refused", "failed")
"""The notes that quote a script or a traceback, which equal runs may word differently."""


class Divergence(NamedTuple):
    """Where two runs diverge: the number of shared events, the time (µs), and each run's next event as text."""

    shared: int
    moment: int
    left: str
    right: str


def describe_agreement(events: int) -> str:
    """Say what was compared in this number of events, for a sentence that starts with "No divergence in"."""
    return f"{plural(events, 'event')} or {'its' if events == 1 else 'their'} contents"


def find_divergence(
    left: History, right: History, ends: Sequence[int], timeout_s: float = math.inf
) -> Divergence | None:
    """Return the first event at which two runs differ, or None. Both runs must start at a shared point.

    A field that only names the choice in which the parameters differ, such as an auction's rule, counts if nothing
    else differs. The search advances both runs. It stops at the divergence, at the smaller of `ends` (event counts),
    or after `timeout_s` real seconds.
    """
    search = _Search(left, right)
    return search.run(min(ends), left.clock() + timeout_s) or search.first_named_choice()


class _Step(NamedTuple):
    """The payloads of the events that a run has just executed, and their notes, if the trace still has them all."""

    payloads: list[Any]
    notes: list[Noted]
    is_complete: bool

    @property
    def contents(self) -> list[Any]:
        return [*self.payloads, *map(_contents_of, self.notes)]


class _Search:
    """Advances two runs in steps, and repeats a step that may differ one event at a time."""

    def __init__(self, left: History, right: History) -> None:
        self._sides = left, right
        ours, theirs = (named_values(side.sim.params) for side in self._sides)
        self._choices = [
            (name, value, theirs.get(name))
            for name, value in ours.items()
            if isinstance(value, str) and value != theirs.get(name)
        ]
        self._named_choice_after: int | None = None  # the start of the first step in which a field named a choice

    def run(self, end: int, deadline: float) -> Divergence | None:
        """Search up to the event `end`, or until the clock passes `deadline`."""
        left, right = self._sides
        shared = min(left.sim.events, right.sim.events)
        size = FIRST_STEP_EVENTS
        while shared < end:
            count = min(size, end - shared)
            if not self._agree_for(count) and (found := self._step_through(shared, shared + count)):
                return found
            if left.sim.events == shared or left.clock() > deadline:
                break
            shared = left.sim.events
            size = min(MAX_STEP_EVENTS, 4 * size)
        return None

    def first_named_choice(self) -> Divergence | None:
        """Return the first event that `run` has passed over because it differs only in the name of a choice."""
        if self._named_choice_after is None:
            return None
        self._choices = []
        return self._step_through(self._named_choice_after, self._sides[0].sim.events)

    def _agree_for(self, count: int) -> bool:
        """Run `count` events of both runs, and return whether they are known to be the same."""
        left, right = self._sides
        start = left.sim.events
        ours, theirs = _advance(left, count), _advance(right, count)
        if left.sim.digest != right.sim.digest or not (ours.is_complete and theirs.is_complete):
            return False
        if _outline(ours.notes) != _outline(theirs.notes):
            return False
        return self._first_difference(ours.contents, theirs.contents, start) is None

    def _step_through(self, start: int, end: int) -> Divergence | None:
        """Go back to the event `start`, and compare the runs after each event up to `end`."""
        left, right = self._sides
        for side in self._sides:
            side.go_to(start)
        for shared in range(start, end):
            if texts := self._describe_next_difference(shared):
                return Divergence(shared, min(left.sim.now, right.sim.now), *texts)
        return None

    def _describe_next_difference(self, shared: int) -> list[str]:
        """Run the event after `shared` in both runs. Return a text for each run if they differ, and none otherwise."""
        sims = [side.sim for side in self._sides]
        steps = ours, theirs = [_advance(side, 1) for side in self._sides]
        if sims[0].digest != sims[1].digest:
            return [_describe_last_event(sim) for sim in sims]
        for payloads in zip(ours.payloads, theirs.payloads, strict=True):
            if difference := self._first_difference(*payloads, shared):
                return _describe_field(sims, [sim.trace.event(sim.events) for sim in sims], difference)
        if _outline(ours.notes) != _outline(theirs.notes):
            return [
                f"{_describe_last_event(sim)}: {_list_notes(sim, step.notes)}"
                for sim, step in zip(sims, steps, strict=True)
            ]
        for notes in zip(ours.notes, theirs.notes, strict=True):
            if difference := self._first_difference(_contents_of(notes[0]), _contents_of(notes[1]), shared):
                described = [sim.trace.describe_note(note) for sim, note in zip(sims, notes, strict=True)]
                return _describe_field(sims, described, difference)
        return []

    def _first_difference(self, ours: Any, theirs: Any, start: int) -> Difference | None:
        """Return the first difference that is not the name of a choice. The values come after the event `start`."""
        for difference in differences(ours, theirs):
            if (*difference.path[-1:], difference.left, difference.right) not in self._choices:
                return difference
            if self._named_choice_after is None:
                self._named_choice_after = start
        return None


def _advance(history: History, events: int) -> _Step:
    """Run up to `events` events. A command has no payload here, because the digest covers its text."""
    trace = history.sim.trace
    events_before, notes_before = trace.total, trace.note_count
    history.advance(NEVER, events)
    payloads = [None if event[KIND] == Kind.COMMAND else event[MESSAGE] for event in trace.ring.after(events_before)]
    return _Step(payloads, trace.notes.after(notes_before), trace.note_count - notes_before <= CAPACITY)


def _outline(notes: Sequence[Noted]) -> list[tuple[int, int, str]]:
    return [(note.index, note.agent, note.kind) for note in notes]


def _contents_of(note: Noted) -> Any:
    return None if note.kind in _NOTES_ABOUT_SOURCE else note.data


def _list_notes(sim: Simulation, notes: Sequence[Noted]) -> str:
    """Name the kinds of `notes`, with the author of each that is not from the agent of the last event."""
    event = sim.trace.event(sim.events)
    own = ("", event and event.agent)
    described = map(sim.trace.describe_note, notes)
    return ", ".join(one.kind if one.agent in own else f"{one.agent} {one.kind}" for one in described) or "no notes"


def _describe_last_event(sim: Simulation) -> str:
    event = sim.trace.event(sim.events)
    if event is None:
        return "no more events"
    peer = f"from {event.peer}" if event.peer and event.peer_id != event.agent_id else ""
    return " ".join(filter(None, [format_duration(event.time), event.kind, event.agent, peer, event.summary]))


def _describe_field(
    sims: Sequence[Simulation], events: Sequence[TraceEvent | None], difference: Difference
) -> list[str]:
    """Describe the `difference` in each run's event or note. The field comes first, as a narrow line is cut."""
    values = [difference.left, difference.right]
    texts = [summary_of((value,)) for value in values]
    if texts[0] == texts[1]:  # A summary rounds numbers and shortens collections.
        texts = list(map(repr, values))
    described = []
    for sim, event, value, text in zip(sims, events, values, texts, strict=True):
        assert event is not None
        path = difference.path
        if isinstance(event.envelope, Envelope) and path[:1] == ("body",):
            path = path[1:]
        if not path:
            described.append(_describe_last_event(sim))
            continue
        is_agent = isinstance(event.message, Note) and path[0] in agent_id_fields(type(event.message))
        shown = sim.names[value] if is_agent and value in range(len(sim.names)) else text
        described.append(f"{format_duration(event.time)} {''.join(_path_parts(path))}={shown} in {_carrier(event)}")
    return described


def _path_parts(path: Sequence[Any]) -> Iterator[str]:
    """Yield the pieces of a path such as `task.bids[2]`."""
    for position, key in enumerate(path):
        if isinstance(key, str) and key.isidentifier():
            yield f".{key}" if position else key
        else:
            yield f"[{summary_of((key,))}]" if position else f"item[{summary_of((key,))}]"


def _carrier(event: TraceEvent) -> str:
    """Name the note, the message or the timer of `event`, with its agents."""
    if event.note:
        return f"“{event_label(event)}” of {event.agent or 'the run'}"
    if event.is_message:
        return f"{label_of(event.transmitted)} from {event.peer} to {event.agent}"
    return f"the {event.kind} of {event.agent}"
