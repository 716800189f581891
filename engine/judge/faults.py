"""The faults that the judge follows together, which one control run leaves out, and their names."""

from bisect import bisect_left
from collections.abc import Sequence
from typing import NamedTuple

from engine.base.commands.values import MILLION
from engine.base.plural import plural_noun
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.runtime.observers.fault_log import FaultPeriod
from engine.runtime.observers.fault_spans import FaultSpan

ABSENT_KINDS = (*DOWN_KINDS, FaultKind.DEPARTURE)
_SLOW_LINK_KINDS = (FaultKind.LATENCY, FaultKind.REORDER, FaultKind.BANDWIDTH)
DELAYING_KINDS = (FaultKind.SLOWDOWN, *_SLOW_LINK_KINDS)
"""The faults that only make messages late."""
LATENT_KINDS = (FaultKind.BYZANTINE, FaultKind.WAITING_CRASH)
"""The faults that may do their harm at any later time."""
INTERMITTENT_KINDS = (FaultKind.LOSS, *DELAYING_KINDS)
"""The faults under which work continues in fits and starts."""
FORKING_KINDS = (FaultKind.PARTITION, FaultKind.LOSS, *_SLOW_LINK_KINDS)
"""The faults that keep a new block from some miners, and so explain a fork."""


def is_intermittent(span: FaultSpan) -> bool:
    """Return whether work can continue in fits and starts under the fault of `span`. It cannot under total loss."""
    return span.kind in INTERMITTENT_KINDS and not (span.kind is FaultKind.LOSS and span.value >= MILLION)


class ComparedFaults(NamedTuple):
    """The fault `periods` that share a control run, and their `spans`. Times are in µs.

    A period joins the one before if it starts before the run has recovered.
    """

    periods: tuple[FaultPeriod, ...]
    spans: tuple[FaultSpan, ...]
    is_first: bool
    """Whether the control run has had no fault at all."""

    @property
    def first(self) -> FaultPeriod:
        """The period at whose start the control run starts."""
        return self.periods[0]

    @property
    def commands(self) -> list[str]:
        """The commands that the control run leaves out, other than repairs."""
        return [command for period in self.periods for command in period.faults]

    def between(self, start: int, end: int) -> list[FaultSpan]:
        """Return the faults that were active at any time from `start` to `end`."""
        return [span for span in self.spans if span.start.time <= end and span.end_time >= start]

    def active_at(self, time: int) -> list[FaultSpan]:
        """Return the faults that are active at `time`. A departure stays so."""
        started = [span for span in self.spans if span.start.time <= time]
        return [span for span in started if span.end_time > time or span.kind is FaultKind.DEPARTURE]

    def has_fault_between(self, start: int, end: int) -> bool:
        """Return whether a fault was injected after `start`, and by `end`."""
        return any(start < time <= end for period in self.periods for time in period.fault_times)

    def has_repair_between(self, start: int, end: int) -> bool:
        """Return whether a fault ended after `start`, and by `end`."""
        return any(start < span.end_time <= end for span in self.spans)

    def absent_at(self, time: int) -> list[int]:
        """Return the agents that are down or have left at `time`."""
        return sorted({span.target for span in self.active_at(time) if span.kind in ABSENT_KINDS})

    def are_repaired_at(self, time: int) -> bool:
        """Return whether no fault is active at `time`."""
        return not any(period.start.time <= time < period.repaired for period in self.periods)


def with_spans(groups: Sequence[Sequence[FaultPeriod]], spans: Sequence[FaultSpan]) -> list[ComparedFaults]:
    """Return each of the `groups` of periods with those of the `spans` that the user has started in it."""
    members: list[list[FaultSpan]] = [[] for _ in groups]
    for span in spans:
        index = bisect_left(groups, span.start.event, key=lambda periods: periods[0].events) - 1
        if index >= 0 and is_injected(span):
            members[index].append(span)
    return [
        ComparedFaults(tuple(periods), tuple(members[index]), is_first=index == 0)
        for index, periods in enumerate(groups)
    ]


def is_injected(span: FaultSpan) -> bool:
    """Return whether the user has started the fault, with a command or with a crash point."""
    return span.start.command is not None or bool(span.kind is FaultKind.CRASH and span.value)


def count_faults(spans: Sequence[FaultSpan]) -> int:
    """Return the number of faults. Those that one command has started count as one, even at a crash point."""
    starts = {span.start.event for span in spans}
    waits = [span for span in spans if span.kind is FaultKind.WAITING_CRASH]
    return len(starts - {span.start.event for span in waits if span.end and span.end.event in starts})


def name_faults(spans: Sequence[FaultSpan], article: str = "the ") -> str:
    """Name the faults in words, such as `the crash`, `the crashes` or `the faults`.

    A scenario's own is quoted, because its name may be a verb.
    """
    nouns, count = {span.noun for span in spans}, count_faults(spans)
    is_own = any(span.kind is FaultKind.SCENARIO for span in spans)
    if len(nouns) != 1 or (is_own and count > 1):
        return article + ("faults" if count > 1 else "fault")
    if is_own:
        return f"“{spans[0].noun}”"
    return article + (plural_noun(spans[0].noun) if count > 1 and spans[0].traits.is_countable else spans[0].noun)
