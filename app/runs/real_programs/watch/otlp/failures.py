"""Finds the span in which a failure began. An exception also marks every span through which it passes.

A failed span only passes on a failure if it has its descendant's message, or if no work followed the descendant's
failure. It then shows `child failed`, and is not counted again.
"""

from dataclasses import dataclass
from typing import NamedTuple

from msgspec.structs import replace

from engine.base.bounded import Recent
from scenarios.real_programs.otlp.spans import Span, span_key

MAX_REMEMBERED = 100_000  # spans
MAX_DEPTH = 200


class _Failure(NamedTuple):
    """A span in which a failure began."""

    id: str
    error: str
    start: int
    end: int  # of the last span that it has marked


@dataclass(slots=True)
class _Node:
    """A span, and what is known about its descendants. These may arrive first."""

    parent: str = ""  # empty until the span arrives
    counted: _Failure | None = None  # its own failure, while that counts
    failure_below: _Failure | None = None  # the one that ended last
    last_start_below: int = 0

    def cause_of(self, error: str, end: int) -> _Failure | None:
        """Return the failure below that explains the span's `error`: it has that message, or no work followed it."""
        below = self.failure_below
        if below is None or below.start > end:
            return None
        return below if below.error in error or self.last_start_below < below.end else None


class FailureTracer:
    """Sets `cause` in a span that only passes on a failure, and `replaces` in one that arrives after such a span."""

    def __init__(self) -> None:
        self._nodes: Recent[str, _Node] = Recent(MAX_REMEMBERED)

    def trace(self, span: Span) -> Span:
        """Accept any `span`, and return it with those fields."""
        node, end = self._node(span.key), span.start + max(1, span.duration)
        node.parent = span.parent
        failure = node.failure_below
        if span.error and (cause := node.cause_of(span.error, end)):
            span, failure = replace(span, cause=cause.id), cause._replace(end=end)
        elif span.error:
            failure = node.counted = _Failure(span.id, span.error, span.start, end)
        last_start, replaced = max(span.start, node.last_start_below), ""
        for _ in range(MAX_DEPTH):
            if not node.parent or node.parent == span.id:
                break
            node = self._node(span_key(span.trace, node.parent))
            node.last_start_below = max(node.last_start_below, last_start)
            if failure and (node.failure_below is None or failure.end >= node.failure_below.end):
                node.failure_below = failure
            if failure and not replaced and node.counted and node.cause_of(node.counted.error, node.counted.end):
                replaced, node.counted = node.counted.id, None
        return replace(span, replaces=replaced) if replaced else span

    def _node(self, key: str) -> _Node:
        node = self._nodes.use(key) or _Node()
        self._nodes.is_new(key, node)
        return node
