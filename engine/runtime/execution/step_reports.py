"""Describes what steps and holds did, and those that a run has left unused."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from engine.base.commands import vocabulary as c
from engine.base.commands.values import ANY_KIND, MessagePattern, TimerPattern
from engine.base.plural import abbreviate_list, plural
from engine.runtime.execution import matching
from engine.runtime.execution.holds import HoldRule

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_LISTED = 5  # pending messages or timers in one report

_PARTICIPLES = {"drop": "Dropped", "deliver": "Delivering", "duplicate": "Duplicated", "edit": "Edited"}


def describe_effect(command: c.Command) -> str:
    """Describe a step, a change of holds or a waiting crash, for the Events pane. Return "" for other commands."""
    match command:
        case c.CrashAt(who, point):
            return f"{who} will crash at the point “{point}”" if point else f"Cancelled any pending crash of {who}"
        case c.Hold(target):
            return f"Holding {_describe_target(target)}"
        case c.Unhold(target):
            return "All holds ended" if target is None else f"No longer holding {_describe_target(target)}"
        case c.Fire(pattern):
            return f"Fired {pattern.who}'s {f'timer “{pattern.name}”' if pattern.name else 'next timer'}"
        case c.DropMatching() | c.DeliverMatching() | c.DuplicateMatching() | c.EditMatching():
            return f"{_PARTICIPLES[command.verb]} {str(command).partition(' ')[2]}"
    return ""


def _describe_target(target: c.HoldTarget) -> str:
    if isinstance(target, TimerPattern):
        timers = f"the timer “{target.name}”" if target.name else "all timers"
        return timers if target.who == TimerPattern().who else f"{timers} of {target.who}"
    if isinstance(target, int):
        return f"m{target}"
    return "all messages" if target == MessagePattern(ANY_KIND) else str(target)


def unused_steps(sim: Simulation) -> Iterator[str]:
    """Yield a warning for each step or crash that still waits, and for each selective hold that has held nothing."""
    steps = sim.steps
    for sequence in steps.in_order():
        timed = steps.turns[sequence].timed
        where = "" if timed.location is None else f"{timed.location}: "
        below = len(steps.followers.get(sequence, ()))
        followers = f", nor did the {plural(below, 'command') if below > 1 else 'command'} after it" if below else ""
        yield f"{where}“{timed.command}” never ran{followers}; {waiting_reason(sim, timed.command)}"
    yield from sim.lifecycle.crash_points.unused()
    for rule in sim.holds.rules:
        can_be_misspelled = not rule.covers(HoldRule("", is_for_timers=rule.is_for_timers))
        if can_be_misspelled and not (rule.has_held or rule.is_exception):
            yield f"“{rule.text}” held nothing, because no such {'timer' if rule.is_for_timers else 'message'} was due"


def waiting_reason(sim: Simulation, command: c.Command) -> str:
    """Say what `command` waits for, and list the messages or timers that are pending instead."""
    if isinstance(command, c.Fire):
        selected = matching.selected_agents(sim, command.pattern.who)
        if stopped := [agent for agent in sorted(selected) if not sim.is_up(agent)]:
            return f"{sim.names[stopped[0]]} is {sim.lifecycle.health[stopped[0]]}"
        timers = matching.pending_timers(sim, selected or sim.present())
        return _list_pending("timer", [str(matching.pattern_of_timer(sim, event)) for event in timers])
    if isinstance(command, c.MessageStep):
        on_links = matching.matching_messages(sim, MessagePattern(ANY_KIND, command.pattern.links))
        of_kind = matching.matching_messages(sim, MessagePattern(command.pattern.kind))
        similar_first = [*on_links, *of_kind, *matching.pending_messages(sim)]
        return _list_pending("message", [str(matching.pattern_of_message(sim, event)) for event in similar_first])
    if isinstance(command, c.When):
        held = sim.holds.describe()
        return f"its condition is false{f', with {held} held' if held else ''}"
    return "the run ended first"


def _list_pending(noun: str, patterns: Sequence[str]) -> str:
    if not patterns:
        return f"no {noun} is pending"
    return f"pending instead: {abbreviate_list(list(dict.fromkeys(patterns)), MAX_LISTED)}"
