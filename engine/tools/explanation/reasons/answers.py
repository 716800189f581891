"""Turns the points that a scenario's reasons yield into an answer of at most three."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import islice
from operator import attrgetter
from typing import Any, NamedTuple, TypeAlias

from engine.declarations.exceptions import SCENARIO_ERRORS, error_location, format_error
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.fate_sentences import describe_fates
from engine.tools.explanation.reasons.fates import Fates
from engine.tools.explanation.reasons.hooks import Reasons
from engine.tools.explanation.reasons.statements import Statement

MAX_POINTS = 3
MAX_DEPTH = 2  # of notes that stand for their rules

AnyReason: TypeAlias = Callable[[RunEvidence], Iterable["str | Statement | Fates | Noted[Any]"]]


class ReasonText(NamedTuple):
    """The `points` of a reason.

    If a reason has raised an exception, the last point says so, and `has_failed` is True.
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


class _RankedStatement(NamedTuple):
    """A `statement`, and its `rank`. An answer with too many points keeps those with the lowest ranks.

    The rank is the position within a note's rule, and then the position within the reason. So the first point of each
    note comes before the details of any.
    """

    statement: Statement
    rank: tuple[int, int]


class AnswerWriter:
    """Writes answers about `sim`. `simulation_at` returns the run just after an event, valid until its next call."""

    def __init__(self, sim: Simulation, reasons: Reasons, simulation_at: Callable[[int], Simulation]) -> None:
        self._sim = sim
        self._reasons = reasons
        self._simulation_at = simulation_at

    def answer(self, parts: Sequence[AnyReason]) -> ReasonText:
        """Return the points of all `parts`, in their order. Each part keeps its first point."""
        ranked: list[_RankedStatement] = []
        errors: list[str] = []
        for part in parts:
            try:
                ranked += self._expand(part, RunEvidence(self._sim), MAX_DEPTH, MAX_POINTS)
            except SCENARIO_ERRORS as error:
                errors = [f"Cannot give the reason: its code raised {format_error(error)}{error_location(error)}."]
        points = _without_repeated_rules(_best(ranked, MAX_POINTS - len(errors)))
        return ReasonText([*points, *map(Statement, errors)], has_failed=bool(errors))

    def _expand(self, reason: AnyReason, evidence: RunEvidence, depth: int, count: int) -> list[_RankedStatement]:
        """Return the first `count` points of `reason`, with the points of its rule in place of each note.

        A rule gives only as many points as the others leave room for, because each note takes a seek.
        """
        points = list(islice(self._points(reason, evidence), count))  # before a seek moves the run of `evidence`
        ranked, room = [], count - len(points) + 1
        for position, point in enumerate(points):
            statements = [point] if isinstance(point, Statement) else self._rule_of(point, depth, room)
            ranked += [_RankedStatement(one, (detail, position)) for detail, one in enumerate(statements)]
        return ranked

    def _points(self, reason: AnyReason, evidence: RunEvidence) -> Iterator[Statement | Noted[Any]]:
        """Yield those points of `reason` that have something to say."""
        for point in reason(evidence):
            if isinstance(point, Noted):
                if type(point.data) in self._reasons.rules:
                    yield point
                continue
            worded = describe_fates(evidence, point) if isinstance(point, Fates) else point
            statement = Statement(worded) if isinstance(worded, str) else worded
            if statement.text:
                yield statement

    def _rule_of(self, note: Noted[Any], depth: int, count: int) -> list[Statement]:
        if not depth:
            return []
        is_present = (note.index, note.time) == (self._sim.events, self._sim.now)
        sim = self._sim if is_present else self._simulation_at(note.index)
        rule = self._reasons.rules[type(note.data)]
        ranked = self._expand(lambda evidence: rule(evidence, note), RunEvidence(sim, is_past=True), depth - 1, count)
        return _best(ranked, count)


def _best(ranked: Sequence[_RankedStatement], count: int) -> list[Statement]:
    """Return the `count` different statements with the lowest ranks, in their original order."""
    kept = list(dict.fromkeys([one.statement for one in sorted(ranked, key=attrgetter("rank"))]))[:count]
    return [statement for statement in dict.fromkeys([one.statement for one in ranked]) if statement in kept]


def _without_repeated_rules(statements: Sequence[Statement]) -> list[Statement]:
    """Return the `statements`, of which only the first with each rule keeps it."""
    kept: list[Statement] = []
    for statement in statements:
        is_repeated = any(statement.rule == earlier.rule for earlier in kept)
        point = statement._replace(rule="") if is_repeated else statement
        if not any(point.text in earlier.text for earlier in kept):
            kept.append(point)
    return kept
