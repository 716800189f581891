"""The words that complete a command on messages, timers or crash points, taken from what is pending."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.commands.grammar import parse_selector
from engine.base.commands.values import MessagePattern, quote
from engine.declarations.describe import kind_of_type
from engine.runtime.events import NUMBER, SOURCE, TARGET
from engine.runtime.execution import matching

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_NUMBERS = 20  # message numbers that are offered


def pending_words(sim: Simulation, hint: str) -> list[str]:
    """Return the words for a `hint` of the parser. Its lines are a placeholder and the words that have been typed.

    `MESSAGE` gets the pending kinds, the protocol's other kinds, and numbers. `SENDER` is followed by a kind,
    `RECEIVER` by the senders and a kind, and `TIMER` by a selector. `POINT` gets the scenario's crash points.
    """
    placeholder, _, typed = hint.partition("\n")
    if placeholder == "POINT":
        return list(map(quote, sim.lifecycle.crash_points.names()))
    if placeholder == "TIMER":
        timers = matching.pending_timers(sim, matching.selected_agents(sim, parse_selector(typed)))
        return [quote(matching.pattern_of_timer(sim, event).name) for event in timers]
    messages = matching.pending_messages(sim)
    if placeholder == "MESSAGE":
        kinds = [matching.pattern_of_message(sim, event).kind for event in messages]
        kinds += map(kind_of_type, matching.declared_kinds(sim))
        words = [str(MessagePattern(kind)) for kind in dict.fromkeys(kinds)]
        return [*words, *(f"m{event[NUMBER]}" for event in messages[:MAX_NUMBERS])]
    if placeholder == "SENDER":
        agents = [event[SOURCE] for event in messages if matching.has_kind(event, typed)]
    else:
        selector, _, kind = typed.partition("\n")
        senders = matching.selected_agents(sim, parse_selector(selector))
        agents = [event[TARGET] for event in messages if event[SOURCE] in senders and matching.has_kind(event, kind)]
    names = [quote(sim.name_of(agent)) for agent in sorted(set(agents)) or sim.present()]
    return [*names, "*"]
