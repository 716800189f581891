"""Relates the notes and events of a run to the faults that they start and end."""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from engine.base.duration import NEVER, brief_duration
from engine.base.viewdata.panes import NarrationLine
from engine.runtime.events import NOBODY
from engine.runtime.observers.fault_kinds import AGENT_KINDS, NORMAL_SLOWNESS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.trace.trace import Noted
from engine.views.agent_groups import MAX_NAMED_AGENTS, name_agents
from engine.views.memoize import memoize

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_EARLIER_FAULTS = 2


class FaultIndex(NamedTuple):
    """The faults of a run, without those of its setup."""

    starts: dict[tuple[int, str, int], list[FaultSpan]]
    """By the event, the kind and the agent of the note that reports the start."""
    active: dict[int, list[FaultSpan]]
    """By the event that started them."""
    events_by_name: dict[str, list[int]]
    """The events that started a fault of each agent."""
    ending_events: set[int]
    expired: list[FaultSpan]
    """The faults that ended because their duration was over."""

    def started_by(self, note: Noted) -> list[FaultSpan]:
        """Return the faults whose start the engine reports with `note`."""
        return self.starts.get((note.index, note.kind, note.agent), [])

    def started_without_note(self, event: int) -> list[FaultSpan]:
        """Return the faults of `event` for which the engine has no note, such as a scenario's own."""
        return self.starts.get((event, "", NOBODY), [])

    def is_active(self, span: FaultSpan) -> bool:
        """Return whether any part of the fault of `span` is left, such as the offset after a drift."""
        parts = self.starts.get(_note_key(span), ())
        return any(part.end is None for part in parts if span.traits.note or part.number == span.number)


def _note_key(span: FaultSpan) -> tuple[int, str, int]:
    return span.start.event, span.traits.note, NOBODY if span.agent is None else span.agent


@memoize(lambda sim: (sim.restores, sim.fault_log.spans.changes))
def fault_index(sim: Simulation) -> FaultIndex:
    """Return the faults of `sim` by their events."""
    index = FaultIndex({}, {}, {}, set(), [])
    for span in sim.fault_log.spans.between(0, NEVER):
        if span.is_setup:
            continue
        index.starts.setdefault(_note_key(span), []).append(span)
        if span.kind in AGENT_KINDS:
            index.events_by_name.setdefault(sim.names[span.target], []).append(span.start.event)
        if span.end is None:
            index.active.setdefault(span.start.event, []).append(span)
        elif span.end.time >= span.due and span.end.command is None:
            index.expired.append(span)
        elif not span.is_brief:
            index.ending_events.add(span.end.event)
    return index


def start_line(sim: Simulation, spans: Sequence[FaultSpan]) -> NarrationLine:
    """Return a line of Events for the active `spans` of one event, whose own lines are too old or too many."""
    first = spans[0]
    text = f"Fault: {_describe_fault(sim, spans)}."
    return NarrationLine(first.start.time, text, first.traits.tone, first.start.event, role="fault")


def _describe_fault(sim: Simulation, spans: Sequence[FaultSpan]) -> str:
    """Name the fault of the `spans`, which one event has started."""
    first = spans[0]
    if first.kind is FaultKind.PARTITION:
        return f"partition {first.target.describe(sim.name_of)}"
    if first.kind not in AGENT_KINDS:
        return str(first.start.command or first.noun)
    agents = [span.target for span in spans if span.kind is first.kind]
    who = name_agents(sim, agents) if len(agents) > MAX_NAMED_AGENTS else ", ".join(map(sim.name_of, agents))
    values = dict.fromkeys(filter(None, [_describe_value(span) for span in spans if span.kind is first.kind]))
    return f"{who} {first.traits.adjective}" + (f" ({', '.join(values)})" if values else "")


def _describe_value(span: FaultSpan) -> str:
    """Return the behaviour or the size of an agent's fault, or an empty string if it has neither."""
    match span.kind:
        case FaultKind.BYZANTINE:
            return str(span.value)
        case FaultKind.SLOWDOWN:
            return f"{span.value / NORMAL_SLOWNESS:g}×"
        case FaultKind.SKEW:
            return f"clock off by {brief_duration(abs(span.value))}"
    return ""


def describe_active_faults(sim: Simulation, event: int, time: int) -> list[str]:
    """Return a sentence for each fault that was active just after `event`, at `time` (µs).

    No sentence says that a fault was a cause. Only a replay without it can show that.
    """
    faults: dict[Hashable, list[FaultSpan]] = {}
    for span in sim.fault_log.spans.between(time, time):
        if span.start.event <= event and not _has_ended_by(span, event, time):
            faults.setdefault((span.start.event, span.kind), []).append(span)
    return [
        f"Active fault: {_describe_fault(sim, spans)}, since t={brief_duration(spans[0].start.time)}."
        for spans in faults.values()
    ]


def describe_faults_at(sim: Simulation, event: int, time: int) -> list[str]:
    """Return the sentences of `describe_active_faults`, and then one for each of the last faults that had ended."""
    ended: dict[Hashable, list[FaultSpan]] = {}
    for span in sorted(sim.fault_log.spans.between(0, time), key=attrgetter("end_time")):
        if _has_ended_by(span, event, time):
            ended.setdefault((span.start.event, span.kind, span.end_time), []).append(span)
    sentences = describe_active_faults(sim, event, time)
    if time < sim.fault_log.spans.complete_since:
        sentences.append(f"The faults at t={brief_duration(time)} may no longer all be recorded.")
    sentences = sentences or [f"No injected fault was active at t={brief_duration(time)}."]
    for spans in list(ended.values())[-MAX_EARLIER_FAULTS:]:
        start, end = brief_duration(spans[0].start.time), brief_duration(spans[0].end_time)
        period = f"at t={start}" if start == end else f"from t={start} to t={end}"
        sentences.append(f"Earlier fault: {_describe_fault(sim, spans)}, {period}.")
    return sentences


def _has_ended_by(span: FaultSpan, event: int, time: int) -> bool:
    return span.end is not None and span.end.event <= event and span.end.time <= time


def expiry_line(span: FaultSpan) -> NarrationLine:
    """Return the line of Events for the end of a timed fault. That is not an event, so it opens the command."""
    return NarrationLine(span.end_time, f"The {span.noun} has ended.", "good", span.start.event)
