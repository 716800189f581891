"""Chooses the response to tell for the latest fault or repair, runs its story, and records the stops.

The log is part of each checkpoint, and not of the digest. It does no work per event, and none between two stories,
except that it listens for cues for a while after each change. See `engine/declarations/stories.py`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, NamedTuple

from engine.base.duration import NEVER, format_span
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.responses import MAX_STOPS
from engine.declarations.stories import Effect, Stage, Stories, Story, StoryStop, screen_time, stories_of
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import has_stopped_work
from engine.runtime.stories.opening import Opening
from engine.runtime.stories.response_story import ResponseListener, ResponseStory, listeners_of
from engine.runtime.trace.trace import Noted

if TYPE_CHECKING:
    from engine.simulation import Simulation

CHECK_INTERVAL_S = 0.05  # on the screen
INTERVALS_BETWEEN_STORIES = 4  # between two looks for a cue
LISTENING_RESPONSE_TIMES = 8  # for which a cue counts as a response to a fault; half as many after a repair
MAX_KEPT_STOPS = 100
MAX_NOTES = 400  # of each class, in one story


class ToldStop(NamedTuple):
    """The stop `number` of `total` in its story, which the run reached at `time` (µs), after the event `event`.

    `total` is 0 before the last stop, because any story may end early or give way to another response.
    """

    stop: StoryStop
    time: int
    event: int
    number: int
    total: int
    is_missed: bool = False  # whether it only says that the awaited stop did not come in time
    is_opening: bool = False  # whether it reports the fault or the repair itself
    is_sequel: bool = False  # whether its story follows one of the same change that has shown its total

    @property
    def is_last(self) -> bool:
        return self.number == self.total

    @property
    def label(self) -> str:
        """Its number on the screen, such as `2/…` or `5/5`. A lone stop has none, and neither has a sequel."""
        return "" if self.total == 1 or self.is_sequel else f"{self.number}/{self.total or '…'}"


class StoryLog:
    """The stories of one run. Only a run that records its metrics has any, and a side of a comparison has none."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        declared = stories_of(type(sim.scenario))
        self._stories: Stories | None = declared if sim.record and sim.twins is None else None
        self._responses = listeners_of(self._stories.responses) if self._stories else []
        self.change: FaultOrRepair | None = None
        """The latest change to the faults."""
        self.latest: Story | None = None
        """The latest story of that change, which may be over. None if it has had none."""
        self.stops: list[ToldStop] = []
        """The latest stops of all stories, oldest first."""
        self.count = 0
        """The number of stops so far."""
        self.begun: list[type[Story]] = []
        """Each class of story that the run has had."""
        self.next_time = NEVER
        """The time (µs) at which `update` must be called."""
        self._place = 0  # of the latest story among the responses; only those before it are listened for
        self._listens_until = 0  # µs
        self._cued: dict[int, Story] = {}  # the stories that wait for their first stop, by their place
        self._offset = 0  # of the latest story's numbers: -1 without a first stop, more if it continues another's
        self._is_sequel = False  # see `ToldStop`
        self._changes = 0  # to the faults, as of the latest look at them
        self._noticed = 0  # the time (µs) of that look
        self._active: frozenset[int] = frozenset()  # the numbers of the faults that were active then
        self._serial = 0  # of the latest note that was read

    @property
    def has_stories(self) -> bool:
        """Whether a fault can start a story in this run."""
        return self._stories is not None

    @property
    def has_conclusion(self) -> bool:
        """Whether the latest story says how the change turns out. Otherwise that is left to the verdict."""
        story = self.latest
        return story is not None and not (isinstance(story, Opening) and not story.plan)

    @property
    def interval(self) -> int:
        """The time (µs) between two tests of the next stage. A stop's time is a multiple of it, or a command's."""
        return screen_time(self._sim, CHECK_INTERVAL_S)

    @property
    def current(self) -> Story | None:
        """The story that is being told: it has a further stop, or its last one is recent."""
        story, sim = self.latest, self._sim
        if story is None or not story.is_over:
            return story
        return story if sim.now < self.stops[-1].time + screen_time(sim, story.display_time_s) else None

    @property
    def told_notes(self) -> list[Noted[Any]]:
        """The notes of the stops that the current story has numbered so far, if it tells a `Response`."""
        stops = self.stops[-self.stops[-1].number :] if isinstance(self.current, ResponseStory) else []
        return [told.stop.note for told in stops if told.stop.note]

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

    def time_of(self, told: ToldStop) -> int:
        """Return the time (µs) to show for a stop: that of its note, unless it has waited for later events too."""
        note = told.stop.note
        return note.time if note and told.time - note.time <= self.interval else told.time

    def update(self) -> None:
        """Respond to the faults that have started or ended without a command, and test the next stage if it is due."""
        self.notice_faults()
        if self.next_time <= self._sim.now:
            with ending_on_error(self._sim, self._end):
                self._continue()

    def notice_faults(self) -> None:
        """Begin a story if a fault has started or was repaired since the last call.

        A fault that ends by itself, as a burst does, is part of the story that is being told.
        """
        sim, spans = self._sim, self._sim.fault_log.spans
        if self._stories is None or spans.changes == self._changes:
            return
        recent = spans.between(self._noticed, NEVER)
        started = [span for span in recent if span.number > self._changes and span.effect and not span.is_setup]
        active = frozenset([span.number for span in spans.active()])
        unseen_setup = {span.number for span in recent if span.is_setup and span.number > self._changes}
        ended = [span for span in recent if span.number in (self._active | unseen_setup) - active]
        self._changes, self._noticed, self._active = spans.changes, sim.now, active
        has_reached_crash_point = any(span.effect is None for span in ended)
        ended = [span for span in ended if span.effect]
        is_repair = any(span.end and span.end.command for span in ended)
        if started or is_repair:
            is_asked_for = is_repair or has_reached_crash_point or any(span.start.command for span in started)
            with ending_on_error(self._sim, self._end):
                self._respond(self._stories, started, ended, is_asked_for=is_asked_for)
        elif sim.lifecycle.crash_points.waiting:
            self._schedule(intervals=1)

    def _respond(
        self, stories: Stories, started: Sequence[FaultSpan], ended: Sequence[FaultSpan], *, is_asked_for: bool
    ) -> None:
        """Begin the first response that the state calls for, or else say what the user has changed."""
        sim = self._sim
        if sim.holds.holds_everything:  # the user delivers each message, and no time passes
            self._end()
            return
        change = FaultOrRepair.of(sim, started, ended, self.latest, stories.role)
        offered = enumerate(kind.at_change(sim, change) for kind in self._responses)
        place, story = next((one for one in offered if one[1] is not None), (len(self._responses), None))
        response_times = LISTENING_RESPONSE_TIMES // (2 if change.is_repair else 1)
        self.change, self._place, self._cued = change, place, {}
        self._listens_until = sim.now + response_times * stories.response_time(sim) if is_asked_for else 0
        if story is not None and story is self.latest:
            if story.is_over:
                self._schedule(intervals=1)
            return
        if story is None and is_asked_for and _has_sentence(change):
            story = Opening(sim, change, stories)
        self._serial = next((serial for serial, note in sim.trace.notes.newest() if note.index < sim.events), 0)
        self.latest, self._offset, self._is_sequel = story, 0, False
        if story is not None:
            story.change = change._replace(previous=None)  # or each story would keep all earlier ones
            self._read_notes()
            self._tell(story, story.open(sim), sim.now)
        self._schedule(intervals=2)  # at least a whole one, so that the first stop has a moment of its own

    def _continue(self) -> None:
        self._read_notes()
        story, stage = self.latest, self.next_stage
        is_held_back = isinstance(story, Opening) and self._cued  # it would say that no response was needed
        if not self._begin_cued_story() and story and stage and not is_held_back:
            self._test_stage(story, stage)
        self._schedule(intervals=1)

    def _test_stage(self, story: Story, stage: Stage) -> None:
        sim = self._sim
        story.follow(sim)
        stop, waited = stage.find(story, sim), sim.now + 1 - self.stops[-1].time
        if stop is not None:
            self._tell(story, stop, sim.now + 1)
        elif waited >= story.stage_timeout(sim):
            missed = f"{stage.missed.format_map(vars(story))} within {format_span(waited)}."
            self._tell(story, StoryStop(missed, tone="warn", is_ending=True), sim.now + 1, is_missed=True)

    def _begin_cued_story(self) -> bool:
        """Tell the first of the cued stories that has a stop. Return whether there is one."""
        sim = self._sim
        for place, story in sorted(self._cued.items()):
            story.follow(sim)
            before = self.stops[-1].number if self.next_stage else 0  # it continues the numbers of an open story
            if before and isinstance(story, ResponseStory) and before + len(story.response(sim).stops) > MAX_STOPS:
                continue  # it waits for the ending
            if stop := story.stages()[0].find(story, sim):
                self._is_sequel |= self.has_conclusion and not before and self.stops[-1].total > 1
                self.latest, self._place, self._offset = story, place, before - 1
                self._cued = {other: cued for other, cued in self._cued.items() if other < place}
                self._tell(story, stop, sim.now + 1)
                return True
            if sim.now - story.start >= story.stage_timeout(sim):
                del self._cued[place]
        return False

    def _awaited_responses(self) -> list[tuple[int, type[Story] | ResponseListener]]:
        """Return the responses whose cue would begin a story now, each after its place."""
        if self._sim.now >= self._listens_until:
            return []
        earlier = enumerate(self._responses[: self._place])
        return [(place, kind) for place, kind in earlier if kind.cues and place not in self._cued]

    def _schedule(self, intervals: int) -> None:
        """Set the next test to 1 µs before the time of its stop, if a stop can still come.

        A command at a stop's time then follows the test, whether a key gives it there or a replay does.
        """
        if not (self._cued or (self.latest and not self.latest.is_over) or self._sim.lifecycle.crash_points.waiting):
            if not self._awaited_responses():
                self.next_time = NEVER
                return
            intervals = INTERVALS_BETWEEN_STORIES
        self.next_time = ((self._sim.now + 1) // self.interval + intervals) * self.interval - 1

    def _read_notes(self) -> None:
        """Offer the new notes to the responses as cues, and give each story those that it hears."""
        awaited, told = self._awaited_responses(), [self.latest] if self.latest and not self.latest.is_over else []
        wanted = {note for _, kind in awaited for note in (*kind.cues, *kind.hears)}
        wanted.update(*[story.hears for story in (*told, *self._cued.values())])
        ring = self._sim.trace.notes
        notes, self._serial = list(ring.after_serial(self._serial, unless=lambda kind: kind not in wanted)), ring.total
        if not notes:
            return
        for place, kind in awaited:
            self._offer_cues(place, kind, notes)
        for story in (*told, *self._cued.values()):
            give_notes(story, notes)

    def _offer_cues(self, place: int, kind: type[Story] | ResponseListener, notes: Sequence[Noted[Any]]) -> None:
        assert self.change is not None
        for note in notes:
            if type(note.data) in kind.cues and (story := kind.at_cue(self._sim, self.change, note)):
                story.change, story.stops = self.change._replace(previous=None), 1
                story.start, story.start_event = note.time, note.index
                self._cued[place] = story
                return

    def _tell(self, story: Story, stop: StoryStop, time: int, *, is_missed: bool = False) -> None:
        sim = self._sim
        if type(story) not in self.begun:
            self.begun.append(type(story))
        if stop.tone == "good" and has_stopped_work(sim):
            stop = stop._replace(tone="warn")
        story.stops += 1
        last = story.stops if stop.is_ending else max(story.stops, 1 + len(story.stages()))
        story.is_over = story.stops == last
        number = story.stops + self._offset
        total = number if story.is_over else 0
        told = ToldStop(stop, time, sim.events, number, total, is_missed, story.stops == 1, self._is_sequel)
        self.stops = [*self.stops, told][-MAX_KEPT_STOPS:]
        self.count += 1

    def _end(self) -> None:
        self.latest, self._cued, self._listens_until, self.next_time = None, {}, 0, NEVER

    def state(self) -> dict[str, Any]:
        """Return the log for a checkpoint."""
        return {name: value for name, value in vars(self).items() if name not in ("_sim", "_stories", "_responses")}

    def load(self, state: dict[str, Any]) -> None:
        """Restore the log from a checkpoint."""
        vars(self).update(state)


@contextmanager
def ending_on_error(sim: Simulation, end: Callable[[], None]) -> Iterator[None]:
    """Call `end` to end the story if the block raises. Like sampling, a story must not affect the run."""
    try:
        yield
    except SCENARIO_ERRORS as error:
        sim.sample_error = sim.sample_error or error
        end()


def give_notes(story: Story, notes: Iterable[Noted[Any]]) -> None:
    """Give `story` those of the `notes` that it hears."""
    for note in notes:
        if type(note.data) in story.hears and note.index >= story.start_event:
            heard = story.heard.setdefault(type(note.data), [])
            if len(heard) < MAX_NOTES:
                heard.append(note)


def _has_sentence(change: FaultOrRepair) -> bool:
    """Return whether the record says enough about `change`. Otherwise the answer to its command says more."""
    return change.effect is not Effect.COMMAND and not any(
        span.is_brief and span.agent is None for span in change.started
    )
