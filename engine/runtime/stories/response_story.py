"""Tells a `Response` as a `Story`."""

from __future__ import annotations

from collections.abc import Sequence
from operator import attrgetter
from typing import TYPE_CHECKING, Any

from engine.declarations.items import item_names
from engine.declarations.responses import Response, StopAt
from engine.declarations.stories import Stage, Stories, Story, StoryStop, stories_of, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import guarantee_stop
from engine.runtime.trace.trace import Noted

if TYPE_CHECKING:
    from engine.simulation import Simulation


class ResponseStory(Story):
    """The story of the response at `place` in the scenario's list. A checkpoint cannot hold the response itself."""

    def __init__(self, sim: Simulation, place: int, cue: Noted[Any] | None = None, opening: str = "") -> None:
        """Begin at the note `cue`, or else at a change, for which the response has given the sentence `opening`."""
        super().__init__(sim)
        self.place, self.opening = place, opening
        stops = self.response(sim).stops
        self.hears = tuple({stop.note: None for stop in stops})  # type: ignore[misc]  # of this response
        self.item = next(iter(items_of(sim, cue)), "") if cue else ""
        """The name of the item that the story is about, if its first note has one."""
        self.reached = -1
        """The number of the response's stop that was told last, from 0."""
        self.has_ended_well = False
        self._latest = cue
        self._unread: list[Noted[Any]] = []
        self._offers = _offers_of(stops)

    def stages(self) -> Sequence[Stage]:
        return [Stage(offer, "", ResponseStory._next_stop) for offer in self._offers]

    def open(self, sim: Simulation) -> StoryStop:
        return StoryStop(f"{self.change.cause}. {self.opening}", self.change.brief)

    def stage_timeout(self, sim: Simulation) -> int:
        return max(super().stage_timeout(sim), _stories(sim).response_time(sim))

    def _is_new(self, note: Noted[Any]) -> bool:
        return self._latest is None or note.serial > self._latest.serial

    def follow(self, sim: Simulation) -> None:
        heard = sorted([note for kind in self.hears for note in self.take(kind)], key=attrgetter("serial"))
        self._unread += [one for one in heard if self._is_new(one) and is_about(sim, one, self.item)]

    def _next_stop(self, sim: Simulation) -> StoryStop | None:
        if self.reached < 0 and self._latest:
            return self._reach(sim, 0, self._latest)
        if any(one.index >= self.change.event for one in sim.invariant_checker.broken.values()):
            return violation_stop(sim)
        later = list(enumerate(self.response(sim).stops))[self.reached + 1 :]
        while self._unread:
            note = self._unread.pop(0)
            for number, stop in later:
                # The note of the previous stop counts again only for a stop that asks for more than its class.
                if (stop.only_if or self._is_new(note)) and stop.accepts(sim, note):
                    return self._reach(sim, number, note)
        since = self._latest.time if self._latest else self.start
        if sim.now < since + self.stage_timeout(sim) - sim.fault_log.stories.interval:
            return None
        return violation_stop(sim) or guarantee_stop(sim, _stories(sim))

    def _reach(self, sim: Simulation, number: int, note: Noted[Any]) -> StoryStop:
        stops = self.response(sim).stops
        text, brief = stops[number].texts(sim, note, self.change.time)
        self._offers[self.stops :] = _offers_of(stops[number:])[1:]
        self.reached, self._latest, self.has_ended_well = number, note, stops[number].tone == "good"
        self._unread.insert(0, note)
        violation = violation_stop(sim) if self.has_ended_well else None
        return violation or StoryStop(text, brief, note, stops[number].tone)

    def response(self, sim: Simulation) -> Response:
        """Return the response that it tells."""
        response = _stories(sim).responses[self.place]
        assert isinstance(response, Response)
        return response


class ResponseListener:
    """Begins the story of the `response` at `place` in the scenario's list, as a subclass of `Story` begins its own."""

    def __init__(self, response: Response, place: int) -> None:
        self._response = response
        self._place = place
        self.cues = () if response.opening else (response.stops[0].note,)
        self.hears = tuple([stop.note for stop in response.stops])

    def at_change(self, sim: Simulation, change: FaultOrRepair) -> Story | None:
        """Return the story if the response has an opening for `change`."""
        opening = self._response.opening and self._response.opening(sim, change)
        return ResponseStory(sim, self._place, opening=" ".join(opening.split())) if opening else None

    def at_cue(self, sim: Simulation, change: FaultOrRepair, cue: Noted[Any]) -> Story | None:
        """Return the story if `cue` begins it."""
        is_due = self._is_due(sim, change, cue) and self._response.stops[0].accepts(sim, cue)
        return ResponseStory(sim, self._place, cue) if is_due else None

    def _is_due(self, sim: Simulation, change: FaultOrRepair, cue: Noted[Any]) -> bool:
        """A repair continues the story of its fault if any response follows that, and never repeats it."""
        previous, after = change.previous, self._response.after
        if not (change.is_repair and isinstance(previous, ResponseStory)):
            return after is None
        told = previous.response(sim)
        if after is not None:
            return after is told and is_about(sim, cue, previous.item)
        has_sequel = any(isinstance(one, Response) and one.after is told for one in _stories(sim).responses)
        return told is not self._response and (previous.has_ended_well or not has_sequel)


def listeners_of(responses: Sequence[type[Story] | Response]) -> list[type[Story] | ResponseListener]:
    """Return what begins the story of each of the `responses`. One that awaits a repair has priority."""
    first = sorted(enumerate(responses), key=lambda one: not (isinstance(one[1], Response) and one[1].after))
    return [ResponseListener(one, place) if isinstance(one, Response) else one for place, one in first]


def _offers_of(stops: Sequence[StopAt]) -> list[str]:
    """Return the offers of the `stops` up to the first ending, as templates."""
    last = next((number for number, stop in enumerate(stops) if stop.is_ending), len(stops))
    return [stop.offer.replace("{", "{{").replace("}", "}}") for stop in stops[: last + 1]]


def _stories(sim: Simulation) -> Stories:
    stories = stories_of(type(sim.scenario))
    assert stories is not None
    return stories


def items_of(sim: Simulation, note: Noted[Any]) -> tuple[str, ...]:
    """Return the names of the items that `note` is about."""
    names = item_names(note.data, sim.name_of(note.agent), sim.name_of)
    return *names.items, *names.aliases


def is_about(sim: Simulation, note: Noted[Any], item: str) -> bool:
    """Return whether `note` may belong to a story about `item`. Either of them may have no name."""
    items = items_of(sim, note)
    return not (item and items) or item in items
