"""Finds the calls of tools that a trace makes again, or that another trace makes after a timeout.

Several instrumentations may report one execution, as a span and its descendants. Spans arrive in any order, so a
decision waits until it is known whether one span is inside the other. If it is, the call is not repeated.

Some frameworks use a call id such as `call_0` again in each turn, so equal ids count only until the next request to a
model.

A repetition is intended if the earlier call succeeded, no span around only that call failed, and a model was asked in
between. That verdict waits for the ancestors of both calls.
"""

import json
import re
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from app.runs.real_programs.watch.otlp.conventions import Attributes, tool_call_signs
from app.runs.real_programs.watch.redaction.words import looks_generated
from app.runs.real_programs.watch.timeouts import is_timeout
from engine.base.bounded import Recent
from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.duration import SECOND
from scenarios.real_programs.otlp.spans import Span, span_key

MAX_REMEMBERED = 100_000  # spans, signs of calls and traces
MAX_COMPARED = 16  # of the latest spans that share a sign
MAX_PER_TRACE = 1_000  # of the latest requests to models, and of undecided spans
MAX_DEPTH = 200
MAX_RETRY_DELAY = 600 * SECOND  # between a timeout and a retry in another trace

_LOST_CONTACT = re.compile(r"deadline|cancel|connection|disconnect|\b50[24]\b", re.IGNORECASE)


class ToolCall(NamedTuple):
    """The identity of a call. It holds hashes, because arguments can be large; None stands for an absent value."""

    tool: int  # with the kind of span: the client and the server of one call both report it
    id: int | None
    arguments: int | None
    is_id_unique: bool  # Several providers number their calls from the start in each turn, as `call_0`.

    @classmethod
    def of(cls, kind: int, tool: str, attributes: Attributes) -> ToolCall:
        signs = tool_call_signs(attributes)
        call_id, arguments = (hash(_canonical(signs[name])) if name in signs else None for name in ("id", "arguments"))
        return cls(hash((kind, tool)), call_id, arguments, looks_generated(str(signs.get("id", ""))))


@dataclass(eq=False, slots=True)
class _Report:
    """A span of a tool call."""

    trace: str
    span: str
    name: str
    start: int
    end: int
    call: ToolCall
    service: str
    error: str
    has_inner: bool = False  # whether a span inside it reports the same call


class _ModelRequest(NamedTuple):
    span: str
    start: int
    end: int


class _Repetition(NamedTuple):
    """Two executions of one call."""

    report: _Report
    previous: _Report

    def as_command(self) -> ScenarioCommand:
        keys = [span_key(one.trace, one.span) for one in self]
        return ScenarioCommand("repeats", (*keys, self.report.name or "tool"))


@dataclass(slots=True)
class _Trace:
    models: list[_ModelRequest] = field(default_factory=list)
    undecided: list[_Report] = field(default_factory=list)
    repetitions: list[_Repetition] = field(default_factory=list)  # of which it is not known yet if they are intended


class RepeatFinder:
    """Turns the spans that repeat a call into `repeats` commands."""

    def __init__(self) -> None:
        self._parents: Recent[str, str] = Recent(MAX_REMEMBERED)  # the key of a span → the id of its parent
        self._failed: Recent[str, None] = Recent(MAX_REMEMBERED)  # the keys of spans
        self._traces: Recent[str, _Trace] = Recent(MAX_REMEMBERED)
        self._decided: Recent[int, list[_Report]] = Recent(MAX_REMEMBERED)  # by a sign of their call
        self._changed: dict[str, _Trace] = {}  # the traces that got a span since the last `commands`
        self._timeouts: Recent[int, _Report] = Recent(MAX_REMEMBERED)  # by service, tool and arguments

    def add(self, span: Span, call: ToolCall | None) -> None:
        """Accept any `span`, with its `call` if it runs a tool."""
        self._parents.put(span.key, span.parent)
        trace = self._changed[span.trace] = self._traces.get(span.trace) or _Trace()
        self._traces.put(span.trace, trace)
        end = span.start + span.duration
        if span.error:
            self._failed.put(span.key, None)
        if call is not None:
            trace.undecided.append(
                _Report(span.trace, span.id, span.tool, span.start, end, call, span.service, span.error)
            )
        elif span.model:
            trace.models.append(_ModelRequest(span.id, span.start, end))

    def commands(self, *, is_final: bool = False) -> list[ScenarioCommand]:
        """Return the commands for the repeats that have become certain. With `is_final`, no more spans will arrive."""
        changed, self._changed = self._changed, {}
        commands: list[ScenarioCommand] = []
        for trace in (self._traces if is_final else changed).values():
            reports, trace.undecided = trace.undecided, []
            for report in sorted(reports, key=lambda report: report.start):
                self._decide(report, trace)
            repetitions, trace.repetitions = trace.repetitions, []
            for repetition in repetitions:
                is_intended = self._is_intended(repetition, trace, is_final=is_final)
                if is_intended is None:
                    trace.repetitions.append(repetition)
                elif not is_intended:
                    commands.append(repetition.as_command())
            del trace.undecided[:-MAX_PER_TRACE], trace.models[:-MAX_PER_TRACE], trace.repetitions[:-MAX_PER_TRACE]
        return commands

    def _is_intended(self, repetition: _Repetition, trace: _Trace, *, is_final: bool) -> bool | None:
        """Return whether a model chose to repeat a call that had succeeded, or None if missing spans decide that."""
        first, second = sorted(repetition, key=lambda one: one.start)
        has_same_id = first.call.is_id_unique and first.call.id == second.call.id  # a model gives each call a new one
        if first.error or first.trace != second.trace or has_same_id:
            return False
        around_first, around_second = self._lineage(first.trace, first.span), self._lineage(second.trace, second.span)
        if any(span_key(first.trace, span) in self._failed for span in around_first if span not in around_second):
            return False
        if around_first[-1] != around_second[-1] and not is_final:
            return None
        return any(
            any(first.start < time <= second.start for time in (model.start, model.end))
            and first.span not in self._lineage(first.trace, model.span)
            for model in reversed(trace.models)
        )

    def _decide(self, report: _Report, trace: _Trace) -> None:
        """Add a repetition if `report` is another execution of a call. If that is not known yet, let it wait."""
        candidates = dict.fromkeys(one for sign in _signs(report) for one in self._decided.get(sign) or ())
        earlier = [one for one in candidates if _is_same_call(one, report, trace)]
        lineage = self._lineage(report.trace, report.span) if earlier else []
        lineages = {one: self._lineage(one.trace, one.span) for one in earlier}
        inner = [one for one in earlier if report.span in lineages[one]]
        outer = [one for one in earlier if one.span in lineage]
        others = [one for one in earlier if one not in inner and one not in outer]
        # Lineages that end at different missing spans may still join.
        if not inner and any(lineages[one][-1] != lineage[-1] and _overlap(one, report) for one in others):
            trace.undecided.append(report)
            return
        previous = self._exchange_timeout(report)
        if others and not inner and all(one.has_inner for one in outer):
            previous = max(others, key=lambda one: one.start)
        if previous:
            trace.repetitions.append(_Repetition(report, previous))
        report.has_inner = bool(inner)
        for one in outer:
            one.has_inner = True
        for sign in _signs(report):
            self._decided.put(sign, [*(self._decided.get(sign) or ()), report][-MAX_COMPARED:])

    def _exchange_timeout(self, report: _Report) -> _Report | None:
        """Return the call in another trace that `report` retries. Remember `report` if its own outcome is unknown."""
        if report.call.arguments is None:
            return None
        work = hash((report.service, report.call.tool, report.call.arguments))
        previous = self._timeouts.get(work)
        if previous and previous.end > report.start:
            return None
        self._timeouts.pop(work, None)
        if is_timeout(report.error) or _LOST_CONTACT.search(report.error):
            self._timeouts.put(work, report)
        is_retry = previous and previous.trace != report.trace and report.start - previous.end <= MAX_RETRY_DELAY
        return previous if is_retry else None

    def _lineage(self, trace: str, span: str) -> list[str]:
        """Return the ids of a span and its ancestors. The last is empty after a root, and else has not arrived."""
        ids = [span]
        while len(ids) < MAX_DEPTH and (parent := self._parents.get(span_key(trace, ids[-1]))) is not None:
            ids.append(parent)
        return ids


def _signs(report: _Report) -> list[int]:
    call = report.call
    signs = enumerate((call.id, call.arguments))
    return [hash((report.trace, call.tool, kind, value)) for kind, value in signs if value is not None]


def _is_same_call(first: _Report, second: _Report, trace: _Trace) -> bool:
    """Return whether two spans that share an id or their arguments report the same call."""
    if first.call.arguments is not None and second.call.arguments is not None:
        return first.call.arguments == second.call.arguments
    low, high = sorted((first.start, second.start))
    return first.call.is_id_unique or not any(low < model.start <= high for model in trace.models)


def _overlap(first: _Report, second: _Report) -> bool:
    return first.start <= second.end and second.start <= first.end


def _canonical(value: Any) -> str:
    """Return one text for equal JSON values, whatever their spacing and the order of their members."""
    try:
        return json.dumps(json.loads(value) if isinstance(value, str) else value, sort_keys=True)
    except ValueError, RecursionError:
        return str(value)
