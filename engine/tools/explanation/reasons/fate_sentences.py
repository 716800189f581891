"""Says what became of the messages that a rule waited for, and of each agent that sent none."""

from collections.abc import Collection, Iterator, Sequence
from itertools import chain, islice

from engine.base.commands.values import MILLION, format_percent
from engine.base.duration import brief_duration, format_moment
from engine.runtime.observers.fault_kinds import DOWN_KINDS, NORMAL_SLOWNESS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.fates import MISSED, Fates, MessageFate, MessageOutcome
from engine.views.stopped import STOP_KINDS

MAX_SENTENCES = 3
MAX_ROUTE_NAMES = 3
SENDER_FAULT_KINDS = (*STOP_KINDS, FaultKind.DEPARTURE, FaultKind.BYZANTINE, FaultKind.SLOWDOWN)
"""The faults that can keep an agent from sending, the most severe first."""
DELAYED = (MessageOutcome.LATE, MessageOutcome.SLOW)
DISTURBANCES = (MISSED, DELAYED, (MessageOutcome.INTERCEPTED,), (MessageOutcome.QUEUED,), (MessageOutcome.HELD,))
"""The outcomes that a sentence counts together."""


def describe_fates(evidence: RunEvidence, fates: Fates) -> str:
    """Return the sentences about `fates`. The text is empty if no sender has stopped and all messages came on time."""
    telling = _most_telling(evidence, fates)
    sentences = [_describe_messages(evidence, fates, telling)] if telling else []
    stopped = [sender for sender in fates.senders if not evidence.sim.is_up(sender)]
    senders = _describe_senders(evidence, fates, sorted({*stopped, *fates.silent}))
    return " ".join(islice(chain(sentences, senders), MAX_SENTENCES))


def describe_own_fault(evidence: RunEvidence, agents: Collection[int], span: FaultSpan) -> str:
    """Return a clause such as `r0 and r1 have been down since t=2s`, for `agents` that all have a fault like `span`."""
    names, start, is_plural = evidence.names(agents), format_moment(span.start.time), len(agents) > 1
    evidence.named_faults.add(span.start.event)
    if span.kind is FaultKind.DEPARTURE:
        return f"{names} left at {start}"
    state = "down" if span.kind in DOWN_KINDS else span.traits.adjective
    if span.kind is FaultKind.BYZANTINE:
        state = f"{state} ({span.value})"
    elif span.kind is FaultKind.SLOWDOWN:
        state = f"{span.value / NORMAL_SLOWNESS:g}× slower"
    if span.end is not None:
        return f"{names} {'were' if is_plural else 'was'} {state} from {start} to {format_moment(span.end.time)}"
    return f"{names} {_have(evidence, is_plural=is_plural)} been {state} since {start}"


def _have(evidence: RunEvidence, *, is_plural: bool) -> str:
    return "had" if evidence.is_past else "have" if is_plural else "has"


def _scope(fates: Fates) -> str:
    """Return a suffix that says which messages count, such as ` for seq 7` or ` since t=5s`."""
    has_time = fates.since > 0 and not (fates.about and fates.is_complete)
    return (f" {fates.about}" if fates.about else "") + (f" since {format_moment(fates.since)}" if has_time else "")


# Senders


def _describe_senders(evidence: RunEvidence, fates: Fates, senders: Sequence[int]) -> Iterator[str]:
    """Yield a sentence for each fault of the `senders`, which have stopped or are silent, and one for the others."""
    by_fault: dict[tuple[object, ...], list[FaultSpan]] = {}
    healthy = []
    for sender in senders:
        if span := _fault_of_sender(evidence, sender, fates.since):
            by_fault.setdefault((span.kind, span.value, span.start.time, span.end_time), []).append(span)
        else:
            healthy.append(sender)
    for spans in by_fault.values():
        agents = [span.target for span in spans]
        text = describe_own_fault(evidence, agents, spans[0])
        if evidence.sim.is_up(agents[0]):
            text += f", and {_sent_none(evidence, fates, agents)}"
        evidence.named_faults.update([span.start.event for span in spans])
        yield f"{text}."
    if healthy:
        yield f"{evidence.names(healthy)} {_sent_none(evidence, fates, healthy)}."


def _fault_of_sender(evidence: RunEvidence, sender: int, since: int) -> FaultSpan | None:
    """Return the most severe active fault of `sender`, or else its latest one that ended after `since` (µs)."""
    spans = evidence.sim.fault_log.spans
    own = [span for span in spans.between(0, evidence.sim.now, *SENDER_FAULT_KINDS) if span.agent == sender]
    active = [span for span in own if span.end is None or span.kind is FaultKind.DEPARTURE]
    if active:
        return min(active, key=lambda span: SENDER_FAULT_KINDS.index(span.kind))
    return next((span for span in reversed(own) if span.end_time > since > 0), None)


def _sent_none(evidence: RunEvidence, fates: Fates, agents: Collection[int]) -> str:
    receivers = f" to {evidence.names(fates.receivers)}" if 0 < len(fates.receivers) <= MAX_ROUTE_NAMES else ""
    return f"{_have(evidence, is_plural=len(agents) > 1)} sent no {fates.label}{receivers}{_scope(fates)}"


# Messages


def _most_telling(evidence: RunEvidence, fates: Fates) -> list[MessageFate]:
    """Return the largest group of messages that were disturbed in the same way.

    Messages in flight with a usual delay explain a wait only if their sender has sent no other, and both agents run.
    """
    if disturbed := max([fates.with_outcome(*outcomes) for outcomes in DISTURBANCES], key=len):
        return disturbed
    heard = {message.sender for message in fates.with_outcome(MessageOutcome.ARRIVED)}
    is_up = evidence.sim.is_up
    in_flight = [one for one in fates.messages if one.sender not in heard and is_up(one.sender) and is_up(one.receiver)]
    return in_flight if fates.senders or not heard else []


def _describe_messages(evidence: RunEvidence, fates: Fates, telling: Sequence[MessageFate]) -> str:
    """Return a sentence such as `3 of 5 COMMIT messages from r1 to r2 for seq 7 were lost.`"""
    troubled = {message.sender for message in telling}
    messages = [message for message in fates.messages if message.sender in troubled or not fates.senders]
    if fates.receivers or len({message.receiver for message in messages}) <= MAX_ROUTE_NAMES:  # the route names them
        missing = {message.receiver for message in telling}
        messages = [message for message in messages if message.receiver in missing]
    if telling[0].is_disturbed:  # one that is still in flight would seem to have arrived
        messages = [message for message in messages if message.outcome is not MessageOutcome.IN_FLIGHT]
    senders, receivers = {message.sender for message in messages}, {message.receiver for message in messages}
    route = f" from {evidence.names(senders)}" if fates.senders or len(senders) <= MAX_ROUTE_NAMES else ""
    route += f" to {evidence.names(receivers)}" if fates.receivers or len(receivers) <= MAX_ROUTE_NAMES else ""
    if len(messages) == 1:
        subject = f"The {fates.label}"
    elif len(telling) == len(messages):
        subject = f"{'Both' if len(messages) == 2 else f'All {len(messages):,}'} {fates.label} messages"
    else:
        subject = f"{len(telling):,} of {len(messages):,} {fates.label} messages"
    return f"{subject}{route}{_scope(fates)} {_predicate(evidence, telling)}."


def _predicate(evidence: RunEvidence, messages: Sequence[MessageFate]) -> str:
    """Return the words for what became of `messages`, which are in flight or share one of the `DISTURBANCES`."""
    was = "was" if len(messages) == 1 else "were"
    is_still = f"{was} still" if evidence.is_past else "is still" if len(messages) == 1 else "are still"
    receivers = {message.receiver for message in messages}
    receiver = evidence.names(receivers) if len(receivers) == 1 else "the receiver"
    outcome = messages[0].outcome
    if any(message.outcome is not outcome for message in messages):
        return "were lost" if outcome in MISSED else f"had a delay of {_delay(messages)}"
    if outcome not in DELAYED and (outcome is not MessageOutcome.LOST or _loss_rate(messages)):
        evidence.named_faults.update([message.fault.start.event for message in messages if message.fault])
    match outcome:
        case MessageOutcome.LATE:
            return f"took {_delay(messages)} to arrive"
        case MessageOutcome.SLOW:
            return f"{is_still} in flight with a delay of {_delay(messages)}"
        case MessageOutcome.CUT:
            return f"{was} lost in the partition"
        case MessageOutcome.LOST:
            return f"{was} lost{_loss_rate(messages)}"
        case MessageOutcome.RECEIVER_DOWN:
            has_left = receivers <= set(evidence.sim.lifecycle.left)
            return f"{was} lost because {receiver} {'had stopped' if has_left else 'was down'}"
        case MessageOutcome.INTERCEPTED:
            return f"{was} intercepted by the Byzantine mode of {receiver}"
        case MessageOutcome.DROPPED:
            return f"{was} dropped at {receiver}"
        case MessageOutcome.QUEUED if any(map(evidence.sim.lifecycle.is_frozen, receivers)):
            return f"{is_still} waiting for {receiver} to thaw"
        case MessageOutcome.QUEUED:
            return f"had waited at {receiver}, which was frozen{_last_freeze(evidence, receivers)}"
        case MessageOutcome.HELD:
            return f"{is_still} held"
    return f"{is_still} in flight"


def _last_freeze(evidence: RunEvidence, agents: Collection[int]) -> str:
    """Return a suffix with the period of the last freeze of `agents`, which have thawed, if they share it."""
    spans = evidence.sim.fault_log.spans.between(0, evidence.sim.now, FaultKind.FREEZE)
    latest = {span.target: (span.start.time, span.end_time) for span in spans if span.target in agents}
    periods = {f" from {format_moment(start)} to {format_moment(end)}" for start, end in latest.values()}
    return periods.pop() if len(periods) == 1 else ""


def _delay(messages: Sequence[MessageFate]) -> str:
    shortest, longest = (brief_duration(pick([message.delay for message in messages])) for pick in (min, max))
    return longest if shortest == longest else f"up to {longest}"


def _loss_rate(messages: Sequence[MessageFate]) -> str:
    """Return a suffix with the injected loss, if the same share has lost all `messages`."""
    rates = {one.fault.value if one.fault and one.fault.kind is FaultKind.LOSS else MILLION for one in messages}
    return f" ({format_percent(min(rates))} loss)" if len(rates) == 1 and MILLION not in rates else ""
