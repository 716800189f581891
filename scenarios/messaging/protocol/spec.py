"""The declaration of the messaging protocol and its two versions."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise

from engine.declarations.compliance.declaration import Change, ProtocolSpec, Reply, Sends
from engine.declarations.diagram import MessageArrow, Party, PlacedArrow, Priority, between, diagram_for
from scenarios.messaging.protocol import messages as m
from scenarios.messaging.protocol.params import MessagingParams

STAGES = "splitter router translator aggregator"
TRANSMISSIONS = m.Letter, m.Bundle, m.Connect

PROTOCOL = ProtocolSpec(
    "Messaging",
    Sends("endpoint", f"endpoint broker {STAGES}", *TRANSMISSIONS),
    Sends(f"broker {STAGES}", "endpoint", m.Bundle, m.Connect),
    Sends("broker aggregator", "endpoint", m.Letter),
    Sends("splitter", "router", *TRANSMISSIONS),
    Sends("router", "translator", *TRANSMISSIONS),
    Sends("translator", "aggregator", *TRANSMISSIONS),
    Sends("router", "splitter", m.Connect),
    Sends("translator", "router", m.Connect),
    Sends("aggregator", "translator", m.Connect),
    Sends(STAGES, "endpoint", m.Returned),
    Sends("endpoint", "endpoint", m.Question, m.Answer, m.WhoKnows),
    Sends("endpoint", "broker", m.Subscriptions),
    Sends("broker", "endpoint", m.Task, m.Poll),
    Reply(m.Receipt, to=(m.Letter, m.Returned, m.Bundle)),
    Reply(m.Answer, to=(m.Question, m.Bundle)),
    Reply(m.IKnow, to=m.WhoKnows, key="topic"),
    Reply(m.Done, to=m.Task, key="id", deferred=True),
    Reply(m.Idle, to=m.Poll, key="task_ids"),
    Change(2, m.ReceiptV2, "an ack also repeats the previous acks", replaces=m.Receipt, compatible=True),
    Change(2, m.Frame, "messages travel in frames with a checksum", replaces=m.Bundle, compatible=False),
)


@diagram_for(MessagingParams)
def _arrows(params: MessagingParams) -> Iterator[PlacedArrow]:
    endpoint, peers, broker = Party("endpoint"), Party("endpoint"), Party("broker")
    batches = [m.Bundle] if params.batch > 1 else []
    acks = [] if params.delivery == "at-most-once" else [m.Receipt]
    if params.steps:
        stages = [Party(role) for role in ("endpoint", *STAGES.split(), "endpoint")]
        for stage, next_stage in pairwise(stages):
            yield from between(stage, next_stage, MessageArrow(m.Letter, is_leftward=False))
    elif params.pattern == "request":
        yield from between(
            endpoint,
            peers,
            m.Question,
            m.Answer,
            MessageArrow(m.WhoKnows, Priority.SIDE),
            MessageArrow(m.IKnow, Priority.SIDE),
        )
    elif params.pattern == "queue":
        yield from between(endpoint, broker, MessageArrow(m.Letter, is_leftward=False), m.Task, m.Done)
    elif params.pattern == "pubsub":
        yield from between(endpoint, broker, m.Letter, *batches, *acks)
    else:
        yield from between(endpoint, peers, m.Letter, *batches, *acks)
