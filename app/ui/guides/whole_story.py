"""Finds all stops of the latest story and its verdict, by running a copy of the run to the story's end."""

from collections.abc import Generator, Iterator, Sequence

from app.runs.control_run.controls import ControlRuns
from app.runs.live.pacing.driver import SLICE, Driver
from app.runs.rewinding.history import History
from app.ui.guides.walkthrough import Walkthrough
from engine.base.duration import NEVER
from engine.base.viewdata.panes import NarrationLine
from engine.judge.sentences import describe_run
from engine.runtime.stories.log import ToldStop
from engine.views.verdict import plain_sentence, tone_of, verdict_headline


class WholeStory:
    """The latest story at the position of `history`: "How it works", or all stops since the latest compared fault.

    It has its results once `steps` has ended. It never moves `history`, and gives no further command.
    """

    def __init__(self, history: History) -> None:
        self._history = history
        self._given = history.applied_input_count
        self.is_normal_case = bool(history.sim.fault_log.normal_case.stops)
        self.stops: Sequence[ToldStop] = ()
        self.verdict: NarrationLine | None = None
        """The judge's verdict on the faults. "How it works" has none."""

    def steps(self) -> Iterator[None]:
        """Find the stops and the verdict, and yield after each few milliseconds of work."""
        return self._finish_normal_case() if self.is_normal_case else self._finish_fault()

    def _finish_normal_case(self) -> Iterator[None]:
        own = self._history.sim.fault_log.normal_case
        self.stops, story = own.all_stops, own.current
        if story is None or self.stops[-1].is_last:
            return
        copy, first = self._history.copy_with_past(), self.stops[0]
        copy.seek_start(index=first.event, now=first.time)
        while not copy.seek_step(index=first.event, now=first.time, budget_s=SLICE):
            yield
        log = copy.sim.fault_log.normal_case
        log.agent = story.agent
        log.begin()
        while (time := log.next_time) < NEVER and (yield from self._run_to(copy, time)):
            self.stops = log.all_stops or self.stops  # a scheduled command ends the story

    def _finish_fault(self) -> Iterator[None]:
        copy, now = self._history.copy_with_past(), self._history.sim.now
        copy.seek_start(now=now, given=self._given)
        yield from self._run_to(copy, now)
        sim, controls = copy.sim, ControlRuns(copy)
        for find_moment in Walkthrough(Driver(copy, paused=True, clock=copy.clock), controls).skips(to_end=True):
            while (time := find_moment(SLICE)) is None or (time > sim.now and (yield from self._run_to(copy, time))):
                yield
        while controls.has_work:
            controls.work(SLICE)
            yield
        stops, verdict = sim.fault_log.stories.stops, controls.verdict()
        start = controls.compared[-1].first.events if controls.compared else 0
        self.stops = [told for told in stops if told.event > start]
        headline = None if verdict and verdict.violations else verdict_headline(sim, verdict)
        if said := headline or (verdict and describe_run(verdict)):
            self.verdict = NarrationLine(sim.now, plain_sentence(said.texts), tone_of(said.kind), sim.events)

    def _run_to(self, copy: History, time: int) -> Generator[None, None, bool]:
        """Advance `copy` to `time` (µs). Return False if a later command of the user comes first."""
        while not copy.seek_step(now=time, given=self._given, budget_s=SLICE):
            yield
        yield
        return copy.sim.now >= time
