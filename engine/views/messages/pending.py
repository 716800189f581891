"""Builds the pending view: the messages and timers that the user can deliver, fire, drop or hold."""

from __future__ import annotations

from functools import cache, partial
from typing import TYPE_CHECKING

from engine.base.viewdata.panes import PendingItem, PendingView
from engine.declarations.labels import label_of
from engine.declarations.message_words import words_of
from engine.runtime.events import CAUSE, KIND, MESSAGE, NUMBER, SOURCE, TARGET, TIME, Event, Kind
from engine.runtime.execution.matching import pattern_of_timer, pending_messages, pending_timers, timer_label
from engine.runtime.trace.timer_labels import format_timer
from engine.runtime.trace.value_text import ValueFormatter
from engine.views.summaries import Summary

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_ITEMS = 500  # in one view


def pending_view(sim: Simulation, only: str = "") -> PendingView:
    """Return what is pending, by agent: its incoming messages in the order of sending, and then its timers by name.

    If `only` is given, an item's label, its plain words or one of its agents must contain that text.
    """
    events = [*pending_messages(sim), *pending_timers(sim, sim.present())]
    if text := only.strip().casefold():
        events = [event for event in events if text in _searched_text(sim, event).casefold()]
    events.sort(key=lambda event: event[TARGET])
    formatter_for = cache(partial(ValueFormatter.for_agent, sim))
    items = [_item(sim, event, formatter_for(event[TARGET])) for event in events[:MAX_ITEMS]]
    items.sort(key=lambda item: (sim.ids[item.agent], item.is_timer, item.timer_name))  # a restarted timer stays put
    return PendingView(tuple(items), len(events), sim.now, sim.holds.holds_everything)


def _searched_text(sim: Simulation, event: Event) -> str:
    if event[KIND] == Kind.TIMER:
        return f"{sim.names[event[TARGET]]} {timer_label(sim, event)} {pattern_of_timer(sim, event).name} timer"
    message = event[MESSAGE]
    return f"{sim.names[event[TARGET]]} {sim.name_of(event[SOURCE])} {label_of(message)} {words_of(message)}"


def _item(sim: Simulation, event: Event, formatter: ValueFormatter) -> PendingItem:
    summary = None if event[KIND] == Kind.TIMER else Summary(event[MESSAGE], formatter)
    return PendingItem(
        number=event[NUMBER],
        agent=sim.names[event[TARGET]],
        sender="" if summary is None else sim.name_of(event[SOURCE]),
        label=format_timer(formatter, event[MESSAGE]) if summary is None else summary.label,
        timer_name=pattern_of_timer(sim, event).name if summary is None else "",
        summary=summary,
        due=event[TIME],
        cause=event[CAUSE],
        is_held=sim.holds.applies_to(event),
        is_new=summary is not None and event[CAUSE] == sim.events,
    )
