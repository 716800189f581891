"""Builds one row of the "Message delivery" view: a message's attempts and acks, and its outcome in words."""

from itertools import starmap

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.tone import Tone
from engine.base.viewdata.main_view import Journey, Stay
from engine.base.viewdata.passages import DROPPED, Passage
from engine.declarations.decorators import one_of
from engine.runtime.events import MESSAGE
from engine.views.messages.drops import mark_past_drops
from engine.views.stopped import running_until, stopped_label
from scenarios.messaging.protocol import messages, notes
from scenarios.messaging.protocol.delivery import MessagingAgent
from scenarios.messaging.queries.run import MessagingRun
from scenarios.messaging.queries.traffic import Hop, Traffic, to_passage

ONGOING = -1  # the end of a period that has not ended

Outcome = tuple[str, str, Tone]
"""A label of two or three words, a short reason, and their tone."""


def hop_row(sim: MessagingRun, hop: Hop, traffic: Traffic) -> Journey:
    """Return the row for one hop."""
    source, target, id = hop
    message = traffic.messages[hop]
    passages = mark_past_drops(sim, starmap(to_passage, traffic.hops[hop]))
    task_passages = [to_passage(*transmission) for transmission in traffic.tasks.get(id, ())]
    stays = _task_periods(sim, hop, message, passages, task_passages)
    outcome, why, tone = _task_outcome(sim, message, stays) if stays else _hop_outcome(sim, hop, passages, traffic)
    if hop in traffic.truncated and hop not in traffic.abandoned and not stays:
        why = "earlier tries not shown"
    return Journey(
        hop_key(sim, hop),
        source,
        sim.names[source],
        sim.names[target],
        passages[0].sent,
        tuple(passages),
        outcome,
        why,
        tone,
        _unacked_period(sim, hop, passages, traffic),
        tuple([_until_stop(sim, stay, stay.agent) if stay.agent >= 0 else stay for stay in stays]),
        _contents(sim, hop, traffic),
    )


def _until_stop(sim: MessagingRun, stay: Stay, agent: int) -> Stay:
    """Return `stay`. If `agent` has stopped, the period ends no later than that."""
    if sim.is_up(agent):
        return stay
    stop = max(stay.start, running_until(sim, agent))
    return replace(stay, end=stop if stay.end == ONGOING else min(stop, stay.end))


def _contents(sim: MessagingRun, hop: Hop, traffic: Traffic) -> tuple[str, str]:
    """Return what matters about a hop's message and its response in this run, such as the correlation id or topic."""
    message = traffic.messages[hop]
    payloads = [event[MESSAGE] for _, event in traffic.hops[hop]]
    if isinstance(message, messages.Question):
        id = f"{sim.names[message.id[0]]}#{message.id[1]}"
        has_response = any(isinstance(payload, messages.Answer) for payload in payloads)
        return f"request  {id}", f"response {id}" if has_response else ""
    if message.topic:
        return message.topic, ""
    if sim.params.steps:
        return f"“{message.text}”", ""
    if sim.params.batch > 1:
        size = len(payloads[0].letters) if isinstance(payloads[0], messages.Bundle) else 1
        return f"in a batch of {size}" if size > 1 else "sent alone", ""
    return "", ""


def hop_key(sim: MessagingRun, hop: Hop) -> str:
    """Return the name by which a row is selected, such as "a-01's message 3, a-01 to b-1"."""
    source, target, (origin, number, part) = hop
    part_label = f", part {part}" if part else ""
    return f"{sim.names[origin]}'s message {number}{part_label}, {sim.names[source]} to {sim.names[target]}"


def _unacked_period(sim: MessagingRun, hop: Hop, passages: list[Passage], traffic: Traffic) -> Stay | None:
    """Return the period in which the sender stored the message for retries, or None if delivery is at most once."""
    if sim.params.delivery == "at-most-once":
        return None
    source, target, id = hop
    sender = one_of(MessagingAgent, sim, source)
    start = passages[0].sent
    if (target, id) in sender.unacked:
        return _until_stop(sim, Stay(start, ONGOING, tone="warn"), source)
    if hop in traffic.abandoned:
        return Stay(start, traffic.abandoned[hop][0], tone="dim")
    acks = (passage.due for passage in passages if passage.source == target and passage.fate == "arrived")
    return Stay(start, next(acks, passages[-1].due), tone="dim")


# Messages for a specific receiver


def _hop_outcome(sim: MessagingRun, hop: Hop, passages: list[Passage], traffic: Traffic) -> Outcome:
    source, target, id = hop
    attempts = [passage for passage in passages if passage.source == source]
    acks = [passage for passage in passages if passage.source == target]
    deliveries = sum([attempt.fate == "arrived" for attempt in attempts])
    match traffic.abandoned.get(hop):
        case _, notes.GivenUp() if deliveries:
            return "delivered, no ack", f"{sim.names[source]} gave up", "warn"
        case _, notes.GivenUp(tries=number):
            return "dead letter", f"gave up after try {number}", "bad"
        case _, notes.Expired():
            return "expired", f"{sim.names[source]} stopped retrying", "bad"
    if deliveries > 1:
        return _duplicate_outcome(attempts, acks, deliveries, (target, id) in traffic.processed_again)
    if deliveries:
        return _delivered_outcome(sim, traffic.messages[hop], attempts, acks)
    last_fate = attempts[-1].fate
    if any(attempt.fate == "held" for attempt in attempts):
        stopped = stopped_label(sim, target)
        missing = "lost" if sim.params.delivery == "at-most-once" else "pending"
        label = missing if sim.lifecycle.is_down(target) else "held"
        return label, f"{sim.names[target]} is {stopped.text}" if stopped else "", "warn"
    if last_fate not in DROPPED:
        return "in flight", f"try {len(attempts)}" if len(attempts) > 1 else "", "plain"
    label = {"dropped": f"{sim.names[target]} was down", "cut": "partitioned"}.get(last_fate, "lost")
    if attempts[-1].index in traffic.unreadable:
        label = "unreadable by v1"
    if sim.params.delivery == "at-most-once":
        return label, "not retried", "bad"
    if stopped := stopped_label(sim, source):
        return "pending" if label == "lost" else label, f"{sim.names[source]} is {stopped.text}: no retry", "warn"
    if label == "lost":  # only the attempt is, since the sender still has the message
        return "pending", f"try {len(attempts)} lost", "warn"
    return label, f"no ack: try {len(attempts)}", "warn"


def _duplicate_outcome(attempts: list[Passage], acks: list[Passage], deliveries: int, processed_again: bool) -> Outcome:
    if any(ack.fate in DROPPED for ack in acks):
        cause = "ack lost"
    elif len(attempts) > 1:
        cause = "ack late" if acks else "no ack"
    else:
        cause = "duplicated"
    times = "twice" if deliveries == 2 else f"{deliveries} times"
    if processed_again:
        return f"delivered {times}", f"{cause}: handled {times}", "warn"
    return f"delivered {times}", f"{cause}: handled once", "good"


def _delivered_outcome(
    sim: MessagingRun, message: messages.AppMessage, attempts: list[Passage], acks: list[Passage]
) -> Outcome:
    if any(ack.fate == "arrived" for ack in acks):
        label = "answered" if isinstance(message, messages.Question) else "delivered"
        return label, f"on try {len(attempts)}" if len(attempts) > 1 else "", "good"
    if not any(ack.fate in DROPPED for ack in acks):
        return "delivered", "", "good"
    if sim.params.delivery == "at-most-once":
        return "no answer", "response lost", "bad"
    return "delivered", "ack lost" if attempts[-1].fate == "arrived" else "ack lost: retried", "warn"


# Tasks


def _task_periods(
    sim: MessagingRun, hop: Hop, message: messages.AppMessage, passages: list[Passage], task_passages: list[Passage]
) -> tuple[Stay, ...]:
    """Return the periods that a task spent in the queue and at each worker. It is empty for other messages."""
    producer, broker, _ = hop
    arrivals = (passage.due for passage in passages if passage.source == producer and passage.fate == "arrived")
    queued_at = next(arrivals, None)
    if queued_at is None or sim.params.pattern != "queue" or message.topic or message.to >= 0:
        return ()
    assignments = [passage for passage in task_passages if passage.source == broker]
    stays = [Stay(queued_at, assignments[0].sent if assignments else ONGOING, "queued")]
    for index, assignment in enumerate(assignments):
        worker = assignment.target
        reports = [report for report in task_passages if report.source == worker and report.sent >= assignment.due]
        done_at = reports[0].sent if reports else None
        done_at = next((report.due for report in reports if report.fate == "arrived"), done_at)
        reassigned_at = assignments[index + 1].sent if index + 1 < len(assignments) else ONGOING
        end = reassigned_at if done_at is None or 0 <= reassigned_at < done_at else done_at
        stays.append(Stay(assignment.sent, end, sim.names[worker], "plain", worker))
    return tuple(stays)


def _task_outcome(sim: MessagingRun, task: messages.AppMessage, stays: tuple[Stay, ...]) -> Outcome:
    last = stays[-1]
    age = ((sim.now if last.end == ONGOING else last.end) - task.born) / SECOND
    if last.agent < 0:
        return "queued", f"for {age:.1f}s", "plain"
    if last.end == ONGOING and (stopped := stopped_label(sim, last.agent)):
        return f"{last.text} is {stopped.text}", f"sent {age:.1f}s ago", "warn"
    if last.end == ONGOING:
        return f"assigned to {last.text}", f"sent {age:.1f}s ago", "plain" if len(stays) == 2 else "warn"
    return f"done by {last.text}", f"after {age:.1f}s", "good"
