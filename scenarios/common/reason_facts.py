"""Looks up the times, faults and messages that the reasons of a scenario quote."""

from collections.abc import Callable, Iterable
from typing import Any

from engine.base.duration import format_moment
from engine.declarations.agent import Agent
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.evidence import Kinds, RunEvidence
from engine.tools.explanation.reasons.fate_sentences import describe_own_fault
from engine.tools.explanation.reasons.fates import DELIVERED, Fates, MessageFate
from engine.views.parts.countdowns import deadline_countdown

MAX_FAULT_SENTENCES = 2


def true_time(evidence: RunEvidence, agent: Agent, reading: int) -> int:
    """Return the time (µs) at which the monotonic clock of `agent` showed `reading`, or will show it."""
    time = evidence.sim.now - deadline_countdown(agent, reading, agent.ctx.steady).duration
    drifts = faults_of(evidence, agent.id, time, FaultKind.DRIFT)
    return max(0, reading if drifts and reading < drifts[0].start.time else time)


def clock_moment(evidence: RunEvidence, agent: Agent, reading: int) -> str:
    """Format a `reading` of the monotonic clock of `agent` as a time of the run."""
    return format_moment(true_time(evidence, agent, reading))


def faults_of(evidence: RunEvidence, agent: int, since: int, *kinds: FaultKind) -> list[FaultSpan]:
    """Return the faults of these `kinds` that `agent` has had from the time `since` (µs) on, oldest first."""
    spans = evidence.sim.fault_log.spans.between(since, evidence.sim.now, *kinds)
    return [span for span in spans if span.target == agent]


def is_over(evidence: RunEvidence, span: FaultSpan) -> bool:
    """Return whether a sentence about the fault `span` needs the past tense."""
    return evidence.is_past or span.end is not None


def own_fault(evidence: RunEvidence, agent: int, since: int, *kinds: FaultKind) -> str:
    """Return a clause about the latest of the `faults_of` the `agent`, or "" if it has had none."""
    spans = faults_of(evidence, agent, since, *kinds)
    return describe_own_fault(evidence, [agent], spans[-1]) if spans else ""


def describe_spans(evidence: RunEvidence, spans: Iterable[FaultSpan]) -> str:
    """Return sentences such as `r0 and r1 have been down since t=2s.` for the largest groups of these faults."""
    groups: dict[tuple[object, ...], list[FaultSpan]] = {}
    for span in spans:
        groups.setdefault((span.kind, span.value, span.start.time, span.end_time), []).append(span)
    shown = sorted(groups.values(), key=len, reverse=True)[:MAX_FAULT_SENTENCES]
    return " ".join([f"{describe_own_fault(evidence, [one.target for one in own], own[0])}." for own in shown])


def latest_note(evidence: RunEvidence, kinds: Kinds, where: Callable[[Noted[Any]], object]) -> Noted[Any] | None:
    """Return the latest note of these `kinds` for which `where` is true, or None if the trace has none."""
    return next(filter(where, reversed(evidence.notes(kinds))), None)


def last_delivered(fates: Fates) -> MessageFate | None:
    """Return the message that arrived last, or None."""
    return max(fates.with_outcome(*DELIVERED), key=arrival, default=None)


def arrival(message: MessageFate) -> int:
    """Return the time (µs) at which a delivered `message` arrived."""
    return message.sent + message.delay


def is_disturbed(fates: Fates) -> bool:
    """Return whether a fault has lost, held or delayed any of the messages."""
    return any(message.is_disturbed for message in fates.messages)


def sent_from(fates: Fates, time: int) -> Fates:
    """Return the part of `fates` that was sent at `time` (µs) or later. Its sentence names that time."""
    messages = [message for message in fates.messages if message.sent >= time]
    return fates._replace(messages=messages, since=max(time, fates.since), is_complete=False)


def to_disturbed_receivers(fates: Fates) -> Fates:
    """Return the part of `fates` for those receivers whose messages a fault has affected."""
    receivers = {one.receiver for one in fates.messages if one.is_disturbed}
    messages = [message for message in fates.messages if message.receiver in receivers]
    return fates._replace(messages=messages, senders=(), receivers=sorted(receivers))


def from_disturbed_senders(fates: Fates) -> Fates:
    """Return the part of `fates` from those senders whose messages a fault has affected."""
    senders = {one.sender for one in fates.messages if one.is_disturbed}
    return fates._replace(messages=[one for one in fates.messages if one.sender in senders], senders=sorted(senders))
