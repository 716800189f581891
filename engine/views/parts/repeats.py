"""Finds the exchanges of messages that only repeat earlier ones, such as polls, so that a diagram can fold them.

An exchange starts with what one agent sends in one event. It includes the messages and the work that this causes at
other agents, up to the reply. What the first agent does next starts another exchange.
"""

from bisect import bisect_left
from collections.abc import Hashable, Iterable, Iterator, Sequence
from operator import itemgetter
from typing import Any

from engine.base.viewdata.main_view import Fold
from engine.declarations.envelope import Envelope
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.runtime.events import CAUSE, KIND, MESSAGE, NUMBER, SENT, SOURCE, TARGET, Event, Kind
from engine.runtime.trace.trace import Trace

MIN_REPEATS = 3  # of one exchange; folding fewer saves no space

Action = tuple[int, Event]
"""A message, or the timer of some work, with the index of the event that ended it; 0 if it is in progress."""
Exchange = list[Action]
_INDEX = itemgetter(0)


def fold_repeats(trace: Trace, actions: Sequence[Action], breaks: Iterable[int]) -> tuple[list[Action], list[Fold]]:
    """Return the messages among `actions` that remain after folding, in the order of their causes, and the folds.

    An exchange is a repeat if it has the same agents, contents and outcomes as the previous one of its series. A fold
    keeps the last repeat of each series. It never spans an exchange that differs, or an event whose index is in
    `breaks`.
    """
    classifier = _Classifier(trace)
    for exchange in _exchanges(actions):
        classifier.add(exchange)
    boundaries = sorted({*breaks, *classifier.changes})
    periods: dict[int, dict[int, list[Exchange]]] = {}
    for series, exchange in classifier.repeats:
        period = bisect_left(boundaries, exchange[0][1][CAUSE] + 1)
        periods.setdefault(period, {}).setdefault(series, []).append(exchange)
    kept, folds = classifier.others, []
    for by_series in periods.values():
        groups = [group for group in by_series.values() if _messages(group[0])]
        if any(len(group) >= MIN_REPEATS for group in groups):
            folds.append(_fold(groups))
            kept += [group[-1] for group in groups]
        else:
            kept += [exchange for group in groups for exchange in group]
    return sorted([action for exchange in kept for action in _messages(exchange)], key=_causal_order), folds


def _causal_order(action: Action) -> tuple[int, int]:
    return action[1][CAUSE], action[1][NUMBER]


def _messages(exchange: Exchange) -> list[Action]:
    return [action for action in exchange if action[1][KIND] != Kind.TIMER]


def _exchanges(actions: Sequence[Action]) -> Iterable[Exchange]:
    """Group `actions` into exchanges, oldest first."""
    exchanges: dict[tuple[int, int], Exchange] = {}  # by the event that started it, and the agent
    reached: dict[int, Exchange] = {}  # by the index of each event that ended one of its actions
    for action in sorted(actions, key=_causal_order):
        index, event = action
        exchange = reached.get(event[CAUSE])
        if exchange is None or exchange[0][1][SOURCE] == event[SOURCE]:
            exchange = exchanges.setdefault((event[CAUSE], event[SOURCE]), [])
        exchange.append(action)
        if index:
            reached[index] = exchange
    return exchanges.values()


def _fold(groups: Sequence[Sequence[Exchange]]) -> Fold:
    """Return the fold of `groups`, each of which has the repeats of one series."""
    last = [(event, len(group)) for group in groups for _, event in _messages(group[-1])]
    return Fold(
        start=min([group[0][0][1][SENT] for group in groups]),
        end=max([event[SENT] for event, _ in last]),
        counts=tuple({event[NUMBER]: count for event, count in last}.items()),
    )


class _Classifier:
    """Sorts exchanges, oldest first, into repeats and others."""

    def __init__(self, trace: Trace) -> None:
        self._trace = trace
        self._latest: dict[Hashable, tuple[int, list[Any]]] = {}  # the number and the contents of each current series
        self.repeats: list[tuple[int, Exchange]] = []  # each with the number of its series
        self.others: list[Exchange] = []
        self.changes: list[int] = []
        """The indexes of the events in which the exchanges that differ sent something."""

    def add(self, exchange: Exchange) -> None:
        """Compare `exchange` with the previous one that had the same first kind of message, or the same timer."""
        contents = [(event[SOURCE], event[TARGET], event[KIND], _content(event[MESSAGE])) for _, event in exchange]
        is_complete = all(map(_INDEX, exchange))
        keys = []
        for key in self._series_keys(exchange[0][1]):
            series, previous = self._latest.get(key, (0, None))
            if previous is not None and _is_repeat(contents, previous, is_complete):
                break
            keys.append(key)
        else:
            series, previous = len(self.others), None
            self.changes += [event[CAUSE] for _, event in exchange]
        if previous is not None and is_complete:
            self.repeats.append((series, exchange))
        else:
            self.others.append(exchange)
        for key in keys if is_complete else ():
            self._latest[key] = series, contents

    def _series_keys(self, first: Event) -> Iterator[tuple[object, ...]]:
        message = first[MESSAGE]
        yield first[SOURCE], first[TARGET], type(message.body if type(message) is Envelope else message)
        cause = self._trace.raw_event(first[CAUSE])
        if cause is not None and cause[KIND] == Kind.TIMER:
            yield first[SOURCE], cause[MESSAGE]


def _is_repeat(contents: list[Any], previous: list[Any], is_complete: bool) -> bool:
    """Return whether an exchange repeats the `previous` one. One that is in progress only has to start like it."""
    try:
        return bool(contents == previous if is_complete else contents[0][-1] == previous[0][-1])
    except SCENARIO_ERRORS:  # a message may define its own comparison
        return False


def _content(message: Any) -> tuple[Any, ...]:
    """Return what makes two messages the same. The ids and the expiry time that the engine adds do not count."""
    if type(message) is Envelope:
        return message.purpose, message.topic, message.origin, type(message.body), message.body
    return type(message), message
