"""Tracks the messages that have no outcome yet, for the `nothing-forgotten` invariant."""

from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.runtime.trace.trace import Noted
from scenarios.messaging.protocol import messages, notes
from scenarios.messaging.protocol.broker import Broker
from scenarios.messaging.protocol.delivery import MessagingAgent
from scenarios.messaging.protocol.pipeline import Aggregator
from scenarios.messaging.queries.run import MessagingRun

GRACE_US = 60 * SECOND  # added to the retry periods before a message counts as overdue
PIPELINE_HOPS = 5
BROKER_HOPS = 2

Key = tuple[int, int, int]
"""The original sender, the sequence number and the final receiver of a message."""


def track_message(sim: MessagingRun, noted: Noted) -> None:
    """Add a message when it is sent, and remove it when it is delivered, expired or dead-lettered."""
    outstanding = _outstanding_messages(sim)
    match noted.data:
        case notes.Sent(id=id, to=to):
            outstanding[_message_key(id, to)] = noted.time
        case notes.Delivered(message=message):
            outstanding.pop(_message_key(message.id, message.to), None)
        case notes.GivenUp(id=id, to=to) | notes.Expired(id=id, receiver=to):
            outstanding.pop(_message_key(id, to), None)


def count_outstanding(sim: MessagingRun) -> int:
    """Return the number of messages that have no outcome yet."""
    return len(_outstanding_messages(sim))


def send_times(sim: MessagingRun) -> list[int]:
    """Return the time (µs) at which each message without an outcome was sent.

    With at-most-once delivery, such a message may be lost, so it does not wait.
    """
    return [] if sim.params.delivery == "at-most-once" else list(_outstanding_messages(sim).values())


def describe_forgotten(sim: MessagingRun) -> str:
    """Describe the messages that no agent stores any more or, failing that, the overdue ones. Return "" if none."""
    outstanding = _outstanding_messages(sim)
    if not outstanding:
        return ""
    stored = _stored_messages(sim)
    if lost := [key for key in outstanding if key not in stored]:
        return f"{plural(len(lost), 'message')} lost without a dead letter, first {_message_name(sim, lost[0])}"
    hops = PIPELINE_HOPS if sim.params.steps else BROKER_HOPS
    deadline = sim.now - hops * sim.params.retry_period_us - GRACE_US
    # A backlog has no deadline while its broker is running.
    queued = {key for broker in sim.alive(Broker) for key in _held_tasks(broker)}
    if overdue := [key for key, sent_at in outstanding.items() if sent_at < deadline and key not in queued]:
        return f"{plural(len(overdue), 'message')} overdue, first {_message_name(sim, overdue[0])}"
    return ""


def _outstanding_messages(sim: MessagingRun) -> dict[Key, int]:
    """Return the send time in µs of each message without an outcome, oldest first."""
    return sim.invariant_checker.memory["nothing-forgotten"]


def _stored_messages(sim: MessagingRun) -> set[Key]:
    """Return the messages that some agent stores. An agent that is down may still restart and send them."""
    keys: set[Key] = set()
    for agent in map(sim.agent, sim.present()):
        assert isinstance(agent, MessagingAgent)
        keys.update([_message_key(message.id, message.to) for message, _ in agent.unacked.values()])
        if isinstance(agent, Broker):
            keys.update(_held_tasks(agent))
        elif isinstance(agent, Aggregator):
            keys.update([_message_key(part.id, part.to) for parts in agent.lines.values() for part in parts.values()])
    return keys


def _held_tasks(broker: Broker) -> list[Key]:
    return [_message_key(id, messages.ANY_RECEIVER) for id in (*broker.queue, *broker.assigned)]


def _message_key(id: messages.Id, receiver: int) -> Key:
    return id[0], id[1], receiver


def _message_name(sim: MessagingRun, key: Key) -> str:
    origin, number, _ = key
    return f"{sim.names[origin]}'s message {number}"
