"""Finds the event that decided the outcome of a run, by running samples on the cores of this machine."""

import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from app.base.recovery.watchdog import raise_if_stuck
from app.base.system.worker_pool import WorkerPool
from app.runs.live.pacing.step_summary import brief_step_summary
from app.runs.recordings.recording import Recording
from app.runs.recordings.replay import go_to, start_replay
from app.runs.rewinding.history import History
from engine.base.commands.vocabulary import ScheduledCommand, Stop
from engine.base.duration import brief_duration
from engine.base.errors import CommandError
from engine.base.viewdata.sweep import ChartPoint, SweepCurve, SweepPlot
from engine.runtime.execution.breakpoints import BreakpointHit
from engine.simulation import Simulation
from engine.tools.hunt.trial import NO_CODE_RAISES
from engine.tools.odds.sample_runs import OddsQuery, SampleRun, StartPoint
from engine.tools.odds.search import OddsSearch
from engine.tools.sweep.statistics import Estimate
from scenarios.launch import launch_side
from scenarios.registry import SOURCE, find, load_file

EVENTS_PER_STEP = 1_024
DEADLINE_FACTOR = 1.5  # a sample may take this much longer than the original run to meet the condition
EVENT_LIMIT_FACTOR = 4  # and may have this many times as many events


class BaselineRun:
    """A replay of the original run, which finds the first event at which `condition` is true.

    Raises CommandError if the condition is invalid or true from the start.
    """

    def __init__(self, history: History, condition: str) -> None:
        self._history = history
        self.condition = condition
        sim = history.sim
        sim.record = False  # its metric series are never shown
        sim.apply(ScheduledCommand(Stop()))
        if sim.stops.wait_for(condition, self._on_condition_met).was_true:
            raise CommandError(f"“{condition}” is true from the start; choose a condition that is false at first")
        self._last_event, self._until = history.branch.end_seek_target
        self.met: BreakpointHit | None = None
        """The event and time at which the condition first became true."""
        self.end_time = 0
        """The time (µs) up to which the run has been replayed."""
        self._event_count = 0
        self._event_times: dict[int, int] = {}

    def _on_condition_met(self, stop: BreakpointHit) -> bool:
        self.met = self.met or stop
        self._event_times[self.met.event] = self.met.time
        return True

    def advance(self, events: int = EVENTS_PER_STEP) -> bool:
        """Replay up to `events` more events. Return False at the end of the run."""
        history = self._history
        sim = history.sim
        started = history.clock()
        requested = min(events, self._last_event - sim.events)
        if self.met is None:
            with sim.stops.enforced() as stopped:
                done = history.advance(self._until, requested)
            if stopped():
                return True
        else:
            done = history.advance(self._until, requested)
        history.add_running_time(history.clock() - started)
        self.end_time = sim.now
        self._event_count = sim.events
        return done == requested > 0

    @property
    def query(self) -> OddsQuery:
        """The condition and limits for sample runs. Valid after the whole run has been replayed."""
        until = self.end_time if self.met is None else round(DEADLINE_FACTOR * self.met.time)
        return OddsQuery(self.condition, until, EVENT_LIMIT_FACTOR * self._event_count + EVENTS_PER_STEP)

    def new_search(self, samples: int) -> OddsSearch:
        """Return a search with up to `samples` sample runs per event. Call it after the whole run has been replayed."""
        if self.met is None:
            return OddsSearch(self._event_count, samples)
        return OddsSearch(self.met.event, samples, self.met.event)

    def start_point(self, event: int) -> StartPoint:
        """Return the checkpoint after `event`, with the commands that follow it."""
        history = self._history
        history.go_to(event)
        self._event_times[event] = history.sim.now
        already_pending = len(history.sim.pending)  # the checkpoint includes these
        return StartPoint(history.sim.checkpoint(), tuple(history.future_commands()[already_pending:]))

    def time_of(self, event: int) -> int:
        """Return the time (µs) of `event`."""
        if event not in self._event_times:
            self._history.go_to(event)
            self._event_times[event] = self._history.sim.now
        return self._event_times[event]

    def describe_event(self, event: int) -> str:
        """Return a one-line description of `event`."""
        self._history.go_to(event)
        return brief_step_summary(self._history.sim)

    def verdict(self, search: OddsSearch) -> str:
        """Return a sentence that says which event decided the outcome, as far as `search` can tell."""
        subject = f"odds of “{self.condition}”"
        if change := search.largest_significant_change:
            trend = _format_trend(change.before, change.after)
            event = change.last_event
            if not change.is_single_event:
                return f"The {subject} {trend} between events {change.first_event:,} and {event:,}"
            time = brief_duration(self.time_of(event))
            return f"The {subject} {trend} at event {event:,} ({time}): {self.describe_event(event)}"
        if not search.is_done:
            return f"Too few sample runs to tell which event decided “{self.condition}”"
        if not search.runs:
            return f"No decisive event: “{self.condition}” held from the start"
        if change := search.overall_change:
            trend = _format_trend(change.before, change.after)
            return f"No single decisive event: the {subject} {trend} by event {change.last_event:,}"
        lowest, highest = map(_format_percent, search.sampled_range)
        if lowest == highest:
            return f"No decisive event: the {subject} were {lowest} at every sampled event"
        return f"No decisive event: the {subject} stayed between {lowest} and {highest}"


def _format_percent(odds: Estimate) -> str:
    return f"{round(100 * odds.value, 1):g}%"


def _format_trend(before: Estimate, after: Estimate) -> str:
    verb = "rose" if after.value > before.value else "fell"
    return f"{verb} from {_format_percent(before)} to {_format_percent(after)}"


def odds_chart(condition: str, search: OddsSearch) -> SweepPlot:
    """Return a chart of the odds of `condition` by event."""
    points = tuple([ChartPoint(float(event), odds.value, odds.low, odds.high) for event, odds in search.curve])
    return SweepPlot(
        f"odds of “{condition}”", "event", "share of sample runs", (SweepCurve("", points),), is_share=True
    )


class FutureSampler:
    """The task of the worker processes: runs samples of a recorded run. It can be pickled."""

    def __init__(self, recording: Recording, side: int, query: OddsQuery) -> None:
        module = sys.modules[recording.kind.__module__]
        self._source: bytes | None = getattr(module, SOURCE, None)
        self._scenario = recording.kind.name if self._source is None else str(module.__file__)
        self._params = dict(recording.params)
        self._seed = recording.seed
        self._side = side
        self._query = query
        self._sample_run: SampleRun | None = None

    def __getstate__(self) -> dict[str, Any]:
        return {**vars(self), "_sample_run": None}

    def __call__(self, sample: tuple[StartPoint, int]) -> bool:
        """Run the sample with the given start point and number, and return whether it meets the condition."""
        if self._sample_run is None:
            self._sample_run = SampleRun(self._new_simulation(), self._query)
        sample_run = self._sample_run
        with raise_if_stuck(lambda: sample_run.events):
            return sample_run.run(*sample)

    def _new_simulation(self) -> Simulation:
        scenario_class = find(self._scenario) if self._source is None else load_file(Path(self._scenario), self._source)
        sim = launch_side(scenario_class, self._params, self._seed, self._side)
        twins = () if sim.twins is None else sim.twins.scenarios
        return Simulation(sim.scenario, self._seed, digest=False, twins=twins)


class OddsAnalysis:
    """Estimates the odds of `condition` along one branch of a recording, with up to `samples` sample runs per event."""

    def __init__(self, recording: Recording, branch: int, condition: str, samples: int, side: int = 0) -> None:
        self._recording = recording
        self._samples = samples
        self._side = side
        self.baseline = BaselineRun(start_replay(recording, branch, side), condition)
        self.search: OddsSearch | None = None

    def run(self, jobs: int, on_progress: Callable[[float, str], None]) -> None:
        """Run samples in `jobs` processes until the search is done. The result does not depend on `jobs`.

        After an interruption, `search` holds the partial result.
        """
        baseline = self.baseline
        while baseline.advance():
            on_progress(0.0, "replaying the run")
        self.search = search = baseline.new_search(self._samples)
        with WorkerPool(FutureSampler(self._recording, self._side, baseline.query), jobs) as pool:
            while batch := search.next_batch():
                point = baseline.start_point(batch.event)
                hits = 0
                for count, (_, is_met) in enumerate(pool.map((point, number) for number in batch.numbers), 1):
                    hits += is_met
                    on_progress(search.progress, f"{search.runs + count:,} sample runs")
                search.record_batch(batch, hits)


def default_condition(recording: Recording, branch: int, side: int = 0) -> str:
    """Return the condition to analyse if the user names none, or "" if there is no candidate.

    The candidates are the violation that `hunt` found, the first breakpoint, and an invariant violated in the run.
    """
    if any(spec.name == recording.found and spec.kind == "liveness" for spec in recording.kind.invariants):
        return f"{recording.found} holds"  # no single event violates liveness, so estimate the odds that it holds
    if recording.found == NO_CODE_RAISES:
        return "failed"
    if recording.found:
        return f"{recording.found} broken"
    if stops := recording.runs[side].stops:
        return stops[0]
    history = start_replay(recording, branch, side)
    go_to(history, recording.last_digest(branch, side), branch)
    return next((f"{name} broken" for name in history.sim.invariant_checker.broken), "")
