"""Turns the points that a scenario's reasons yield into an answer of at most three."""

from collections.abc import Callable, Iterator, Sequence
from itertools import islice
from typing import Any, NamedTuple

from engine.base.errors import ScenarioError
from engine.declarations.exceptions import SCENARIO_ERRORS, error_location, format_error
from engine.declarations.responses import rule_of
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.fate_sentences import describe_fates
from engine.tools.explanation.reasons.fates import Fates
from engine.tools.explanation.reasons.hooks import Reason, Reasons
from engine.tools.explanation.reasons.statements import Statement, by_rule

MAX_POINTS = 3
MAX_DEPTH = 2  # of notes that stand for their rules


class ReasonText(NamedTuple):
    """The `points` of a reason.

    If a reason has raised an exception, the only point says so, and `has_failed` is True.
    A `title` replaces the question, if the points are about something else. A reason that `is_about_fault` needs no
    search for a cause.
    """

    points: Sequence[Statement] = ()
    has_failed: bool = False
    title: str = ""
    is_about_fault: bool = False

    @property
    def faults(self) -> set[int]:
        """The events that started the faults which the points tell of."""
        return {fault for point in self.points for fault in point.faults}


NO_REASON = ReasonText()


class AnswerWriter:
    """Writes answers about `sim`. `simulation_at` returns the run just after an event, valid until its next call."""

    def __init__(self, sim: Simulation, reasons: Reasons, simulation_at: Callable[[int], Simulation]) -> None:
        self._sim = sim
        self._reasons = reasons
        self._simulation_at = simulation_at

    def answer(self, parts: Sequence[Reason]) -> ReasonText:
        """Return the points of all `parts`, in their order. Each part keeps its first point."""
        try:
            points = self._expand(parts, RunEvidence(self._sim), MAX_DEPTH, MAX_POINTS)
        except SCENARIO_ERRORS as error:
            location = error_location(error, only_users=isinstance(error, ScenarioError))
            failure = f"Cannot give the reason: its code raised {format_error(error)}{location}."
            return ReasonText([Statement(failure)], has_failed=True)
        return ReasonText(_without_repeated_rules(points))

    def _expand(self, reasons: Sequence[Reason], evidence: RunEvidence, depth: int, count: int) -> list[Statement]:
        """Return `count` points of the `reasons`, with the points of its rule in place of each note.

        Each note takes a seek, so the points are chosen first. That also reads `evidence` before a seek moves its run.
        """
        points = _first_of_each([list(islice(self._points(reason, evidence), count)) for reason in reasons], count)
        room = count - len(points) + 1
        rules = [[point] if isinstance(point, Statement) else self._rule_of(point, depth, room) for point in points]
        return _first_of_each(rules, count)

    def _points(self, reason: Reason, evidence: RunEvidence) -> Iterator[Statement | Noted[Any]]:
        """Yield those points of `reason` that have something to say."""
        for point in reason(evidence):
            if isinstance(point, Noted):
                if type(point.data) in self._reasons.rules:
                    yield point
                elif rule := rule_of(evidence.sim, point):
                    yield by_rule(rule)
                continue
            worded = describe_fates(evidence, point) if isinstance(point, Fates) else point
            statement = Statement(worded) if isinstance(worded, str) else worded
            faults = statement.faults | evidence.named_faults
            evidence.named_faults.clear()
            if statement.text:
                yield statement._replace(faults=faults)

    def _rule_of(self, note: Noted[Any], depth: int, count: int) -> list[Statement]:
        if not depth:
            return []
        is_present = (note.index, note.time) == (self._sim.events, self._sim.now)
        sim = self._sim if is_present else self._simulation_at(note.index)
        rule = self._reasons.rules[type(note.data)]
        return self._expand([lambda evidence: rule(evidence, note)], RunEvidence(sim, is_past=True), depth - 1, count)


def _first_of_each[PointT](groups: Sequence[Sequence[PointT]], count: int) -> list[PointT]:
    """Return `count` different points in their order. The first of each group is chosen before the second of any."""
    ranked = [(rank, point) for group in groups for rank, point in enumerate(group)]
    points = [point for _, point in ranked]
    new = [position for position, point in enumerate(points) if point not in points[:position]]
    new.sort(key=lambda position: min([rank for rank, point in ranked if point == points[position]]))
    return [points[position] for position in sorted(new[:count])]


def _without_repeated_rules(statements: Sequence[Statement]) -> list[Statement]:
    """Return the `statements`, of which only the first with each rule keeps it."""
    kept: list[Statement] = []
    for statement in statements:
        is_repeated = any(statement.rule == earlier.rule for earlier in kept)
        point = statement._replace(rule="") if is_repeated else statement
        if not any(point.text in earlier.text for earlier in kept):
            kept.append(point)
    return kept
