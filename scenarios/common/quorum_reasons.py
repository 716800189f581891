"""The parts that the reasons of quorum protocols share: faults of voters, lost quorums and slow requests."""

from collections.abc import Callable, Collection, Sequence
from itertools import pairwise
from typing import Any, NamedTuple

from engine.base.duration import format_moment
from engine.base.plural import join_with_and
from engine.base.viewdata.countdown_text import format_remaining
from engine.base.viewdata.main_view import Countdown
from engine.declarations.agent import Agent
from engine.declarations.message_words import words_of
from engine.judge.harms import HarmPeriod, Measure
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.evidence import Kinds, RunEvidence
from engine.tools.explanation.reasons.fates import DELIVERED, MISSED, Fates, MessageFate, MessageOutcome
from engine.tools.explanation.reasons.statements import Statement, by_rule
from engine.views.parts.countdowns import timer_countdown
from engine.views.stopped import STOP_KINDS
from scenarios.common.reason_facts import arrival, describe_spans, faults_of

ABSENT_KINDS = (*STOP_KINDS, FaultKind.DEPARTURE)
TIMER_KINDS = (FaultKind.FREEZE, FaultKind.SLOWDOWN, FaultKind.SPEEDUP, FaultKind.DRIFT)
"""The faults that change how long a timer takes."""
MIN_SHARE_OF_WAIT = 0.25  # a shorter step does not explain the wait for a request


class SlowRequest(NamedTuple):
    """The note of a request's `answer`, and the time (µs) at which its client first `sent` it."""

    answer: Noted[Any]
    sent: int


# Words


def has(evidence: RunEvidence, count: int = 1) -> str:
    """Return the form of "to have" for `count` subjects at the time of `evidence`."""
    return "had" if evidence.is_past else "has" if count == 1 else "have"


def be(evidence: RunEvidence, count: int = 1) -> str:
    """Return the form of "to be" for `count` subjects at the time of `evidence`."""
    if evidence.is_past:
        return "was" if count == 1 else "were"
    return "is" if count == 1 else "are"


def describe_period(start: int, end: int) -> str:
    """Return a phrase such as `between t=2s and t=3s`."""
    first, last = format_moment(start), format_moment(end)
    return f"at {first}" if first == last else f"between {first} and {last}"


def describe_timer(timer: Countdown) -> str:
    """Return a clause with the time that `timer` has left, rounded as the countdowns on the screen are."""
    return f"its timer has {format_remaining(timer.remaining)} left" if timer.remaining else "its timer has expired"


def idle_client(client: Agent, timer_name: str, commands: str) -> Statement:
    """Say what a `client` without a request waits for: its timer `timer_name`, or one of the `commands`."""
    if timer := timer_countdown(client, timer_name):
        facts = f"{client.name} has none pending, and {describe_timer(timer)}."
        return by_rule("A client makes its next request after a random time.", facts)
    return Statement(f"{client.name} has no more requests to make. It sends one on the command {commands}.")


# Faults


def describe_absence(evidence: RunEvidence, agents: Collection[int]) -> str:
    """Say since when those of `agents` that are not running have been down, frozen or gone."""
    sim = evidence.sim
    spans = [span for span in sim.fault_log.spans.between(0, sim.now, *ABSENT_KINDS) if span.agent in agents]
    return describe_spans(evidence, [span for span in spans if span.end is None or span.kind is FaultKind.DEPARTURE])


def hindered_clients(evidence: RunEvidence, period: HarmPeriod) -> list[Statement]:
    """Say that clients made fewer requests during `period`, if a fault of their own explains its harm."""
    spans = [span for span in period.faults if span.kind in (*ABSENT_KINDS, FaultKind.SLOWDOWN)]
    own = [span for span in spans if evidence.sim.agents[span.target].role == "client"]
    if not own or period.harm.measure is Measure.DELAY:
        return []
    return [by_rule("A client makes requests only while it runs, and at its own pace.", describe_spans(evidence, own))]


def describe_timer_fault(evidence: RunEvidence, agent: int, since: int) -> str:
    """Name the latest fault that has changed the pace of the timers of `agent` after the time `since` (µs)."""
    return describe_spans(evidence, faults_of(evidence, agent, since + 1, *TIMER_KINDS)[-1:])


def describe_stale_timer(evidence: RunEvidence, agent: int) -> str:
    """Say that a timer of `agent` has expired during a freeze, if that freeze has ended at this very moment."""
    now = evidence.sim.now
    if any(span.end_time == now for span in faults_of(evidence, agent, now, FaultKind.FREEZE)):
        return "The timer had expired during the freeze, and fired before the messages that were queued behind it."
    return ""


def describe_lost_quorum(
    evidence: RunEvidence, members: Sequence[int], is_quorum: Callable[[list[int]], bool], start: int, end: int
) -> str:
    """Say when between `start` and `end` (µs) too few of the `members` were running and connected, if for long."""
    spans = evidence.sim.fault_log.spans.between(start, end, FaultKind.PARTITION, *STOP_KINDS)
    changes = sorted({time for span in spans for time in (span.start.time, span.end_time) if time <= end})
    periods = []
    for time, until in pairwise(changes):
        active = [span for span in spans if span.start.time <= time < span.end_time]
        group = _largest_group(members, active)
        if until - max(time, start) > MIN_SHARE_OF_WAIT * (end - start) and not is_quorum(group):
            periods.append((time, until, len(group), any(span.kind is FaultKind.PARTITION for span in active)))
    if not periods:
        return ""
    first, last, count, is_partitioned = max(periods, key=lambda period: period[1] - period[0])
    state = "could exchange messages" if is_partitioned else "was running" if count == 1 else "were running"
    return f"From {format_moment(first)} to {format_moment(last)}, {f'only {count}' if count else 'none'} {state}."


def _largest_group(members: Sequence[int], faults: Sequence[FaultSpan]) -> list[int]:
    """Return the most `members` that can exchange messages with one of them during these `faults`."""
    stopped = {span.agent for span in faults}
    cuts = [span.target for span in faults if span.kind is FaultKind.PARTITION]
    up = [member for member in members if member not in stopped]
    groups = [
        [one for one in up if not any(cut.blocks(one, hub) or cut.blocks(hub, one) for cut in cuts)] for hub in up
    ]
    return max(groups, key=len, default=[])


# Messages, notes and requests


def delivered(fates: Fates) -> list[MessageFate]:
    """Return the messages that have arrived, in the order of their arrival."""
    return sorted(fates.with_outcome(*DELIVERED), key=arrival)


def own_notes(evidence: RunEvidence, kinds: Kinds, agent: int) -> list[Noted[Any]]:
    """Return the notes of these `kinds` that `agent` has recorded, oldest first."""
    return [note for note in evidence.notes(kinds) if note.agent == agent]


def troubled(fates: Fates) -> list[MessageFate]:
    """Return the messages that a fault has lost, held or delayed."""
    return [message for message in fates.messages if message.is_disturbed]


def delayed(fates: Fates) -> list[MessageFate]:
    """Return the messages that took, or will take, longer than the parameters allow."""
    return fates.with_outcome(MessageOutcome.LATE, MessageOutcome.SLOW)


def missed(fates: Fates) -> list[MessageFate]:
    """Return the messages that will never arrive."""
    return fates.with_outcome(*MISSED)


def sent_before(fates: Fates, time: int) -> Fates:
    """Return `fates` without the messages that were sent at `time` (µs) or later."""
    return fates._replace(messages=[message for message in fates.messages if message.sent < time])


def with_exact_label(fates: Fates) -> Fates:
    """Return `fates` with the labels that its messages have in other panes. A subclass has its own label."""
    labels = sorted({words_of(message.message) for message in fates.messages})
    return fates._replace(label=join_with_and(labels)) if labels else fates


def worse_direction(fates: Fates, agent: int) -> Fates:
    """Return the messages from `agent` or those to it, whichever a fault has affected more of."""
    sent = fates._replace(messages=[message for message in fates.messages if message.sender == agent])
    received = fates._replace(messages=[message for message in fates.messages if message.receiver == agent])
    return with_exact_label(max(sent, received, key=lambda direction: len(troubled(direction))))


def slow_request(
    evidence: RunEvidence,
    answered: type,
    period: HarmPeriod,
    is_routine: Callable[[SlowRequest], bool] = lambda _: False,
) -> SlowRequest | None:
    """Return the oldest request of the longest outage of `period`, or for any other harm its slowest request.

    `answered` is the class of a client's note about a result. Its field `waited` is the request's latency.
    `is_routine` selects the requests that would be as slow without a fault, which do not count.
    """
    requests = [SlowRequest(note, note.time - note.data.waited) for note in evidence.notes(answered, period.start)]
    requests = [one for one in requests if not is_routine(one)]
    count = sum([request.answer.time <= period.end for request in requests])
    if not count:
        return None
    if period.harm.measure is not Measure.OUTAGE:
        return max(requests[:count], key=lambda request: request.answer.data.waited)
    # An outage counts from the first request that had to wait, so that an idle time is none.
    oldest, outages = requests[-1], []
    for position in reversed(range(len(requests))):
        oldest = min(oldest, requests[position], key=lambda request: request.sent)
        if position < count:
            start = max(oldest.sent, requests[position - 1].answer.time if position else 0)
            outages.append((requests[position].answer.time - start, oldest))
    return max(outages, key=lambda outage: outage[0])[1]
