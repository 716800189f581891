"""Matches finished work with the message that requested it.

Work that starts on the arrival of a message has that message as its cause. Work that had to wait is caused by the end
of the previous task, and the trace does not say which of the waiting requests it serves.
"""

from collections import defaultdict, deque
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import Any, NamedTuple

from msgspec import Struct

from engine.analysis.window import LOST, TIMER, TracePoint, Window, origin_of, timer_kind
from engine.analysis.work import Activity
from engine.runtime.events import CAUSE, KIND, MESSAGE, SENT, TARGET, TIME, Event

MAX_WAITING = 32  # requests of one agent; the tasks of a longer queue are not matched
LATEST_REQUESTS = 6  # of one agent, which include those of its latest tasks
MIN_SIZE, MAX_SIZE = 1e-9, 1e18  # other numbers, such as hashes, are not sizes


class RequestedTask(NamedTuple):
    """Finished work, with its `duration` in µs and the positive numeric fields of its request.

    Unless it `is_exact`, each of the `numbers` is the highest among the requests that it may have served.
    """

    agent: int
    activity: Activity
    start: TracePoint
    duration: int
    numbers: Mapping[str, float]
    is_exact: bool

    def __deepcopy__(self, memo: dict[int, object]) -> RequestedTask:
        return self  # it is immutable, and a copy of the analyzer holds many


class _Request(NamedTuple):
    event: int  # the index of its delivery
    numbers: Mapping[str, float]
    is_exact: bool = True

    def __deepcopy__(self, memo: dict[int, object]) -> _Request:
        return self  # it is immutable, and a copy of the analyzer holds many


class RequestMatcher:
    """Follows the requests that wait at each agent, from one window to the next."""

    def __init__(self) -> None:
        self._activity_of: dict[tuple[str, type], Activity] = {}  # by role and the type of message that starts it
        self._waiting: dict[tuple[int, Activity], list[_Request]] = defaultdict(list)
        self._complete_from = 0  # the index of the event from which all requests have been recorded
        # The event that started the latest task, for each agent whose waiting requests are all known.
        self._last_start: dict[tuple[int, Activity], int] = {}
        self._latest: dict[tuple[int, Activity], deque[_Request]] = defaultdict(partial(deque, maxlen=LATEST_REQUESTS))

    def largest_requests(self, activity: Activity, size: str) -> Iterator[tuple[int, float]]:
        """Yield each agent with the highest value of the field `size` in its latest requests for `activity`."""
        for (agent, requested), requests in self._latest.items():
            if requested == activity:
                yield agent, max([request.numbers.get(size, 0) for request in requests])

    def finished_tasks(self, window: Window) -> Iterator[RequestedTask]:
        """Yield the tasks that finished in `window` and whose requests are known."""
        if self._learn_requests(window) or window.follows_gap:
            self._complete_from = window.start.event
            self._waiting.clear()
            self._last_start.clear()
        roles = {role for role, _ in self._activity_of}
        workers = {agent for agent, role in enumerate(window.roles) if role in roles}
        for index, event in window.numbered() if workers else ():
            if (agent := event[TARGET]) not in workers:
                continue
            role = window.roles[agent]
            if event[KIND] < LOST and (activity := self._activity_of.get((role, type(event[MESSAGE])))):
                self._add_request(agent, activity, _Request(index, _positive_fields(event[MESSAGE])))
            elif event[KIND] == TIMER and (work := (role, timer_kind(event[MESSAGE]))) in window.occupying:
                yield from self._match(window, event, work)

    def _learn_requests(self, window: Window) -> bool:
        """Record the types of message that start work, and return whether one is new."""
        known = len(self._activity_of)
        for timer, activity in zip(window.timers, window.timer_kinds, strict=True) if window.occupying else ():
            cause = window.event(timer[CAUSE]) if activity in window.occupying else None
            if cause is not None and cause[KIND] < LOST and _positive_fields(cause[MESSAGE]):
                self._activity_of[activity[0], type(cause[MESSAGE])] = activity
        return len(self._activity_of) > known

    def _add_request(self, agent: int, activity: Activity, request: _Request) -> None:
        waiting = self._waiting[agent, activity]
        if len(waiting) >= MAX_WAITING:
            waiting.clear()
            self._last_start.pop((agent, activity), None)
        waiting.append(request)
        self._latest[agent, activity].append(request)

    def _match(self, window: Window, timer: Event, activity: Activity) -> Iterator[RequestedTask]:
        """Yield the task of the work `timer` if its request is known, and remove one request from those waiting."""
        key, started_by = (timer[TARGET], activity), timer[CAUSE]
        cause, waiting = window.event(started_by), self._waiting[key]
        previous_start = self._last_start.pop(key, None)
        if cause is not None and cause[KIND] < LOST and (activity[0], type(cause[MESSAGE])) in self._activity_of:
            numbers, is_exact = _positive_fields(cause[MESSAGE]), True
            # The agent was idle, so it has dropped any request that was waiting when its previous task started.
            waiting[:] = [one for one in waiting if (previous_start or 0) < one.event != started_by]
        elif previous_start is not None and (candidates := [one for one in waiting if one.event < started_by]):
            numbers, is_exact = _highest_fields(candidates), len(candidates) == 1 and candidates[0].is_exact
            waiting[: len(candidates)] = [_Request(started_by, numbers, is_exact=False)] * (len(candidates) - 1)
        else:
            return
        if started_by >= self._complete_from:
            self._last_start[key] = started_by
        if numbers and timer[TIME] > timer[SENT]:
            yield RequestedTask(timer[TARGET], activity, origin_of(timer), timer[TIME] - timer[SENT], numbers, is_exact)


def _positive_fields(message: Any) -> dict[str, float]:
    names = message.__struct_fields__ if isinstance(message, Struct) else ()
    values = {name: getattr(message, name) for name in names}
    return {
        name: value for name, value in values.items() if type(value) in (int, float) and MIN_SIZE < value < MAX_SIZE
    }


def _highest_fields(requests: Sequence[_Request]) -> dict[str, float]:
    """Return the highest value of each field that all `requests` have."""
    shared = [name for name in requests[0].numbers if all(name in one.numbers for one in requests)]
    return {name: max([one.numbers[name] for one in requests]) for name in shared}
