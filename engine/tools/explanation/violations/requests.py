"""The client requests in the evidence of a violation, and the messages that belong to them."""

from collections.abc import Callable, Iterator, Sequence
from itertools import takewhile
from typing import ClassVar, NamedTuple

from engine.base.duration import NEVER
from engine.runtime.events import CAUSE, KIND, MESSAGE, SENT, Event, Kind
from engine.tools.explanation.violations.run_log import MAX_SEARCHED_MESSAGES, RunLog
from engine.views.summaries import Summary


class EvidenceRequest(NamedTuple):
    """A request that `client` sent during the event `start`. It ended during the event `end`, which is 0 if it is open.

    `is_in` tells whether a message contains the request's data. It finds the messages that a timer sent. If
    other requests may have the same data, it applies only to messages that were sent by the time `until` (µs).

    A request that is only a likely part of the evidence has a `suspect`: the index of the message that makes it likely.
    If the evidence identifies no update, `context` has recent updates and messages, as event indices and sentences.
    `shown` are messages that the summary always has. An empty `start_text` leaves out the start.
    """

    client: int
    start: int
    end: int
    start_text: str
    end_text: str
    is_in: Callable[[Event], bool] | None = None
    until: int = NEVER
    suspect: int = 0
    context: tuple[tuple[int, str], ...] = ()
    shown: tuple[int, ...] = ()

    def is_identified_in(self, event: Event) -> bool:
        """Return whether the message `event` contains data that only this request has."""
        return self.until == NEVER and self.is_in is not None and self.is_in(event)


class RequestEvidence:
    """A mixin for a scenario that checks its clients' requests with its own checkers."""

    request_note_kinds: ClassVar[frozenset[str]] = frozenset()
    """The kinds of the notes that `evidence_requests` reads."""

    def evidence_requests(self, log: RunLog, invariant: str) -> Sequence[EvidenceRequest]:
        """Return the requests that prove the violation of `invariant`, if they started within `log`."""
        raise NotImplementedError


def messages_of(log: RunLog, request: EvidenceRequest) -> list[int]:
    """Return the messages that `request` caused, and the first message with its data on each other link."""
    messages = log.caused_messages(request.start, request.client, request.end)
    if request.is_in is None:
        return messages
    covered = set(map(log.link_of, messages))
    for link in log.links.keys() - covered:
        later = log.later_messages(link, request.start, MAX_SEARCHED_MESSAGES // len(log.links) + 1)
        later = takewhile(lambda one: log[one][SENT] <= request.until, later)
        if first := next((one for one in later if log[one][CAUSE] > request.start and request.is_in(log[one])), 0):
            messages += [first, *log.caused_messages(first, request.client, request.end)]
    return sorted(set(messages))


def repeats_of(log: RunLog, index: int, request: EvidenceRequest | None = None) -> Iterator[int]:
    """Yield the later messages on the link of the message `index` that have its content, or the data of `request`."""
    link = log.link_of(index)
    summary = Summary.of(log.sim, log[index][MESSAGE], link[1])
    is_in = request.is_in if request and request.is_identified_in(log[index]) else None
    for later in log.later_messages(link, index):
        event = log[later]
        if event[CAUSE] <= log[index][CAUSE] or event[KIND] == Kind.HELD:
            continue
        if is_in(event) if is_in else _has_same_content(summary, Summary(event[MESSAGE], summary.formatter)):
            yield later


def _has_same_content(first: Summary, second: Summary) -> bool:
    """Compare two messages. A summary omits the ids that differ in a retry, but an abbreviated one proves nothing."""
    if first.label != second.label:
        return False
    return first.message == second.message or (
        bool(first.fields) and first.text == second.text and "…" not in first.text
    )
