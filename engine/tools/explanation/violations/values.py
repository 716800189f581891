"""Formats the values in an explanation: times with units, and of a collection the entries that matter."""

from collections.abc import Mapping, Sequence
from typing import Any

from msgspec.structs import asdict

from engine.declarations.display import Format
from engine.runtime.events import NOBODY
from engine.runtime.trace.value_text import MAX_LISTED, ValueFormatter, ordered_items
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.subjects import COLLECTIONS, TracedSubject


class _Formatter(ValueFormatter, frozen=True):
    def text(self, value: Any, format: Format = "") -> str:
        if value is None and not format:
            return "None"  # because an empty collection is "none"
        return super().text(value, format)

    @property
    def _max_listed(self) -> int:
        return MAX_LISTED  # a record does not say that it leaves out fields


def formatter_for(log: RunLog, agent: int) -> ValueFormatter:
    """Return the formatter for the messages to `agent`, and for its state."""
    receiver = agent if log.sim.network.is_agent(agent) else NOBODY  # a message in flight may have an invalid id
    fields: dict[str, Any] = asdict(ValueFormatter.for_agent(log.sim, receiver, times=log.times))
    fields["is_compact"] = True
    return _Formatter(**fields)


def relevant_items(value: Any, subjects: Sequence[TracedSubject]) -> Any:
    """Return the entries or items of the collection `value` that are about `subjects`, or None for another value."""
    if isinstance(value, Mapping):
        return {key: one for key, one in value.items() if any(subject.is_entry(key, one) for subject in subjects)}
    if isinstance(value, COLLECTIONS):
        return [item for item in ordered_items(value) if any(subject.is_key(item) for subject in subjects)]
    return None
