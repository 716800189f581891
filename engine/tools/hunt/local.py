"""The local search: while earlier faults are active, it enumerates further faults at the steps of the recovery.

A probe repeats the faults that led to an unusual note, or starts a new outage. It keeps them active for a while, and
then repairs them. A plan tries every fault of `event_faults.py` at those moments of the probe whose situation the
search has tried least often.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from msgspec.structs import replace

from engine.base.duration import NEVER
from engine.base.streams import Stream
from engine.simulation import Simulation
from engine.tools.hunt.event_faults import EventFault, EventFaults, event_actions
from engine.tools.hunt.lasting_faults import start_with_lasting_fault
from engine.tools.hunt.schedule import CorpusEntry, Fault, Schedule
from engine.tools.hunt.search_space import TrialSetup
from engine.tools.hunt.sites import FAULT_NOTES, FaultSite, SiteCollector, choose_sites, faults_at
from engine.tools.hunt.trial import (
    NotePair,
    Situation,
    TrialResult,
    repair_commands,
    run_events,
    run_faults,
    run_trial,
    schedule_fault,
)

PROBE_OUTAGES = (1, 2, 2, 4)  # the faults of a probe stay active for one of these multiples of the long outage
SIMPLE_COMMANDS = 2  # a newer schedule with this many commands before its note replaces an older one, for variety
MAX_PRIOR_COMMANDS = 5
MAX_PRIOR_UNITS = 8  # of `Survey.time_unit`; a plan runs several times up to its note
NEW_OUTAGE_CHANCE = 0.5  # that a probe starts with a new outage, although the corpus has schedules


def can_run_locally(setup: TrialSetup) -> bool:
    """Return whether the scenario is searched with a kind of fault that can be placed at one event."""
    return bool(event_actions(setup.kinds, setup.excluded))


class LocalCorpus:
    """Keeps a short schedule for each unusual note pair, and counts the sites that were tried in each situation."""

    def __init__(self, base: TrialSetup, stream: Stream) -> None:
        self._base = base
        self._stream = stream
        self._entries: dict[str, dict[NotePair, CorpusEntry]] = {}  # by the kind of the pair's second note
        self._turn = 0
        self.tries: Counter[Situation] = Counter()

    def add(self, result: TrialResult) -> None:
        """Learn from a trial of any strategy. A local trial can thus be the start of the next, with one more fault."""
        if result.situation is not None:
            self.tries[result.situation] += 1
        if not result.schedule.params.keys() >= self._base.params.keys():  # a full-size run is too slow
            return
        schedule = replace(result.schedule, faults=(*result.schedule.faults, *result.repairs))
        for pair, time in result.coverage.items():
            kind = pair[-1]
            if kind in self._base.survey.routine_notes or kind in FAULT_NOTES:
                continue
            commands = sum(fault.at <= time for fault in schedule.faults)
            if not 0 < commands <= MAX_PRIOR_COMMANDS or time > MAX_PRIOR_UNITS * self._base.survey.time_unit:
                continue
            entries = self._entries.setdefault(kind, {})
            if pair not in entries or commands <= max(SIMPLE_COMMANDS, len(entries[pair].prior_faults)):
                entries[pair] = CorpusEntry(schedule, time)

    def choose(self) -> CorpusEntry | None:
        """Return the schedule for the next plan, or None for a new outage. The kinds of notes take turns."""
        if not self._entries or self._stream.chance(NEW_OUTAGE_CHANCE):
            return None
        self._turn += 1
        entries = list(self._entries.values())[self._turn % len(self._entries)]
        return self._stream.choice(list(entries.values()))


class LocalSearch:
    """Runs one plan. `tries` has the number of earlier sites in each situation."""

    def __init__(self, setup: TrialSetup, stream: Stream, tries: Mapping[Situation, int]) -> None:
        self._setup = setup
        self._stream = stream
        self._tries = tries
        self._faults = EventFaults(event_actions(setup.kinds, setup.excluded), setup.outages)

    def trials(self, entry: CorpusEntry | None) -> Iterator[TrialResult]:
        """Yield the result of the probe that continues `entry` or a new outage, and then that of each further fault."""
        entry = entry or start_with_lasting_fault(self._setup, self._stream, self._faults.actions)
        options, outages = self._setup.options, self._faults.outages
        sim = self._setup.space.start_simulation(entry.schedule)
        run_faults(sim, entry.prior_faults, entry.time, options)
        collector = SiteCollector(sim, self._setup, self._faults)
        collector.run_until(entry.time + outages.long * self._stream.choice(PROBE_OUTAGES))

        events_before_repairs = sim.events
        repair_at = max(sim.now, entry.time) + 1
        repairs = sorted(Fault(repair_at, text) for text in repair_commands(sim))
        for repair in repairs:
            schedule_fault(sim, repair)
        collector.run_until(repair_at + outages.long)
        unrepaired = replace(entry.schedule, faults=tuple(entry.prior_faults), repair_at=repair_at)
        repaired = replace(unrepaired, repair_at=sim.now + 1).with_faults([*unrepaired.faults, *repairs])
        yield run_trial(sim, repaired, options, since=NEVER)

        # A trial that begins before the probe's repairs makes its own, so the earlier faults outlast the new one.
        sites = choose_sites(collector.sites, self._tries, self._stream)
        yield from self._try_sites([site for site in sites if site.events < events_before_repairs], unrepaired)
        yield from self._try_sites([site for site in sites if site.events >= events_before_repairs], repaired)

    def _try_sites(self, sites: Sequence[FaultSite], probe: Schedule) -> Iterator[TrialResult]:
        """Run `probe`, and yield the result of each fault at each of the `sites`."""
        if not sites:
            return
        sim = self._setup.space.start_simulation(probe)
        for command in probe.faults:
            schedule_fault(sim, command)
        for site in sites:
            run_events(sim, site.events)
            faults = list(faults_at(sim, self._faults, is_before_next=site.situation.is_before_next))
            checkpoint = sim.checkpoint()
            for number, fault in enumerate(faults):
                result = self._run_with(sim, probe, fault)
                yield result if number else replace(result, situation=site.situation)
                sim.restore(checkpoint)

    def _run_with(self, sim: Simulation, probe: Schedule, fault: EventFault) -> TrialResult:
        """Add `fault` to the run of `probe`, a microsecond from now. A time survives minimization better than an event
        number does."""
        commands = [Fault(max(command.at, sim.now + 1), command.text) for command in fault.commands]
        for command in commands:
            schedule_fault(sim, command)
        schedule = replace(probe, repair_at=max(probe.repair_at, fault.end + self._faults.outages.short))
        return run_trial(sim, schedule.with_faults([*probe.faults, *commands]), self._setup.options, since=NEVER)
