"""Runs the story of the latest fault or repair, and records its stops. See `engine/declarations/stories.py`.

The log is part of each checkpoint, and not of the digest. It does no work per event, and none between two stories.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, NamedTuple

from engine.base.duration import NEVER, format_span
from engine.declarations.commentary import commentary_of
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.stories import ChooseStory, Stage, Story, StoryStop, Trigger, screen_time

if TYPE_CHECKING:
    from engine.simulation import Simulation

CHECK_INTERVAL_S = 0.05  # on the screen
ENDING_DISPLAY_TIME_S = 10.0  # on the screen
MAX_STOPS = 100
MAX_NOTES = 400  # of each class, in one story


class ToldStop(NamedTuple):
    """The stop `number` of `total` in its story, which the run reached at `time` (µs), after the event `event`."""

    stop: StoryStop
    time: int
    event: int
    number: int
    total: int
    is_missed: bool = False  # whether it only says that the awaited stop did not come in time

    @property
    def is_last(self) -> bool:
        return self.number == self.total


class StoryLog:
    """The stories of one run. Only a run that records its metrics has any, and a side of a comparison has none."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        choose = commentary_of(type(sim.scenario)).stories
        self._choose: ChooseStory | None = choose if sim.record and sim.twins is None else None
        self.latest: Story | None = None
        """The story of the latest change to the faults, which may be over. None if that change had none."""
        self.stops: list[ToldStop] = []
        """The latest stops of all stories, oldest first."""
        self.count = 0
        """The number of stops so far."""
        self.begun: list[type[Story]] = []
        """Each class of story that the run has had."""
        self.next_time = NEVER
        """The time (µs) at which `update` must be called."""
        self._changes = 0  # to the faults, as of the latest look at them
        self._noticed = 0  # the time (µs) of that look
        self._active: frozenset[int] = frozenset()  # the numbers of the faults that were active then
        self._serial = 0  # of the latest note that was read

    @property
    def has_stories(self) -> bool:
        """Whether a fault can start a story in this run."""
        return self._choose is not None

    @property
    def interval(self) -> int:
        """The time (µs) between two tests of the next stage. A stop's time is a multiple of it, or a command's."""
        return screen_time(self._sim, CHECK_INTERVAL_S)

    @property
    def current(self) -> Story | None:
        """The story that is being told: it has a further stop, or its last one is still on display."""
        story, sim = self.latest, self._sim
        if story is None or not story.is_over:
            return story
        is_recent = sim.now < self.stops[-1].time + screen_time(sim, ENDING_DISPLAY_TIME_S)
        return story if is_recent or story.lasts(sim) else None

    @property
    def next_stage(self) -> Stage | None:
        """The stage that the story waits for; None if there is no such story."""
        story = self.latest
        return None if story is None or story.is_over else story.stages()[story.stops - 1]

    @property
    def offer(self) -> str:
        """The title of the way to the next stop; empty if there is none."""
        stage = self.next_stage
        return stage.offer.format_map(vars(self.latest)) if stage else ""

    def update(self) -> None:
        """Respond to the faults that have started or ended without a command, and test the next stage if it is due."""
        self.notice_faults()
        if self.next_time <= self._sim.now and self.latest is not None:
            with self._ending_on_error():
                self._continue(self.latest)

    def notice_faults(self) -> None:
        """Let the scenario choose a story, if a fault has started or ended since the last call."""
        sim, spans = self._sim, self._sim.fault_log.spans
        if self._choose is None or spans.changes == self._changes:
            return
        recent = spans.between(self._noticed, NEVER)
        started = [span for span in recent if span.number > self._changes and not span.is_setup]
        active = frozenset([span.number for span in spans.active()])
        ended = [span for span in recent if span.number in self._active - active]
        self._changes, self._noticed, self._active = spans.changes, sim.now, active
        if started or ended:
            with self._ending_on_error():
                is_manual = sim.holds.holds_everything  # the user delivers each message, and no time passes
                story = None if is_manual else self._choose(sim, Trigger(started, ended, self.latest))
                if story is not self.latest:
                    self._begin(story)

    def _begin(self, story: Story | None) -> None:
        sim = self._sim
        self.latest, self.next_time = story, NEVER
        if story is None:
            return
        if type(story) not in self.begun:
            self.begun.append(type(story))
        notes = sim.trace.notes
        self._serial = next((serial for serial, note in notes.newest() if note.index < sim.events), 0)
        self._read_notes(story)
        self._schedule(intervals=2)  # at least a whole one, so that the first stop has a moment of its own
        self._tell(story, story.open(sim), sim.now)

    def _continue(self, story: Story) -> None:
        sim, stage = self._sim, self.next_stage
        assert stage is not None
        self._read_notes(story)
        story.follow(sim)
        self._schedule(intervals=1)
        stop, waited = stage.find(story, sim), sim.now + 1 - self.stops[-1].time
        if stop is not None:
            self._tell(story, stop, sim.now + 1)
        elif waited >= story.stage_timeout(sim):
            missed = f"{stage.missed.format_map(vars(story))} within {format_span(waited)}."
            self._tell(story, StoryStop(missed, tone="warn", is_ending=True), sim.now + 1, is_missed=True)

    def _schedule(self, intervals: int) -> None:
        """Set the next test to 1 µs before the time of its stop.

        A command at a stop's time then follows the test, whether a key gives it there or a replay does.
        """
        self.next_time = ((self._sim.now + 1) // self.interval + intervals) * self.interval - 1

    def _read_notes(self, story: Story) -> None:
        notes = self._sim.trace.notes
        for note in notes.after_serial(self._serial, unless=lambda kind: kind not in story.hears):
            heard = story.heard.setdefault(type(note.data), [])
            if len(heard) < MAX_NOTES:
                heard.append(note)
        self._serial = notes.total

    def _tell(self, story: Story, stop: StoryStop, time: int, *, is_missed: bool = False) -> None:
        story.stops += 1
        total = story.stops if stop.is_ending else max(story.stops, 1 + len(story.stages()))
        self.stops = [*self.stops, ToldStop(stop, time, self._sim.events, story.stops, total, is_missed)][-MAX_STOPS:]
        self.count += 1
        if story.stops == total:
            story.is_over, self.next_time = True, NEVER

    @contextmanager
    def _ending_on_error(self) -> Iterator[None]:
        """End the story if the block raises. Like sampling, a story must not affect the run."""
        try:
            yield
        except SCENARIO_ERRORS as error:
            self._sim.sample_error = self._sim.sample_error or error
            self.latest, self.next_time = None, NEVER

    def state(self) -> dict[str, Any]:
        """Return the log for a checkpoint."""
        return {name: value for name, value in vars(self).items() if name not in ("_sim", "_choose")}

    def load(self, state: dict[str, Any]) -> None:
        """Restore the log from a checkpoint."""
        vars(self).update(state)
