"""Ranks the events about one subject: its changes, and the messages that were lost or ignored."""

from collections import Counter
from collections.abc import Hashable, Iterable, Sequence
from itertools import chain, takewhile, zip_longest

from engine.runtime.events import CAUSE, KIND, MESSAGE, SOURCE, TARGET, Kind
from engine.runtime.trace.timer_labels import split_timer_name
from engine.tools.explanation.violations.requests import repeats_of
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.states import is_equal
from engine.tools.explanation.violations.subjects import TracedSubject, events_about

MAX_ALIKE = 2  # events of one type that changed an agent


def rank_events_about(log: RunLog, subject: TracedSubject) -> Iterable[int]:
    """Return in turn the messages about `subject` that were lost for good, its changes, and what was ignored."""
    events = events_about(log, subject)
    senders = {log[index][CAUSE] for index in events if log.is_message(index)}
    dropped = [index for index in events if log[index][KIND] in (Kind.LOST, Kind.CUT, Kind.DROPPED)]
    handled = [index for index in events if log.is_delivered(index) or log[index][KIND] == Kind.TIMER]
    ignored = [index for index in handled if log.is_idle(index) and (log.is_message(index) or index not in senders)]
    lost = [one for one in _varied(log, dropped, MAX_ALIKE) if not any(map(log.is_delivered, repeats_of(log, one)))]
    arrivals = {(log.label_of(index), log[index][TARGET]): index for index in handled if log.is_message(index)}
    lost = [index for index in lost if arrivals.get((log.label_of(index), log[index][TARGET]), 0) < index] or lost[:1]
    changes = _varied(log, [index for index in handled if not log.is_idle(index)], MAX_ALIKE)
    return in_turn(lost, changes[0::2], _varied(log, ignored, 1), changes[1::2])


def in_turn(*lists: Sequence[int]) -> Iterable[int]:
    return filter(None, chain.from_iterable(zip_longest(*lists)))


def _varied(log: RunLog, events: Sequence[int], limit: int) -> list[int]:
    """Return the last `limit` of `events` of each type, newest first, but the last of each type before the others."""
    counts: Counter[Hashable] = Counter()
    ranks = {}
    for index in reversed(events):
        kind = type_of_event(log, index)
        ranks[index] = counts[kind]
        counts[kind] += 1
    return sorted([index for index, rank in ranks.items() if rank < limit], key=ranks.__getitem__)


def type_of_event(log: RunLog, index: int) -> Hashable:
    """Return what events have in common that do the same thing, whichever agents of a role take part."""
    event = log[index]
    label = log.label_of(index) if log.is_message(index) else split_timer_name(event[MESSAGE])[0]
    changed = frozenset(log.states.changed_attributes(event[TARGET], index))
    return label, log.sim.lifecycle.roles[event[TARGET]] if event[TARGET] < len(log.sim.agents) else "", changed


def repetitions_up_to(log: RunLog, index: int) -> list[int]:
    """Return the unbroken series of equal messages or timers without effect that ends with `index`, oldest first.

    If that is a dropped message, so are all of them. Otherwise, each was handled and left its agent unchanged.
    """
    last = log[index]
    is_dropped = log.is_message(index) and not log.is_delivered(index)
    if log.is_message(index):
        messages = log.links[last[SOURCE], last[TARGET]][::-1]
        others = (one for one in messages if log.is_delivered(one) or (is_dropped and log[one][KIND] != Kind.HELD))
    else:
        events = range(index, log.skipped, -1)
        others = (one for one in events if log[one][KIND] == Kind.TIMER and log[one][TARGET] == last[TARGET])
    equal = (one for one in others if one <= index and _is_same(last[MESSAGE], log[one][MESSAGE]))
    return list(takewhile(lambda one: not log.is_delivered(one) if is_dropped else log.is_idle(one), equal))[::-1]


def _is_same(first: object, second: object) -> bool:
    return type(first) is type(second) and is_equal(first, second)
