"""Folds the notes and messages of an item into phases, such as all its PREPARE messages, and describes each."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from msgspec import Struct

from engine.base.duration import brief_duration
from engine.base.plural import abbreviate_list
from engine.base.tone import Tone
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.items import fill_template
from engine.declarations.labels import note_display_of
from engine.declarations.notes import Note, tone_of
from engine.runtime.events import CAUSE, MESSAGE, SENT, SOURCE, TARGET
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.tools.explanation.cause import name_fault
from engine.tools.explanation.history_steps import HistoryStep, line_of, trace_start
from engine.tools.explanation.item_entries import Mention
from engine.tools.explanation.message_fates import SentMessage

MAX_NAMED_AGENTS = 4
SETBACK_TONES = ("warn", "bad")


class ItemEntry(NamedTuple):
    """A `note` or a `message` of an item, by the agent `author` in the event `index` at `time` (µs).

    Entries with equal keys can share a phase.
    """

    index: int  # type: ignore[assignment]
    time: int
    author: int
    key: Hashable
    tone: Tone = "plain"
    note: Noted | None = None
    message: SentMessage | None = None


class Phase(Struct, eq=False):
    """Similar `entries`, and the time (µs) for which nothing had happened to the item before the first."""

    entries: list[ItemEntry]
    wait: int

    @property
    def first(self) -> ItemEntry:
        return self.entries[0]

    @property
    def messages(self) -> list[SentMessage]:
        return [entry.message for entry in self.entries if entry.message]

    def has(self, mention: Mention) -> bool:
        """Return whether one of the entries is `mention`."""
        own = [entry for entry in self.entries if entry.index == mention.event]
        payloads = [
            *[one.note.data for one in own if one.note],
            *[one.message.event[MESSAGE] for one in own if one.message],
        ]
        return mention.payload in payloads


def entries_of(sim: Simulation, notes: Iterable[Noted], messages: Iterable[SentMessage]) -> list[ItemEntry]:
    """Return the entries of the `messages`, and of those `notes` that have a sentence, in the order of their events."""
    entries = []
    for note in notes:
        if line := line_of(sim, note):
            entries.append(ItemEntry(note.index, note.time, note.agent, line.text, line.tone, note))
        elif text := _declared_sentence(sim, note, ""):
            entries.append(ItemEntry(note.index, note.time, note.agent, text, tone_of(note.data), note))
    for message in messages:
        event = message.event
        entries.append(ItemEntry(event[CAUSE], event[SENT], event[SOURCE], (message.label,), message=message))
    return sorted(entries, key=lambda entry: entry.index)


def _declared_sentence(sim: Simulation, note: Noted, who: str) -> str:
    """Return the `history` of the display of `note` for the agents in `who`; empty if there is none."""
    if isinstance(note.data, Note) and (template := note_display_of(type(note.data)).history):
        with suppress(*SCENARIO_ERRORS):  # `swarmscope check` reports it
            return " ".join(fill_template(template, note.data, who, sim.name_of))
    return ""


def fold(entries: Sequence[ItemEntry], turns: Sequence[int], long_wait: int) -> list[Phase]:
    """Return the phases of `entries`, by their start.

    An entry joins the latest phase with its key, unless the story has moved on since then: by a new setback, or during
    a pause of `long_wait` µs by another new sentence or by one of the events in `turns`.
    """
    phases: list[Phase] = []
    open_phases: dict[Hashable, Phase] = {}
    sentences = list(turns)
    latest = entries[0].time if entries else 0
    for entry in entries:
        phase = open_phases.get(entry.key)
        if phase is not None and not _has_moved_on(phase.entries[-1], entry, sentences, long_wait):
            phase.entries.append(entry)
        else:
            if entry.note is not None:
                sentences.append(entry.index)
            if entry.tone in SETBACK_TONES:
                open_phases = {key: one for key, one in open_phases.items() if one.first.note}
            phases.append(Phase([entry], max(0, entry.time - latest)))
            open_phases[entry.key] = phases[-1]
        latest = max(latest, entry.time)
    return phases


def _has_moved_on(previous: ItemEntry, entry: ItemEntry, sentences: Iterable[int], long_wait: int) -> bool:
    return entry.time - previous.time >= long_wait and any(previous.index < one <= entry.index for one in sentences)


def describe_phase(
    sim: Simulation, phase: Phase, faults: Mapping[int, Sequence[FaultSpan]], long_wait: int
) -> HistoryStep:
    """Return the step for `phase`. It mentions a wait before it, and its own end, if they take `long_wait` µs."""
    step = _describe_entries(sim, phase, faults, long_wait)
    if phase.wait < long_wait or phase.first.time - phase.wait < trace_start(sim):  # older messages are unknown
        return step
    return step._replace(text=f"After a gap of {brief_duration(phase.wait)}: {step.text}")


def _describe_entries(
    sim: Simulation, phase: Phase, faults: Mapping[int, Sequence[FaultSpan]], long_wait: int
) -> HistoryStep:
    first, last = phase.first, phase.entries[-1]
    remarks = [f"the last at t={brief_duration(last.time)}"] if last.time - first.time >= long_wait else []
    if first.note is None:
        shown = next((message for message in phase.messages if message.is_affected), phase.messages[0])
        text = _describe_messages(sim, phase.messages, faults, remarks)
        return HistoryStep(shown.index, first.time, "warn" if shown.is_affected else "plain", text)
    if line := line_of(sim, first.note):
        text, times = line.text, len(phase.entries)
    else:
        authors = list(dict.fromkeys([sim.name_of(entry.author) for entry in phase.entries]))
        text = _declared_sentence(sim, first.note, abbreviate_list(authors, MAX_NAMED_AGENTS))
        times = len(phase.entries) if len(authors) == 1 else 1
    if times > 1:
        remarks.insert(0, f"{times:,} times")
    if remarks:
        text = f"{text.removesuffix('.')} ({', '.join(remarks)})."
    return HistoryStep(first.index, first.time, first.tone, text)


def _describe_messages(
    sim: Simulation, messages: Sequence[SentMessage], faults: Mapping[int, Sequence[FaultSpan]], remarks: list[str]
) -> str:
    """Return a sentence such as `PREPARE: 6 sent, 2 lost (r0 was down).`"""
    ends = [(word, {message.event[end] for message in messages}) for word, end in (("from", SOURCE), ("to", TARGET))]
    route = "".join([f" {word} {sim.name_of(min(agents))}" for word, agents in ends if len(agents) == 1])
    sent = f"{len(messages):,} sent" + "".join([f" ({remark})" for remark in remarks])
    return f"{messages[0].label}{route}: {', '.join([sent, *_count_fates(sim, messages, faults)])}."


def _count_fates(
    sim: Simulation, messages: Sequence[SentMessage], faults: Mapping[int, Sequence[FaultSpan]]
) -> Iterator[str]:
    counts = Counter([(one.fate, _reason(sim, one, faults)) for one in messages if one.fate != "delivered"])
    for (fate, reason), count in counts.most_common():
        yield f"{count:,} {fate} ({reason})" if reason else f"{count:,} {fate}"


def _reason(sim: Simulation, message: SentMessage, faults: Mapping[int, Sequence[FaultSpan]]) -> str:
    """Return a few words about the fault that affected `message`; empty if it is unknown."""
    if not message.fault or message.fault not in faults:
        return ""
    fault = faults[message.fault]
    kind, receiver = fault[0].kind, sim.name_of(message.event[TARGET])
    if kind in DOWN_KINDS:
        return f"{receiver} was down"
    if kind is FaultKind.FREEZE:
        return f"{receiver} was frozen"
    if kind is FaultKind.DEPARTURE:
        return f"{receiver} had left"
    return "partition" if kind is FaultKind.PARTITION else name_fault(sim, fault)
