"""Describes in one sentence what a command has done to several agents."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import TYPE_CHECKING

from engine.base.plural import join_with_and
from engine.runtime.behaviours import shared_intent
from engine.runtime.events import NOBODY
from engine.runtime.observers.fault_kinds import HONEST
from engine.runtime.trace.trace import Noted
from engine.views.events import describe_clock, describe_speed, scenario_event_line
from engine.views.messages.roles import inflect, singular_roles

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_NAMED_AGENTS = 4

_PLURAL_PREDICATES = {
    "crash": "crashed and lost their volatile state",
    "restart": "restarted",
    "freeze": "are frozen and do not respond",
    "thaw": "thawed and handle their queued messages",
    "join": "joined",
    "leave": "left the run",
}
_BRIEF_PREDICATES = {"crash": "crashed", "restart": "restarted", "freeze": "froze", "thaw": "thawed"}


def name_agents(sim: Simulation, agents: Sequence[int]) -> str:
    """Name the `agents`, or count them by role if they are many: `r0 and r1`, or `4 replicas and 1 client`."""
    if len(agents) <= MAX_NAMED_AGENTS:
        return join_with_and([sim.names[agent] for agent in agents])
    roles = singular_roles(sim)
    counts = Counter([roles[agent] for agent in agents])
    return join_with_and([f"{count:,} {inflect(role, count)}" for role, count in counts.items()])


def describe_group(sim: Simulation, notes: Sequence[Noted], text: str) -> tuple[str, ...]:
    """Return one sentence for the `notes` of one kind and event, without a full stop, and then any shorter forms.

    `text` is the sentence of the first note. The result is empty unless each note says the same of another agent.
    Exceptions from `narrate` propagate.
    """
    first, agents = notes[0], [note.agent for note in notes]
    if NOBODY in agents or len(set(agents)) < len(agents):
        return ()
    who, text = name_agents(sim, agents), text.removesuffix(".")
    is_uniform = all(note.data == first.data for note in notes)
    if scenario_event_line(sim, sim.trace.describe_note(first)) is None:
        brief = _describe_briefly(who, first)
        if len(notes) == 1:
            return (text, *brief)
        if first.kind in _PLURAL_PREDICATES:
            return (f"{who} {_PLURAL_PREDICATES[first.kind]}", *brief)
        if is_uniform and (forms := _describe_setting(sim, who, notes)):
            return (*forms, *brief)
    if len(notes) == 1:
        return (text,)
    return (f"{text}; likewise {name_agents(sim, agents[1:])}",) if is_uniform else ()


def _describe_briefly(who: str, note: Noted) -> tuple[str, ...]:
    """Return the short form, if any, of the engine's `note`. It suits any number of agents."""
    if note.kind == "byzantine" and note.data["mode"] != HONEST:
        return (f"{who} became Byzantine ({note.data['mode']})",)
    return (f"{who} {_BRIEF_PREDICATES[note.kind]}",) if note.kind in _BRIEF_PREDICATES else ()


def _describe_setting(sim: Simulation, who: str, notes: Sequence[Noted]) -> tuple[str, ...]:
    """Return the sentences for the behaviour, the speed or the clock that the agents `who` have been given."""
    data = notes[0].data
    match notes[0].kind:
        case "byzantine" if data["mode"] == HONEST:
            return (f"{who} are honest again",)
        case "byzantine":
            start = f"{who} are now Byzantine ({data['mode']})"
            intent = shared_intent(sim, [sim.names[note.agent] for note in notes], data["mode"])
            return (f"{start}: each {intent}", f"Each {intent}") if intent else (start,)
        case "slowed" if data["factor"] == 1:
            return (f"{who} run at normal speed again",)
        case "slowed":
            return (f"{who} now run {describe_speed(data['factor'])}",)
        case "clock":
            return (f"The clocks of {who} are {describe_clock(data)}",)
    return ()
