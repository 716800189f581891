"""Finds the calls of tools that a trace makes again, or that another trace makes after a timeout.

Several instrumentations may report one execution, as a span and its descendants. Spans arrive in any order, so a
decision waits until it is known whether one span is inside the other.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from app.real_programs.watch.otlp.conventions import Attributes, tool_call_signs
from app.real_programs.watch.redaction.words import looks_generated
from engine.base.bounded import Recent
from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.duration import SECOND
from scenarios.real_programs.otlp.spans import Span, span_key

MAX_REMEMBERED = 100_000  # spans, signs of calls and traces
MAX_COMPARED = 16  # of the latest spans that share a sign
MAX_PER_TRACE = 1_000  # of the latest requests to models, and of undecided spans
MAX_DEPTH = 200
MAX_RETRY_DELAY = 600 * SECOND  # between a timeout and a retry in another trace

_UNKNOWN_OUTCOME = re.compile(r"time.?out|timed out|deadline|cancel|connection|disconnect|\b50[24]\b", re.IGNORECASE)
_WORD = re.compile(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])")
_READING_VERBS = frozenset(
    ("describe", "fetch", "find", "get", "list", "load", "look", "lookup", "read", "retrieve", "search", "show", "view")
)
_CONJUNCTIONS = frozenset(("and", "or", "then"))  # as in `get_or_create`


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


@dataclass(slots=True)
class _Trace:
    model_starts: list[int] = field(default_factory=list)
    undecided: list[_Report] = field(default_factory=list)


class RepeatFinder:
    """Turns the spans that repeat a call into `repeats` commands."""

    def __init__(self) -> None:
        self._parents: Recent[str, str] = Recent(MAX_REMEMBERED)  # the key of a span → the id of its parent
        self._traces: Recent[str, _Trace] = Recent(MAX_REMEMBERED)
        self._decided: Recent[int, list[_Report]] = Recent(MAX_REMEMBERED)  # by a sign of their call
        self._changed: dict[str, _Trace] = {}  # the traces that got a span since the last `commands`
        self._timeouts: Recent[int, _Report] = Recent(MAX_REMEMBERED)  # by service, tool and arguments

    def add(self, span: Span, call: ToolCall | None) -> None:
        """Accept any `span`, with its `call` if it runs a tool."""
        self._parents.put(span.key, span.parent)
        trace = self._changed[span.trace] = self._traces.get(span.trace) or _Trace()
        self._traces.put(span.trace, trace)
        if call is not None:
            end = span.start + span.duration
            trace.undecided.append(
                _Report(span.trace, span.id, span.tool, span.start, end, call, span.service, span.error)
            )
        elif span.model:
            trace.model_starts.append(span.start)

    def commands(self) -> list[ScenarioCommand]:
        """Return the commands for the repeats that have become certain."""
        changed, self._changed = self._changed, {}
        commands: list[ScenarioCommand] = []
        for trace in changed.values():
            reports, trace.undecided = trace.undecided, []
            for report in sorted(reports, key=lambda report: report.start):
                commands += self._decide(report, trace)
            del trace.undecided[:-MAX_PER_TRACE], trace.model_starts[:-MAX_PER_TRACE]
        return commands

    def _decide(self, report: _Report, trace: _Trace) -> Iterator[ScenarioCommand]:
        """Yield a command if `report` is another execution of a call. If that is not known yet, let it wait."""
        candidates = dict.fromkeys(one for sign in _signs(report) for one in self._decided.get(sign) or ())
        earlier = [one for one in candidates if _is_same_call(one, report, trace)]
        lineage = self._lineage(report) if earlier else []
        lineages = {one: self._lineage(one) for one in earlier}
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
        if previous and (previous.error or not _only_reads(report.name)):
            keys = span_key(report.trace, report.span), span_key(previous.trace, previous.span)
            yield ScenarioCommand("repeats", (*keys, report.name or "tool"))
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
        if _UNKNOWN_OUTCOME.search(report.error):
            self._timeouts.put(work, report)
        is_retry = previous and previous.trace != report.trace and report.start - previous.end <= MAX_RETRY_DELAY
        return previous if is_retry else None

    def _lineage(self, report: _Report) -> list[str]:
        """Return the ids of a span and its ancestors. The last is empty after a root, and else has not arrived."""
        ids = [report.span]
        while len(ids) < MAX_DEPTH and (parent := self._parents.get(span_key(report.trace, ids[-1]))) is not None:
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
    return first.call.is_id_unique or not any(low < start <= high for start in trace.model_starts)


def _only_reads(tool: str) -> bool:
    """Return whether the name of a tool says that it only reads. Spans have no attribute for that."""
    words = [word.lower() for word in _WORD.findall(re.split(r"[./:]|__", tool)[-1])]
    has_verb = bool(words) and (words[0] in _READING_VERBS or words[-1] in ("lookup", "search"))
    return has_verb and _CONJUNCTIONS.isdisjoint(words)


def _overlap(first: _Report, second: _Report) -> bool:
    return first.start <= second.end and second.start <= first.end


def _canonical(value: Any) -> str:
    """Return one text for equal JSON values, whatever their spacing and the order of their members."""
    try:
        return json.dumps(json.loads(value) if isinstance(value, str) else value, sort_keys=True)
    except (ValueError, RecursionError):
        return str(value)
