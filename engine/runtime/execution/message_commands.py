"""Executes the commands on messages and timers."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from engine.base.commands import vocabulary as c
from engine.base.commands.selection import REST
from engine.base.commands.values import ANY_KIND, Selector, TimerPattern
from engine.base.errors import CommandError
from engine.declarations.envelope import Envelope
from engine.runtime.events import CAUSE, IN_FLIGHT, KIND, MESSAGE, NUMBER, TIME, Event, Kind
from engine.runtime.execution.departed import split_departed
from engine.runtime.execution.holds import HoldRule, Release
from engine.runtime.execution.matching import check_kind, matching_messages, matching_timers
from engine.runtime.execution.message_edits import edit_message

if TYPE_CHECKING:
    from engine.simulation import Simulation


def by_number(sim: Simulation, command: c.Command) -> c.Command:
    """Return the numbered form of a `drop`, `duplicate` or `edit` that has a match, or else `command` itself."""
    match command:
        case c.DropMatching(pattern):
            return c.DropMessage(matching_messages(sim, pattern)[0][NUMBER])
        case c.DuplicateMatching(pattern):
            return c.DuplicateMessage(matching_messages(sim, pattern)[0][NUMBER])
        case c.EditMatching(pattern, fields):
            return c.EditMessage(matching_messages(sim, pattern)[0][NUMBER], fields)
    return command


class MessageCommands:
    """Applies these commands to one run. `select` resolves a selector to the ids of agents."""

    def __init__(self, sim: Simulation, select: Callable[[Selector], list[int]]) -> None:
        self._sim = sim
        self._select = select

    def execute(self, command: c.Command) -> None:
        """Execute `command`. A step must have a match. Raise CommandError, and change nothing, if it is invalid."""
        sim, holds = self._sim, self._sim.holds
        match command:
            case c.DropMessage(number):
                event = self._find_message(number)
                holds.take(event)
                sim.calendar.add((max(sim.now, event[TIME]), *event[NUMBER:KIND], int(Kind.LOST), *event[MESSAGE:]))
            case c.DeliverMessage(number, delay):
                self._deliver_by_number(self._find_message(number), sim.now + delay)
            case c.DuplicateMessage(number):
                event = self._find_message(number)
                sim.network.duplicate_message((max(sim.now, event[TIME]), *event[NUMBER:]))
            case c.EditMessage(number, fields):
                event = self._find_message(number)
                self._replace_message(event, (*event[:MESSAGE], edit_message(event[MESSAGE], fields), *event[CAUSE:]))
                sim.fault_effects.add("edit")
            case c.DeliverMatching(pattern, delay):
                holds.release(matching_messages(sim, pattern, holds.released)[0], delay)
            case c.Fire(timers):
                holds.fire(matching_timers(sim, timers)[0])
            case c.Hold(target):
                holds.add_rule(self._rule_for(command, target))
            case c.Unhold(target):
                holds.unhold(None if target is None else self._rule_for(command, target))

    def _deliver_by_number(self, event: Event, due: int) -> None:
        """Deliver the message `event` at the time `due` (µs), even if the network has lost or blocked it."""
        sim = self._sim
        kind = Kind.ENVELOPE if isinstance(event[MESSAGE], Envelope) else Kind.DELIVER
        sim.holds.take(event)
        sim.calendar.add((due, *event[NUMBER:KIND], int(kind), *event[MESSAGE:]))
        sim.fault_effects.add("latency")
        if sim.holds.is_active:
            sim.holds.released[event[NUMBER]] = Release(due)

    def _rule_for(self, command: c.Hold | c.Unhold, target: c.HoldTarget) -> HoldRule:
        rule = HoldRule(str(command), is_exception=isinstance(command, c.Unhold))
        if isinstance(target, int):
            self._find_message(target)
            if target in self._sim.holds.held and not rule.is_exception:
                raise CommandError(f"m{target} is already held")
            rule.number = target
        elif isinstance(target, TimerPattern):
            rule.is_for_timers, rule.name, rule.receivers = True, target.name, self._agents_of(target.who)
        else:
            check_kind(self._sim, target.kind)
            rule.name = "" if target.kind == ANY_KIND else target.kind
            if (links := target.links) is not None:
                rule.senders, rule.receivers = self._agents_of(links.left), self._agents_of(links.right)
                rule.both_ways = links.both
        return rule

    def _agents_of(self, selector: Selector) -> frozenset[int] | None:
        """Return the selected ids, or None for `*`, which includes the agents that join later.

        A named agent counts even if it has left, so that `unhold` can release its messages.
        """
        if REST in selector.items:
            return None
        present, departed = split_departed(self._sim, selector)
        return frozenset([*(self._select(present) if present else ()), *departed])

    def _find_message(self, number: int) -> Event:
        event = self._sim.holds.held.get(number) or self._sim.calendar.find(number)
        if event is None or event[KIND] not in IN_FLIGHT:
            raise CommandError(f"no message m{number} is in flight; it has arrived or has not been sent yet")
        return event

    def _replace_message(self, old: Event, new: Event) -> None:
        held = self._sim.holds.held
        if old[NUMBER] in held:
            held[old[NUMBER]] = new
        else:
            self._sim.calendar.remove(old)
            self._sim.calendar.add(new)
