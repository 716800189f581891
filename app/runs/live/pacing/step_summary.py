"""Summarizes one event in a line: who received what, what changed, and what follows."""

import re
from collections.abc import Iterator, Sequence
from itertools import takewhile
from typing import cast

from engine.base.duration import brief_duration
from engine.base.plural import abbreviate_list, plural
from engine.base.viewdata.panes import Headline, Item
from engine.base.viewdata.passages import Fate
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.labels import note_display_of
from engine.declarations.message_words import words_of
from engine.declarations.notes import Note
from engine.runtime.events import CAUSE, KIND, MESSAGE, TARGET, TIME, Kind
from engine.runtime.execution.matching import timer_label
from engine.runtime.trace.step_filters import messages_of_latest_event
from engine.runtime.trace.timer_labels import format_timer
from engine.runtime.trace.trace import Noted, TraceEvent
from engine.runtime.trace.value_text import ValueFormatter
from engine.simulation import Simulation
from engine.views.events import event_line
from engine.views.messages.log import format_event
from engine.views.messages.sequence import describe_fate, hold_reason
from engine.views.note_summaries import note_fields
from widgets.inspector.value_diff import find_changes, format_brief_value, format_change, pair_items

MAX_CHANGES = 2  # changes that are listed
MAX_PATH_WORDS = 2  # a change that is nested more deeply is unreadable in one line
NAME = re.compile(r"[\w-]{1,12}")
MAX_SHORT_LENGTH = 32  # a change up to this length leaves room for others
START = Headline(("Start of the run: no events yet",), rank=0, tone="plain")


def step_headline(
    sim: Simulation, before: Sequence[Item], after: Sequence[Item], skipped: int = 0, noun: str = "event"
) -> Headline:
    """Return the status line for the latest event.

    `before` and `after` are its agent's state, if known. `skipped` is the number of events that the step skipped, and
    `noun` is what they are called.
    """
    event = sim.trace.event(sim.events)
    if event is None:
        return START
    what, changed = _describe_event(sim, event), [*_describe_notes(sim, event), *_describe_changes(before, after)]
    tails = [f" · {plural(skipped, noun)} skipped", f" · {skipped:,} skipped"] if skipped else [""]
    if _is_undelivered(event) and not changed:
        return Headline((*[what + tail for tail in tails], what), rank=0, tone="plain", index=event.index)
    texts = [
        f"{what}: {'; '.join(filter(None, (change, effect)))}{tail}"
        for tail in tails
        for effect in _describe_effects(sim, event)
        for change in changed or ["no change"]
    ]
    if effect := _describe_effects(sim, event)[-1]:
        texts.append(f"{what}: {effect}{tails[-1]}")
    return Headline((*texts, f"{what}{tails[-1]}", what), rank=0, tone="plain", index=event.index)


def brief_step_summary(sim: Simulation) -> str:
    """Summarize the latest event in a few words: its line in the Events pane, or else the event and its effect."""
    event = sim.trace.event(sim.events)
    if event is None:
        return START.texts[0]
    return next(
        _describe_notes(sim, event),
        ": ".join(filter(None, (_describe_event(sim, event), _describe_effects(sim, event)[0]))),
    )


def _is_undelivered(event: TraceEvent) -> bool:
    """Return whether `event` was lost or is held, so that no agent has handled it."""
    return event.is_message and event.kind != "deliver"


def _describe_event(sim: Simulation, event: TraceEvent) -> str:
    match event.kind:
        case "command":
            return f"command {event.summary}"
        case "start":
            return f"start of {event.agent}"
        case "timer":
            return f"timer {format_event(sim, event).strip()} of {event.agent}"
    words = f"{words_of(event.transmitted)} from {event.peer} to {event.agent}"
    if reason := hold_reason(sim, event.kind, event.number):
        timer = sim.holds.held.get(event.number)
        if timer is not None and timer[KIND] == Kind.TIMER:
            words = f"timer {timer_label(sim, timer)} of {event.agent}"
        return f"{words}, {reason}"
    return words if event.kind == "deliver" else f"{words}, {describe_fate(cast(Fate, event.kind), event.agent)}"


def _describe_notes(sim: Simulation, event: TraceEvent) -> Iterator[str]:
    """Yield descriptions of the notes of `event`: its line in the Events pane, then shorter lists of note kinds."""
    notes = list(takewhile(lambda note: note.index == event.index, reversed(sim.trace.notes)))[::-1]
    notes = [note for note in notes if note.kind != "command-effect"]  # it would only repeat the command
    for noted in map(sim.trace.describe_note, notes):
        try:
            line = event_line(sim, noted)
        except SCENARIO_ERRORS:  # the Events pane reports the error
            continue
        if line is not None:
            yield line.text.removesuffix(".")
            break
    brief_ones = list(dict.fromkeys([_summarize_note(sim, note) for note in notes[:MAX_CHANGES]]))
    yield from [", ".join(brief_ones[:many]) for many in range(len(brief_ones), 0, -1)]


def _summarize_note(sim: Simulation, note: Noted) -> str:
    """Return the label of `note`, with its first field if that is a short name: `received f1`, `executed 9`."""
    if not isinstance(note.data, Note):
        return note.kind
    label = note_display_of(type(note.data)).label
    fields = note_fields(note.data, ValueFormatter.for_agent(sim, note.agent))
    first = fields[0].partition("=")[2] if fields else ""
    return f"{label} {first}" if NAME.fullmatch(first) else label


def _describe_changes(before: Sequence[Item], after: Sequence[Item]) -> list[str]:
    """Return descriptions of the changes in an agent's state, most detailed first."""
    if not before or not after:
        return []
    names: list[str] = []
    differences: list[str] = []
    for item, old in pair_items(after, before):
        if item != old:
            names.append((item or old or after[0]).name)
            differences += _format_differences(names[-1], item, old)
    differences.sort(key=lambda one: one.endswith(" s"))  # changed timestamps matter least
    short = [one for one in differences if len(one) <= MAX_SHORT_LENGTH]
    chosen = [differences[:MAX_CHANGES], short[:MAX_CHANGES], short[:1], [f"changes {names[0]}"] if names else []]
    return list(dict.fromkeys(", ".join(one) for one in chosen if one))


def _format_differences(name: str, item: Item | None, old: Item | None) -> Iterator[str]:
    """Yield the changes of the field `name` that are readable in a line, or else only that it changes."""
    changes = [(path, pair) for path, pair in find_changes(item, old) if len(path.split()) <= MAX_PATH_WORDS]
    if not changes:
        yield f"changes {name}"
    for path, (one, other) in changes:
        change = "".join([text for text, _ in format_change(one, other)])
        if one is not None and one.is_many and one.parts and other is not None and not other.parts:  # it was empty
            change = f"+ {format_brief_value(one.parts[-1])}"
        yield " ".join(filter(None, (name, path, change)))


def _describe_effects(sim: Simulation, event: TraceEvent) -> list[str]:
    """Return descriptions of what `event` sent or which timer it set, longest first."""
    sent: dict[str, list[str]] = {}
    for one in messages_of_latest_event(sim):
        sent.setdefault(words_of(one[MESSAGE]), []).append(sim.names[one[TARGET]])
    if sent:
        long = [f"{kind} to {abbreviate_list(names)}" for kind, names in sent.items()]
        short = [f"{kind} to {names[0] if len(names) == 1 else len(names)}" for kind, names in sent.items()]
        return [f"sends {' and '.join(long)}", f"sends {' and '.join(short)}", f"sends {short[0]}"]
    timer = next((one for one in sim.calendar if one[CAUSE] == event.index and one[KIND] == Kind.TIMER), None)
    if timer is None:
        return [""] if event.kind == "command" or _is_undelivered(event) else ["sends nothing"]
    name = format_timer(ValueFormatter.for_agent(sim, timer[TARGET]), timer[MESSAGE])
    again = "next" if event.kind == "timer" and timer[MESSAGE] == event.message else "timer"
    return [f"{again} {name} in {brief_duration(timer[TIME] - sim.now)}", ""]
