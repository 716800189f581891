"""Finds the moments of a run at which the local search can add a fault, and chooses the least tried ones."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from engine.base.errors import CommandError
from engine.base.streams import Stream
from engine.declarations.describe import kind_of
from engine.runtime.events import CAUSE, KIND, MESSAGE, NOBODY, TARGET, TIME, Event, Kind
from engine.simulation import Simulation
from engine.tools.hunt.event_faults import DELIVERIES, EventFault, EventFaults, latest_notes, next_event
from engine.tools.hunt.search_space import TrialSetup
from engine.tools.hunt.trial import Situation, repair_commands, run_faults, safety_violation

TRIALS_PER_PLAN = 20  # a plan takes no further site after this many
WINDOW_EVENTS = 16  # after an unusual event
MAX_PHASE_EVENTS = 400  # of a probe before its repairs, and again after them

FAULT_NOTES = frozenset({"crash", "freeze", "leave", "slowed", "clock", "byzantine"})
"""The notes that record a fault itself, and not a reaction to it."""


class FaultSite(NamedTuple):
    """The moment after `events` events of a probe, and the number of faults that apply there."""

    events: int
    situation: Situation
    faults: int


def faults_at(sim: Simulation, faults: EventFaults, *, is_before_next: bool) -> Iterator[EventFault]:
    """Yield the faults that precede the next message, or else those that follow the latest event."""
    if is_before_next:
        yield from faults.before_next_event(sim)
        yield from faults.restart_before_next_event(sim)
    else:
        yield from faults.after_last_event(sim)


class SiteCollector:
    """Steps through one run, and records the sites before and after each event in `sites`."""

    def __init__(self, sim: Simulation, setup: TrialSetup, faults: EventFaults) -> None:
        self._sim = sim
        self._setup = setup
        self._faults = faults
        self._unusual_events: set[int] = set()
        self._trigger = ""  # the latest unusual note or message
        self._window_end = -1
        self.sites: list[FaultSite] = []

    def run_until(self, until: int) -> None:
        """Step until the time `until` (µs). The clock ends after all events of its moment."""
        sim, options = self._sim, self._setup.options
        for _ in range(MAX_PHASE_EVENTS):
            can_precede, sent = self._can_precede_next_event(), sim.network.sent
            with suppress(CommandError):
                if safety_violation(sim, options) or not sim.run_to(until, 1):
                    break
                self._record_event(can_precede=can_precede, has_sent=sim.network.sent > sent)
        run_faults(sim, (), sim.now + 1, options)

    def _can_precede_next_event(self) -> bool:
        """Return whether a fault applies just before the next event. A command with a time cannot run between two
        events of one moment."""
        upcoming = next_event(self._sim)
        if upcoming is None or upcoming[TIME] <= self._sim.now:
            return False
        return any(faults_at(self._sim, self._faults, is_before_next=True))

    def _record_event(self, *, can_precede: bool, has_sent: bool) -> None:
        """Record the sites before and after the latest event."""
        sim, survey = self._sim, self._setup.survey
        event = sim.trace.ring.at(sim.events)
        assert event is not None
        notes = [note for note in latest_notes(sim) if note.agent != NOBODY and note.kind not in FAULT_NOTES]
        if not notes and event[KIND] not in (*DELIVERIES, Kind.TIMER):
            return
        agent = notes[0].agent if event[TARGET] == NOBODY else event[TARGET]
        if not sim.network.is_agent(agent):
            return
        note_kinds = sorted({note.kind for note in notes})
        message_kinds = _message_kind(event)
        unusual = [kind for kind in note_kinds if kind not in survey.routine_notes]
        unusual += [kind for kind in message_kinds if kind not in survey.routine_messages]
        if unusual:
            self._unusual_events.add(sim.events)
            self._trigger = unusual[0]
            self._window_end = sim.events + WINDOW_EVENTS
        after = Situation(
            event=" ".join([sim.lifecycle.roles[agent], *note_kinds, *message_kinds]),
            has_sent=has_sent,
            is_before_next=False,
            trigger=self._trigger if not unusual and sim.events <= self._window_end else "",
            is_routine=not unusual and event[CAUSE] not in self._unusual_events,
            has_active_fault=any(repair_commands(sim)),
        )
        if can_precede:
            self._add_site(sim.events - 1, after._replace(is_before_next=True))
        if any(self._faults.after_last_event(sim)):
            self._add_site(sim.events, after)

    def _add_site(self, events: int, situation: Situation) -> None:
        self.sites.append(FaultSite(events, situation, self._faults.most_faults(before_next=situation.is_before_next)))


def _message_kind(event: Event) -> list[str]:
    """Return the kind of the message that `event` delivers, or nothing for another event."""
    return [kind_of(event[MESSAGE])] if event[KIND] in DELIVERIES else []


def choose_sites(sites: Sequence[FaultSite], tries: Mapping[Situation, int], stream: Stream) -> list[FaultSite]:
    """Return one random site for each of the least tried situations, in the order of the run.

    Apart from the best, situations that were tried more than the average one are left out. A probe that shows nothing
    new therefore costs little.
    """
    by_situation: dict[Situation, list[FaultSite]] = {}
    for site in sites:
        by_situation.setdefault(site.situation, []).append(site)
    average = sum(count * _rarity(one) for one, count in tries.items()) / max(1, len(tries))
    ranks = {one: (tries.get(one, 0) + 0.5 + stream.uniform()) * _rarity(one) for one in by_situation}
    chosen: list[FaultSite] = []
    for situation in sorted(ranks, key=ranks.__getitem__):
        is_enough = sum(site.faults for site in chosen) >= TRIALS_PER_PLAN or ranks[situation] > average + 1
        if chosen and is_enough:
            break
        chosen.append(stream.choice(by_situation[situation]))
    return sorted(chosen)


def _rarity(situation: Situation) -> int:
    """Return how many times less often `situation` is tried than the most promising ones. The moment before a message
    has more faults than the one after an event, so each try costs more."""
    return (3 if situation.is_routine else 1) * (1 + situation.is_before_next) * (2 - situation.has_active_fault)
