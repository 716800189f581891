"""Finds the lines of Events for the stages of the protocol's responses to the latest faults.

A *round* is one pass through the stages of one response. A lasting fault can cause many, such as one view change after
another. The story has the first round after each fault, and the latest ones.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from contextlib import suppress
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from engine.base.viewdata.story_lines import StoryLine, StoryStage
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.stages import Response, Stage
from engine.runtime.trace.trace import Noted
from engine.views.events import event_line
from engine.views.fault_notes import fault_index
from engine.views.responses import NoteChains, ReachedStage

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_ROUNDS = 24  # that are kept of one story


class _Round(NamedTuple):
    """The `chains` of a `response` whose detection followed the fault of the event `fault`."""

    response: Response
    fault: int
    chains: NoteChains


class StageLines:
    """The stages that the `responses` of `sim` have reached in its latest fault period. Add each note, oldest first."""

    def __init__(self, sim: Simulation, responses: Sequence[Response]) -> None:
        self._sim = sim
        self._responses = responses
        recoveries = dict.fromkeys([response.recovery for response in responses if response.recovery])
        self._recoveries = [Response(stage, None, stage) for stage in recoveries]
        stages = [stage for response in (*responses, *self._recoveries) for stage in response.stages.values()]
        self.note_classes = frozenset([stage.note for stage in stages])
        """The classes of the notes that can show a stage."""
        self._period = 0  # the number of periods that began before the latest note
        self._rounds: list[_Round] = []
        self._lines: dict[int, StoryLine] | None = None  # None if they are out of date

    def add(self, note: Noted) -> bool:
        """Add `note`, whose class is among `note_classes`. Return whether the lines may have changed."""
        periods = self._sim.fault_log.periods
        number = bisect_left(periods, note.index, key=attrgetter("events"))
        if not number:
            return False
        if number != self._period:
            self._period, self._rounds, self._lines = number, [], None
        uses = sum([one.chains.extend(note) for one in self._rounds])
        end = periods[number - 1].end
        if end is None or note.time <= end.time:  # a later detection has another cause
            detected = [one for one in self._responses if type(note.data) is one.detection.note]
            uses += sum([self._add_detection(response, note) for response in detected])
        if self._recoveries and not self._sim.fault_log.spans.between(note.time, note.time):
            uses += sum([self._add_recovery(recovery, note) for recovery in self._recoveries])
        if uses:
            self._lines = None
        return uses > 0

    def skip_lost_notes(self) -> None:
        """End the rounds that are in progress, because the trace has dropped notes that may continue them."""
        for one in self._rounds:
            one.chains.close()

    def by_serial(self) -> dict[int, StoryLine]:
        """Return the line of each stage, by the serial number of its note."""
        if self._period != len(self._sim.fault_log.periods):
            return {}
        if self._lines is None:
            self._lines = {line.note: line for one in self._told_rounds() for line in self._lines_of(one)}
        return self._lines

    def _add_detection(self, response: Response, note: Noted) -> bool:
        """Add `note` to the round in progress, or start another round. Return whether it is a detection."""
        fault = self._fault_before(note)
        earlier = [one for one in self._rounds if one.response is response and one.fault == fault]
        if earlier and not earlier[-1].chains.is_closed:
            return earlier[-1].chains.start(note)
        chains = NoteChains(self._sim, response)
        if not chains.start(note):
            return False
        for outdated in earlier[1:-1]:
            self._rounds.remove(outdated)
        self._rounds = [*self._rounds, _Round(response, fault, chains)][-MAX_ROUNDS:]
        return True

    def _add_recovery(self, recovery: Response, note: Noted) -> bool:
        """Add a round of one stage if `note` is the first to show `recovery`. Return whether it is."""
        fault, chains = self._fault_before(note), NoteChains(self._sim, recovery)
        if any(one.response is recovery and one.fault == fault for one in self._rounds) or not chains.start(note):
            return False
        chains.close()
        self._rounds.insert(0, _Round(recovery, fault, chains))  # a response's line for the same note replaces it
        return True

    def _fault_before(self, note: Noted) -> int:
        """Return the event of the latest fault up to `note`."""
        return max([event for event, _, _ in fault_index(self._sim).starts if event <= note.index], default=0)

    def _told_rounds(self) -> Iterator[_Round]:
        """Yield the rounds that start with the first, the latest and the latest completed detection of each kind.

        Several responses may share a detection, and differ in how they end.
        """
        series: dict[tuple[int, Stage], list[tuple[int, _Round]]] = {}
        for one in self._rounds:
            series.setdefault((one.fault, one.response.detection), []).append((one.chains.longest()[0].serial, one))
        for rounds in series.values():
            starts = [start for start, _ in rounds]
            completed = [start for start, one in rounds if one.chains.is_closed]
            told = min(starts), max(starts), max(completed, default=0)
            yield from [one for start, one in rounds if start in told]

    def _lines_of(self, one: _Round) -> Iterator[StoryLine]:
        for reached in one.chains.reached():
            with suppress(*SCENARIO_ERRORS):  # the line of the note reports an exception from `narrate`
                if line := self._line_of(one.response, reached):
                    yield line

    def _line_of(self, response: Response, reached: ReachedStage) -> StoryLine | None:
        """Return the line of a stage, or None if neither the stage nor its note has a sentence.

        A folded list has the sentence of a later stage, which refers to the earlier ones.
        """
        note, sentence = reached.note, reached.sentence and f"{reached.sentence}."
        own = event_line(self._sim, self._sim.trace.describe_note(note))
        if own is None and not sentence:
            return None
        return StoryLine(
            note.time,
            own.text if own else sentence,
            own.tone if own and own.tone != "dim" else "good" if reached.stage is response.work else "plain",
            note.index,
            note=note.serial,
            stage=_name_of(response, reached.stage),
            folded="" if reached.stage is response.detection else sentence,
            brief=sentence,
        )


def _name_of(response: Response, stage: Stage) -> StoryStage:
    """Return the name of `stage`. A detection at which `N` stops, such as a takeover, counts as the response."""
    if stage is response.work:
        return "work"
    main = response.detection if response.detection.title or response.response is None else response.response
    return "response" if stage is main else "detection" if stage is response.detection else "work"
