"""Counts the requests that an agent has received since it last finished a task.

Not every message that can start work does so. A result may make a lead issue an order, an order may be empty, and a
request may be sent again. Such messages are not counted.
"""

from collections import Counter, defaultdict, deque
from collections.abc import Collection, Iterator
from functools import partial
from typing import Any, NamedTuple

from msgspec import Struct

from engine.analysis.window import LOST, TIMER, TracePoint, Window, timer_kind
from engine.analysis.work import Activity
from engine.base.portable_math import power
from engine.declarations.describe import kind_of
from engine.runtime.events import CAUSE, KIND, MESSAGE, TARGET, TIME, Event

MAX_UNFINISHED_CHANCE = 0.003  # that a peer finishes none of as many requests
MIN_FINISHED_SHARE = 0.7  # of the requests that the peers get
MIN_STARTING_SHARE = 0.7  # of the messages of one form that reach an idle agent, for the form to ask for work
MAX_TASKS_PER_REQUEST = 1.1  # above this, a message is a batch, which may also be empty
MIN_REQUESTS_IF_DEGRADED = 4  # a degraded network makes requests outdated, often several in a row
MIN_PEER_RESULTS = 4  # while the second half of those requests arrive
COMPARED_REQUESTS = 16  # the latest of an agent, to recognize a repeat
MAX_UNANSWERED = 1_000  # requests of one agent


class _Form(NamedTuple):
    """The `role` of a message's receiver, its `kind`, and the names of its fields that hold an empty collection."""

    role: str
    kind: str
    empty_fields: tuple[str, ...]


class _Request(NamedTuple):
    arrival: TracePoint
    form: _Form
    message: Any

    def __deepcopy__(self, memo: dict[int, object]) -> _Request:
        return self  # it is immutable, and a copy of the analyzer holds many


class Backlog(NamedTuple):
    """The number of `requests` for an `activity` that `agent` has received `since` its last result."""

    agent: int
    activity: Activity
    since: TracePoint
    requests: int


class UnfinishedRequests:
    """Learns which messages ask for work, and follows those that have had no result."""

    def __init__(self) -> None:
        self._activity_of: dict[_Form, Activity] = {}
        self._started: Counter[_Form] = Counter()  # messages that made an idle agent start a task that it finished
        self._passed_over: Counter[_Form] = Counter()  # messages that did not
        self._settled: Counter[_Form] = Counter()  # messages that a result of their receiver has followed
        self._finished: Counter[Activity] = Counter()
        self._result_times: dict[Activity, deque[int]] = defaultdict(partial(deque, maxlen=MIN_PEER_RESULTS))
        self._unanswered: dict[int, list[_Request]] = defaultdict(list)
        self._has_degraded = False

    def read(self, window: Window) -> None:
        """Add the requests and the results of `window`."""
        if window.is_network_degraded and not self._has_degraded:
            # More requests now come to nothing, so the share that the peers finish has to be measured again.
            self._has_degraded = True
            self._settled.clear()
            self._finished.clear()
        self._learn_forms(window)
        roles = {form.role for form in self._activity_of}
        kinds = {form.kind for form in self._activity_of}
        workers = {agent for agent, role in enumerate(window.roles) if role in roles}
        for index, event in window.numbered() if workers else ():
            if (agent := event[TARGET]) not in workers:
                continue
            if event[KIND] < LOST and kind_of(event[MESSAGE]) in kinds:
                self._add_message(window, TracePoint(index, event[TIME]), event)
            elif (
                event[KIND] == TIMER and (work := (window.roles[agent], timer_kind(event[MESSAGE]))) in window.occupying
            ):
                self._add_result(event, work)

    def keep_only(self, agents: Collection[int]) -> None:
        """Forget the unanswered requests of all but `agents`."""
        for agent in [agent for agent in self._unanswered if agent not in agents]:
            del self._unanswered[agent]

    @property
    def agents(self) -> Collection[int]:
        """The agents that have unanswered requests."""
        return self._unanswered.keys()

    def unlikely_backlogs(self) -> Iterator[Backlog]:
        """Yield the backlogs of which a healthy agent would almost certainly have finished a part."""
        asking = {form: activity for form, activity in self._activity_of.items() if self._asks_for_work(form)}
        for activity in dict.fromkeys(asking.values()):
            backlogs = [
                Backlog(agent, activity, requests[0].arrival, len(requests))
                for agent, unanswered in self._unanswered.items()
                if (requests := [request for request in unanswered if asking.get(request.form) == activity])
            ]
            finished = self._finished[activity]
            asked = sum([self._settled[form] for form in asking if asking[form] == activity])
            share = (min(finished, asked) + 1) / (asked + 2)
            if finished > MAX_TASKS_PER_REQUEST * asked or share < MIN_FINISHED_SHARE:
                continue
            unlikely = [one for one in backlogs if power(1 - share, one.requests) <= MAX_UNFINISHED_CHANCE]
            yield from filter(self._is_not_due_to_network, unlikely)

    def _is_not_due_to_network(self, backlog: Backlog) -> bool:
        """Return whether the network is sound, or the peers have kept finishing tasks while `backlog` grew."""
        if not self._has_degraded:
            return True
        second_half = self._unanswered[backlog.agent][-max(1, backlog.requests // 2)].arrival.time
        peer_results = sum([time > second_half for time in self._result_times[backlog.activity]])
        return backlog.requests >= MIN_REQUESTS_IF_DEGRADED and peer_results >= MIN_PEER_RESULTS

    def _asks_for_work(self, form: _Form) -> bool:
        return self._started[form] >= MIN_STARTING_SHARE * (self._started[form] + self._passed_over[form])

    def _learn_forms(self, window: Window) -> None:
        for timer, activity in zip(window.timers, window.timer_kinds, strict=True):
            cause = window.event(timer[CAUSE]) if activity in window.occupying else None
            if cause is not None and cause[KIND] < LOST:
                self._activity_of[_form_of(window, cause)] = activity

    def _add_message(self, window: Window, arrival: TracePoint, event: Event) -> None:
        agent, message, form = event[TARGET], event[MESSAGE], _form_of(window, event)
        if form not in self._activity_of or len(unanswered := self._unanswered[agent]) >= MAX_UNANSWERED:
            return
        # Requests without fields are all equal, so a repeat cannot be told from a new one.
        if not _field_names(message) or all(message != one.message for one in unanswered[-COMPARED_REQUESTS:]):
            unanswered.append(_Request(arrival, form, message))

    def _add_result(self, timer: Event, activity: Activity) -> None:
        self._finished[activity] += 1
        self._result_times[activity].append(timer[TIME])
        for arrival, form, _ in self._unanswered.pop(timer[TARGET], ()):
            self._settled[form] += 1
            self._started[form] += arrival.event == timer[CAUSE]
            self._passed_over[form] += arrival.event < timer[CAUSE]


def _form_of(window: Window, delivery: Event) -> _Form:
    message = delivery[MESSAGE]
    empty_fields = tuple([name for name in _field_names(message) if getattr(message, name) in ((), [], {})])
    return _Form(window.roles[delivery[TARGET]], kind_of(message), empty_fields)


def _field_names(message: Any) -> tuple[str, ...]:
    return message.__struct_fields__ if isinstance(message, Struct) else ()
