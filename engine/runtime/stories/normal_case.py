"""Tells the story "How it works" from the moment at which the user asks for it.

Asking is no command, so a replay does not repeat it, and no checkpoint has the story. Instead, a `Telling` keeps each
state that its story has had, and shows the one for the run's position.
"""

from __future__ import annotations

import pickle
from bisect import bisect_right
from collections.abc import Sequence
from operator import attrgetter, itemgetter
from typing import TYPE_CHECKING, Any

from engine.base.duration import NEVER, format_span
from engine.declarations.normal_case import NormalCaseStory, normal_case_of
from engine.declarations.responses import StopAt
from engine.declarations.stories import Stage, StoryStop, screen_time
from engine.runtime.stories.log import CHECK_INTERVAL_S, ToldStop, ending_on_error, give_notes
from engine.runtime.stories.response_story import is_about, items_of
from engine.runtime.trace.trace import Noted

if TYPE_CHECKING:
    from engine.simulation import Simulation


class NormalCaseLog:
    """The user's latest request for "How it works" in one run."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._telling: Telling | None = None
        self.agent: int | None = None
        """The selected agent, if the normal case `follows` it. The main view may then prefer its work too."""

    @property
    def is_available(self) -> bool:
        """Whether the scenario has such a story for this run, and no fault is active."""
        sim, log = self._sim, self._sim.fault_log
        if not log.stories.has_stories or log.spans.active() or sim.holds.is_active:
            return False
        with ending_on_error(self._sim, self.end):
            return normal_case_of(sim) is not None
        return False

    def can_follow(self, agent: int) -> bool:
        """Return whether the normal case can follow the work of `agent`."""
        with ending_on_error(self._sim, self.end):
            return bool((declared := normal_case_of(self._sim)) and declared.follows(self._sim, agent))
        return False

    def select(self, agent: int | None) -> None:
        """Make `agent` the one whose work is followed, if the normal case can follow it, and otherwise none."""
        self.agent = agent if agent is not None and agent in self._sim.present() and self.can_follow(agent) else None

    def begin(self) -> None:
        """Begin the story here, in place of any earlier one."""
        sim, normal_case = self._sim, normal_case_of(self._sim)
        assert normal_case is not None
        kind = normal_case.story if isinstance(normal_case.story, type) else DeclaredStory
        with ending_on_error(self._sim, self.end):
            self._telling = Telling(sim, kind(sim, self.agent))

    def end(self) -> None:
        """Forget the story and its stops."""
        self._telling = None

    @property
    def all_stops(self) -> Sequence[ToldStop]:
        """The stops of the story, with those after the run's position. A command since its start leaves none."""
        return self._telling.stops if self._telling and self._telling.is_undisturbed else ()

    @property
    def stops(self) -> list[ToldStop]:
        """The stops that the run has reached."""
        return [one for one in self.all_stops if (one.time, one.event) <= (self._sim.now, self._sim.events)]

    @property
    def current(self) -> NormalCaseStory | None:
        """The story as of the run's position, from its first stop to its last. A picture takes its subject from it."""
        telling = self._telling
        return telling.story_now() if telling and telling.is_undisturbed else None

    @property
    def next_time(self) -> int:
        """The time (µs) at which `update` must be called. A seek that has skipped it has ended the story."""
        telling = self._telling
        return telling.next_time if telling and telling.is_undisturbed and telling.next_time >= self._sim.now else NEVER

    @property
    def next_chance(self) -> int:
        """The earliest time (µs) at which the run can find a further stop."""
        later = self.all_stops[len(self.stops) :]
        return later[0].time if later else self.next_time

    def update(self) -> None:
        """Test the next stage."""
        assert self._telling is not None
        with ending_on_error(self._sim, self.end):
            self._telling.test_stage()


class Telling:
    """The states and the stops of `story`, from the present position of `sim` to the furthest one since."""

    def __init__(self, sim: Simulation, story: NormalCaseStory) -> None:
        self._sim = sim
        self._story = story
        self._causes = self._causes_now()
        self._serial = next((serial for serial, note in sim.trace.notes.newest() if note.index <= sim.events), 0)
        self._states: list[tuple[tuple[int, int], bytes]] = []  # each after the time (µs) and the event of its start
        self.stops: list[ToldStop] = []
        self.next_time = NEVER
        self._tell(story.open(sim))
        self._finish_step()

    def _causes_now(self) -> tuple[list[str], int]:
        change = self._sim.fault_log.stories.change
        return list(self._sim.commands), change.event if change else 0

    @property
    def is_undisturbed(self) -> bool:
        """Whether the run has had the same commands and faults as at the start of the story."""
        return self._causes_now() == self._causes

    def story_now(self) -> NormalCaseStory | None:
        """Return the story as it was at the run's position, or None before its first stop and after its last."""
        sim = self._sim
        count = bisect_right(self._states, (sim.now, sim.events), key=itemgetter(0))
        if not count or sim.now > (self.stops[-1].time if self._story.is_over else self.next_time):
            return None
        return self._story if count == len(self._states) else pickle.loads(self._states[count - 1][1])

    def test_stage(self) -> None:
        """Give the story its new notes, and tell its next stop if the run has reached that."""
        sim, story, ring = self._sim, self._story, self._sim.trace.notes
        give_notes(story, ring.after_serial(self._serial, unless=lambda kind: kind not in story.hears))
        self._serial = ring.total
        story.follow(sim)
        stage, waited = story.stages()[story.stops - 1], sim.now - self.stops[-1].time
        if stop := stage.find(story, sim):
            self._tell(stop)
        elif waited >= story.stage_timeout(sim):
            missed = f"{stage.missed.format_map(vars(story))} within {format_span(waited)}."
            self._tell(StoryStop(missed, tone="warn", is_ending=True), is_missed=True)
        self._finish_step()

    def _tell(self, stop: StoryStop, *, is_missed: bool = False) -> None:
        sim, story = self._sim, self._story
        story.stops += 1
        story.is_over = stop.is_ending or story.stops > len(story.stages())
        total = story.stops if story.is_over else 0
        self.stops.append(ToldStop(stop, sim.now, sim.events, story.stops, total, is_missed, story.stops == 1))

    def _finish_step(self) -> None:
        sim, story = self._sim, self._story
        state = pickle.dumps(story)
        if not self._states or state != self._states[-1][1]:
            self._states.append(((sim.now, sim.events), state))
        interval = screen_time(sim, CHECK_INTERVAL_S * min(1.0, story.pace))  # a hurrying story must not stop late
        self.next_time = NEVER if story.is_over else sim.now + interval


class DeclaredStory(NormalCaseStory):
    """Tells the `StopAt` of a `NormalCase`, which cannot be pickled with the story. A bypassed stop is left out."""

    def __init__(self, sim: Simulation, agent: int | None) -> None:
        super().__init__(sim, agent)
        stops = _declared_stops(sim)
        self.hears = tuple({stop.note: None for stop in stops})  # type: ignore[misc]  # of these stops
        self.item = ""
        """The name of the item that the story is about, if its first note has one."""
        self.pace = 1.0  # until the subject has begun
        self._count = len(stops)
        self._reached = 0  # the number of declared stops that were told or bypassed
        self._unread: list[Noted[Any]] = []

    def stages(self) -> Sequence[Stage]:
        return [Stage("", "The story's next step did not happen", DeclaredStory._next_stop)] * self._count

    def follow(self, sim: Simulation) -> None:
        self._unread += sorted([note for kind in self.hears for note in self.take(kind)], key=attrgetter("serial"))

    def _next_stop(self, sim: Simulation) -> StoryStop | None:
        stops = _declared_stops(sim)
        while self._unread:
            note = self._unread.pop(0)
            if self._reached:
                awaited = range(self._reached, len(stops)) if is_about(sim, note, self.item) else range(0)
            else:
                awaited = range(1 if self.agent in (None, note.agent) else 0)
            for number in awaited:
                if stops[number].accepts(sim, note):
                    return self._reach(sim, number, note)
        return None

    def _reach(self, sim: Simulation, number: int, note: Noted[Any]) -> StoryStop:
        if not self._reached:
            self.item, self.start, self.pace = next(iter(items_of(sim, note)), ""), note.time, NormalCaseStory.pace
        self._reached, stop = number + 1, _declared_stops(sim)[number]
        text, brief = stop.texts(sim, note, self.start)
        return StoryStop(text, brief, note, stop.tone, stop.is_ending or self._reached == self._count)


def _declared_stops(sim: Simulation) -> Sequence[StopAt]:
    normal_case = normal_case_of(sim)
    assert normal_case is not None and not isinstance(normal_case.story, type)
    return normal_case.story
