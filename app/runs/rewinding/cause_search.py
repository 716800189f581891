"""Finds the fault that caused a line of Events, with short replays that repair one fault each.

The replays start just before the event, and then twice as early each time. Any change shifts the later random draws, so
a long replay can lose the event by luck. A fault is therefore named only if

- the replay that repairs it lacks the event, and delivers a message that the fault really withheld,
- with other draws, the event is still gone after the repair, and still there without it, and
- no other fault is needed as well.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from enum import IntEnum

from app.runs.rewinding.history import History
from app.runs.rewinding.repair_replays import Fault, RepairReplays, ReplayPlan, ReplayResult, Steps, can_repair
from engine.base.duration import MILLISECOND, NEVER
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.notes import ENGINE_NOTE_KINDS, Note, tone_of
from engine.runtime.events import SOURCE, TARGET, TIME
from engine.runtime.execution.holds import HoldRule
from engine.runtime.topology.latency import quantiles
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.tools.explanation.cause import FaultCause, describe_cause_of_event
from engine.tools.explanation.missing import MissingMessage, any_mentions, missing_messages, named_agents, texts_of
from engine.views.events import is_silent, lines_of_event

FIRST_LOOKBACK = 8  # median latencies
MAX_FAULTS = 12  # the latest ones
MIN_CONFIRMATIONS = 2  # by other draws
MAX_CONFIRMATIONS = 4
MAX_DRAWS = 6
MAX_MESSAGE_TYPES = 4  # each takes a replay


class Likeness(IntEnum):
    """How closely the notes of a replay resemble the real one."""

    NONE = 0
    SAME_KIND = 1
    SAME_AGENTS = 2
    SAME_ITEMS = 3  # such as the task or the block


def search_for(history: History, index: int, text: str) -> CauseSearch | None:
    """Return the search for the event `index`. If the event has several lines, `text` begins with the one to explain.

    Return None for a fault itself, for an event before the first fault, and for a routine event. An event is routine
    unless it is a warning, or a highlight of a kind that did not occur before the first fault.
    """
    sim = history.sim
    faults = [span.start.event for span in sim.fault_log.spans.between(0, NEVER) if span.start.command]
    first_fault = min(faults, default=index)
    if first_fault >= index:
        return None
    if not _has_notes_since(sim, index):
        sim = history.simulation_at(index)
    try:
        lines = lines_of_event(sim, index)
    except SCENARIO_ERRORS:  # the Events pane reports a failing `narrate`
        return None
    lines = [(note, line) for note, line in lines if text.startswith(line.text.removesuffix("."))] or lines
    lines = [(note, line) for note, line in lines if note.kind not in ENGINE_NOTE_KINDS]
    for note, line in lines:
        if line.tone in ("warn", "bad"):
            return CauseSearch(history, note, first_fault, is_warning=True)
    for note, line in lines:
        if line.tone == "accent" and _has_notes_since(sim, 0):
            usual = {one.kind for one in sim.trace.notes if one.index < first_fault}
            return None if note.kind in usual else CauseSearch(history, note, first_fault, is_warning=False)
    return None


def _has_notes_since(sim: Simulation, index: int) -> bool:
    """Return whether the trace still has all notes of the event `index`."""
    notes = sim.trace.notes
    return notes.total <= len(notes) or notes[0].index < index


class CauseSearch:
    """Searches for the cause of `note` on the current branch of `history`, which stays where it is.

    A note that is no warning may be routine. It gets a cause only if a replay without the whole fault has no note of
    its kind.
    """

    def __init__(self, history: History, note: Noted, first_fault: int, *, is_warning: bool) -> None:
        self.cause: FaultCause | None = None
        """The result, once `steps` is exhausted. None means that the cause is unknown."""
        self.is_warning = is_warning
        self._history = history
        self._note = note
        self._first_fault = first_fault
        self._named = named_agents(history.sim, note)

    @property
    def answer(self) -> str:
        """The sentences about the cause, or an empty string if it is unknown."""
        return describe_cause_of_event(self._history.sim, self.cause) if self.cause else ""

    def steps(self) -> Iterator[None]:
        """Run the replays, and yield after each few events."""
        with suppress(*SCENARIO_ERRORS):  # a replay can fail where the run did not
            self._replays = RepairReplays(self._history, self._note, self._is_repeat)
            yield
            self._real = yield from self._replays.record_run(self._first_fault)
            self._items = self._real.items_of(self._note)
            close, others = self._suspects()
            cause = (yield from self._search_among(close)) or (yield from self._search_among(others))
            if cause is None:
                return
            for fault in (*close, *others):
                if fault is not cause.fault and (yield from self._is_needed_too(fault)):
                    return
            self.cause = cause

    def _suspects(self) -> tuple[list[Fault], list[Fault]]:
        """Return the faults that lie between the agents of the note, and then the others."""
        agents = self._named | {self._note.agent}
        close: list[Fault] = []
        others: list[Fault] = []
        for index, fault in list(self._real.faults.items())[-MAX_FAULTS:]:
            withheld = self._real.withheld.get(index, ())
            is_close = any(span.agent in self._named for span in fault) or any(
                one.event[SOURCE] in agents and one.event[TARGET] in agents for one in withheld
            )
            (close if is_close else others).append(fault)
        return close, others

    def _search_among(self, faults: Sequence[Fault]) -> Steps[FaultCause | None]:
        """Return the cause that the shortest successful replay shows."""
        tried: set[tuple[int, int]] = set()
        for doublings, moment in enumerate(self._repair_times()):
            for position, fault in enumerate(faults):
                start = max(moment, fault[0].start.time)
                if (position, start) not in tried and can_repair(fault, start):
                    tried.add((position, start))
                    if cause := (yield from self._test(ReplayPlan(start, fault), doublings)):
                        return cause
        return None

    def _is_needed_too(self, fault: Fault) -> Steps[bool]:
        """Return whether the replays without `fault` have no note of this kind, whatever the draws."""
        start = max(self._real.start, fault[0].start.time)
        if not can_repair(fault, start):
            return False
        for draw in range(MIN_CONFIRMATIONS + 1):
            if self._likeness((yield from self._replays.replay(ReplayPlan(start, fault, draw=draw)))) > Likeness.NONE:
                return False
        return True

    def _repair_times(self) -> Iterator[int]:
        """Yield ever earlier times (µs), back to the start of the record. They are round, as the answer names one."""
        delays = quantiles(self._replays.sim.network.configured.latency)
        lookback = max(MILLISECOND, FIRST_LOOKBACK * delays[len(delays) // 2])
        while self.is_warning:
            unit = 10 ** (len(str(lookback)) - 1)
            moment = (self._note.time - lookback) // unit * unit
            if moment <= self._real.start:
                break
            yield moment
            lookback *= 2
        yield self._real.start

    def _test(self, repair: ReplayPlan, doublings: int) -> Steps[FaultCause | None]:
        """Return the cause if `repair` removes the note, and luck does not explain that."""
        fault = repair.fault
        outcome = yield from self._replays.replay(repair)
        if not outcome.is_complete or any(map(self._is_repeat, outcome.notes)):
            return None
        withheld = [one for one in self._real.withheld.get(fault[0].start.event, ()) if one.event[TIME] >= repair.start]
        missing = missing_messages(self._note, self._named, self._items, fault, withheld, outcome.events)
        yield
        if not missing:
            return None
        # Unless a missing message is about the note's item, the repair may only have replaced that item by another.
        wanted = Likeness.SAME_ITEMS if any(one.is_about_item for one in missing) else Likeness.SAME_AGENTS
        wanted = wanted if self.is_warning else Likeness.SAME_KIND
        # A replay without any of the items has taken another course, so the agents' own luck has changed as well.
        has_diverged = bool(self._items) and not any_mentions(outcome.events.values(), self._items)
        confirmations = min(max(MIN_CONFIRMATIONS, doublings), MAX_CONFIRMATIONS)  # a long replay depends more on luck
        left = self._likeness(outcome)
        if not (
            yield from self._is_confirmed(repair._replace(redraws_agents=has_diverged), left, wanted, confirmations)
        ):
            return None
        return FaultCause(fault, repair.start, (yield from self._needed_message(repair, missing, left)))

    def _is_confirmed(self, repair: ReplayPlan, left: Likeness, wanted: Likeness, confirmations: int) -> Steps[bool]:
        """Return whether, with other draws, the fault gives notes that are more like the real one than any repair does.

        `left` is the likeness after the first repair. A repair that leaves `wanted` has failed. Each draw in which the
        fault gives no such note takes another confirmation.
        """
        kept: list[Likeness] = []
        while left < wanted:
            hits = sum([likeness > left for likeness in kept])
            needed = confirmations + len(kept) - hits
            if hits >= needed or needed - hits > MAX_DRAWS - len(kept):
                return hits >= needed
            draw = repair._replace(draw=len(kept) + 1)
            kept.append(self._likeness((yield from self._replays.replay(draw._replace(is_repaired=False)))))
            outcome = yield from self._replays.replay(draw)
            left = max(left, self._likeness(outcome)) if outcome.is_complete else wanted
        return False

    def _needed_message(
        self, repair: ReplayPlan, missing: Sequence[MissingMessage], left: Likeness
    ) -> Steps[MissingMessage]:
        """Return the first of the `missing` messages whose type brings the note back best if it is withheld again.

        `left` is the likeness after the `repair`. If any of several types is enough, such as any sign of life, return
        the first of all.
        """
        by_label: dict[str, list[MissingMessage]] = {}
        for message in missing:
            by_label.setdefault(message.label, []).append(message)
        best = missing[0]
        for label, messages in list(by_label.items())[:MAX_MESSAGE_TYPES]:
            if len(by_label) == 1 or left is Likeness.SAME_ITEMS:
                break
            senders = frozenset([one.event[SOURCE] for one in messages])
            receivers = frozenset([one.event[TARGET] for one in messages])
            hold = HoldRule("", name=label, senders=senders, receivers=receivers)
            likeness = self._likeness((yield from self._replays.replay(repair._replace(hold=hold))))
            if likeness > left:
                best, left = messages[0], likeness
        return best

    def _likeness(self, outcome: ReplayResult) -> Likeness:
        return max(map(self._likeness_of, outcome.notes), default=Likeness.NONE)

    def _is_repeat(self, other: Noted) -> bool:
        return self._likeness_of(other) is Likeness.SAME_ITEMS

    def _likeness_of(self, other: Noted) -> Likeness:
        note = self._note
        if isinstance(note.data, Note) and tone_of(other.data) != tone_of(note.data):
            return Likeness.NONE
        if (
            is_silent(other.data)
            and not is_silent(note.data)
            and other.data.get("times", 0) < note.data.get("times", 1)
        ):
            return Likeness.NONE  # such as the first announcement of a task, where only a repeated one is a warning
        if named_agents(self._replays.sim, other) != self._named or not (self._named or other.agent == note.agent):
            return Likeness.SAME_KIND
        return Likeness.SAME_ITEMS if self._items <= texts_of(other) else Likeness.SAME_AGENTS
