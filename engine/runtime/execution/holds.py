"""Holds: the messages and timers that wait for the user, and the rules that select them.

A message or timer is held when it is due. Its event then has the kind HELD and calls no handler. When it is released,
it is due again under the same number.
"""

from __future__ import annotations

from itertools import takewhile
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec import Struct

from engine.base.commands.values import ANY_KIND
from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.declarations.labels import fold_name
from engine.runtime.events import KIND, MESSAGE, NOBODY, NUMBER, SOURCE, TARGET, TIME, Event, Kind
from engine.runtime.execution.matching import ARRIVING, has_kind, has_timer_name, matching_timers, pattern_of_timer
from engine.runtime.trace.ring import CAPACITY

if TYPE_CHECKING:
    from engine.simulation import Simulation


class HoldRule(Struct):
    """The messages or timers that one `hold` or `unhold` command selects. None stands for all agents."""

    text: str
    """The command."""
    is_for_timers: bool = False
    name: str = ""
    """The kind of message or the name of the timer. An empty one matches all."""
    senders: frozenset[int] | None = None
    receivers: frozenset[int] | None = None
    """For timers, their agents."""
    both_ways: bool = False
    number: int | None = None
    """If set, the rule selects only this message."""
    is_exception: bool = False
    """Whether an `unhold` made it, to exempt a part of an earlier rule."""
    has_held: bool = False

    def selects(self, sim: Simulation, event: Event) -> bool:
        """Return whether the rule applies to the message or timer `event`."""
        if self.number is not None:
            return event[NUMBER] == self.number
        source, target = event[SOURCE], event[TARGET]
        if not (self._has_link(source, target) or (self.both_ways and self._has_link(target, source))):
            return False
        if event[KIND] == Kind.TIMER:
            return self.is_for_timers and has_timer_name(sim, event, self.name)
        return not self.is_for_timers and has_kind(event, self.name or ANY_KIND)

    def covers(self, other: HoldRule) -> bool:
        """Return whether this rule is certain to select everything that `other` selects."""
        if self.number is not None or other.number is not None:
            return self.number == other.number
        return (
            self.is_for_timers == other.is_for_timers
            and (not self.name or fold_name(self.name) == fold_name(other.name))
            and _includes(self.senders, other.senders)
            and _includes(self.receivers, other.receivers)
            and self.both_ways >= other.both_ways
        )

    def _has_link(self, source: int, target: int) -> bool:
        return (self.senders is None or source in self.senders) and (self.receivers is None or target in self.receivers)


class Release(NamedTuple):
    """A pending event that no rule may hold: when it is `due` (µs), and the event if it is a `fired` timer."""

    due: int
    fired: Event | None = None


class Holds:
    """The holds of one run. Of the `rules` that select an event, the latest decides."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self.rules: list[HoldRule] = []
        self.held: dict[int, Event] = {}
        """The held messages and timers by number, in the order in which they were due."""
        self.released: dict[int, Release] = {}
        """The pending events that the user has delivered, fired or released, by number."""
        self.recently_held: dict[int, None] = {}
        """The numbers of the latest held events. They tell a hold from a freeze, whose events have the same kind."""
        self.fired_event = -1
        """The index of the latest event that was a fired timer."""
        self.clock_hint = ""
        """Ends the text of a violation that depends on clocks, once a timer other than work was fired early or held."""

    @property
    def is_active(self) -> bool:
        """Whether the event loop must pass each event to `intercept`."""
        return bool(self.rules or self.released)

    @property
    def has_release_due(self) -> bool:
        """Whether an event that the user has released is due now, and has not happened yet."""
        if not self.released:
            return False
        due = takewhile(lambda event: event[TIME] <= self._sim.now, self._sim.calendar)
        return any(event[NUMBER] in self.released for event in due)

    @property
    def holds_everything(self) -> bool:
        """Whether `hold *` and `hold timers` are both in force, perhaps with exceptions."""
        holds = [rule for rule in self.rules if not rule.is_exception]
        return all(any(rule.covers(HoldRule("", is_for_timers=timers)) for rule in holds) for timers in (False, True))

    def applies_to(self, event: Event) -> bool:
        """Return whether the pending message or timer `event` is held, or will be held when it is due."""
        if event[NUMBER] in self.held:
            return True
        rule = None if event[NUMBER] in self.released else self._deciding_rule(event)
        return rule is not None and not rule.is_exception

    def describe(self) -> str:
        """Count what is held, as in `2 messages and 1 timer`. Return an empty string if nothing is."""
        timers = sum([event[KIND] == Kind.TIMER for event in self.held.values()])
        counts = {"message": len(self.held) - timers, "timer": timers}
        return " and ".join([plural(count, noun) for noun, count in counts.items() if count])

    # Rules

    def add_rule(self, rule: HoldRule) -> None:
        """Add `rule`, in place of the rules that it covers."""
        self.rules = [*(one for one in self.rules if not rule.covers(one)), rule]
        self._drop_needless_exceptions()

    def unhold(self, exception: HoldRule | None) -> None:
        """End the holds on what `exception` selects (None: on everything), and release what they held."""
        if exception is None:
            self.rules = []
        else:
            self.add_rule(exception)
        for event in list(self.held.values()):
            if exception is None or exception.selects(self._sim, event):
                self.release(event)

    def _drop_needless_exceptions(self) -> None:
        """Keep only the exceptions that follow a hold of their type."""
        kept: list[HoldRule] = []
        for rule in self.rules:
            if not rule.is_exception or any(one.is_for_timers == rule.is_for_timers for one in kept):
                kept.append(rule)
        self.rules = kept

    # Events

    def intercept(self, event: Event) -> Event:
        """Return the next `event`, or an event of the kind HELD in its place if a rule holds it."""
        sim, number = self._sim, event[NUMBER]
        if self.released and event[TIME] > sim.now:  # forget the released timers that were cancelled
            self.released = {key: one for key, one in self.released.items() if one.due >= event[TIME]}
        release = self.released.pop(number, None)
        if release is not None and release.fired is not None:
            self.fired_event = sim.events + 1
        can_be_held = release is None and (event[KIND] in ARRIVING or event[KIND] == Kind.TIMER)
        rule = self._deciding_rule(event) if can_be_held and sim.network.is_agent(event[TARGET]) else None
        if any(one.number == number for one in self.rules):
            self.rules = [one for one in self.rules if one.number != number]
            self._drop_needless_exceptions()
        if rule is None or rule.is_exception:
            return event
        rule.has_held = True
        self.held[number] = event
        self.recently_held[number] = None
        if len(self.recently_held) > CAPACITY:
            del self.recently_held[next(iter(self.recently_held))]
        if event[KIND] == Kind.TIMER:
            self._record_timer_change(event, "held", event[TIME])
        source = NOBODY if event[KIND] == Kind.TIMER else event[SOURCE]  # with a source, it would be a message
        return (*event[:SOURCE], source, int(Kind.HELD), *event[MESSAGE:])

    def _deciding_rule(self, event: Event) -> HoldRule | None:
        return next((rule for rule in reversed(self.rules) if rule.selects(self._sim, event)), None)

    def take(self, event: Event) -> None:
        """Remove the pending `event` from the held ones, or from the calendar."""
        if self.held.pop(event[NUMBER], None) is None:
            self._sim.calendar.remove(event)

    def release(self, event: Event, delay: int = 0, *, is_fired: bool = False) -> None:
        """Make the pending `event` due in `delay` µs, whatever the rules. A partition still blocks a message."""
        sim = self._sim
        self.take(event)
        due = sim.now + delay
        moved: Event = (due, *event[NUMBER:])
        if event[KIND] == Kind.TIMER:
            sim.lifecycle.contexts[event[TARGET]].timers[event[MESSAGE]] = moved
        elif sim.network.blocks(event[SOURCE], event[TARGET]):
            moved = (*moved[:KIND], int(Kind.CUT), *moved[MESSAGE:])
        sim.calendar.add(moved)
        self.released[event[NUMBER]] = Release(due, moved if is_fired else None)

    def fire(self, timer: Event) -> None:
        """Make `timer` expire now. Unless it is work, its agent's monotonic clock advances to its deadline."""
        ctx = self._sim.lifecycle.contexts[timer[TARGET]]
        if timer[MESSAGE] not in ctx.works and timer[TIME] > self._sim.now:
            ctx.skip_to_deadline(timer)
            self._record_timer_change(timer, "fired early", self._sim.now)
        self.release(timer, is_fired=True)

    def fire_restarted_timers(self) -> None:
        """Fire again each fired timer that the latest event restarted before it expired. Warn of a cancelled one."""
        sim = self._sim
        for timer in [release.fired for release in self.released.values() if release.fired is not None]:
            running = sim.lifecycle.contexts[timer[TARGET]].timers.get(timer[MESSAGE])
            if running is not None and running[NUMBER] == timer[NUMBER]:
                continue
            del self.released[timer[NUMBER]]
            pattern = pattern_of_timer(sim, timer)
            restarted = [one for one in matching_timers(sim, pattern) if one[NUMBER] > timer[NUMBER]]
            if restarted:
                self.fire(restarted[0])
            else:
                text = f"{pattern.who}'s timer “{pattern.name}” was cancelled before it could expire"
                sim.note(None, "command-warning", {"text": text})

    def discard_timer(self, timer: Event) -> bool:
        """Forget a `timer` that its agent has cancelled. Return False if it was not held."""
        return self.held.pop(timer[NUMBER], None) is not None

    def _record_timer_change(self, timer: Event, verb: str, time: int) -> None:
        agent = timer[TARGET]
        if not self.clock_hint and timer[MESSAGE] not in self._sim.lifecycle.contexts[agent].works:
            change = f"a timer of {self._sim.names[agent]} was {verb} at {brief_duration(time)}"
            self.clock_hint = f"; {change}, which breaks the protocol's assumption of bounded clocks"

    def state(self) -> tuple[Any, ...]:
        """Return the rules and the held events for a checkpoint."""
        return self.rules, self.held, self.released, self.recently_held, self.fired_event, self.clock_hint

    def load(self, state: tuple[Any, ...]) -> None:
        """Restore the rules and the held events from a checkpoint."""
        self.rules, self.held, self.released, self.recently_held, self.fired_event, self.clock_hint = state


def _includes(outer: frozenset[int] | None, inner: frozenset[int] | None) -> bool:
    return outer is None or (inner is not None and inner <= outer)
