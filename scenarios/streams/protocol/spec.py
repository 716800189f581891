"""The declaration of the protocol of the replicated log and its consumer group."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.declarations.diagram import MessageArrow, Party, PlacedArrow, Priority, between, diagram_for
from scenarios.streams.protocol import messages as m
from scenarios.streams.protocol.params import StreamsParams

CLIENTS = "orchestrator consumer"

PROTOCOL = ProtocolSpec(
    "Streams",
    Sends(CLIENTS, "broker", m.MetadataRequest, m.Produce, m.Fetch),
    Sends("broker", "broker", m.Fetch),
    Sends("broker", "controller", m.BrokerHeartbeat, m.AlterPartition, m.MetadataRequest),
    Sends("controller", "broker", m.Metadata),
    Sends("broker", CLIENTS, m.Metadata),
    Reply(m.ProduceResponse, to=m.Produce, key="partition", deferred=True),
    Reply(m.FetchResponse, to=m.Fetch, deferred=True),
    # The consumer group
    Sends("consumer", "coordinator", m.JoinGroup, m.Heartbeat, m.LeaveGroup),
    Reply(m.Assignment, m.RebalanceInProgress, m.UnknownMember, m.Seek, to=(m.JoinGroup, m.Heartbeat), deferred=True),
    Reply(m.HeartbeatResponse, to=(m.JoinGroup, m.Heartbeat), key="member_epoch"),
    # The schema registry
    Sends("orchestrator", "registry", m.RegisterSchema),
    Sends("consumer", "registry", m.SchemaRequest),
    Reply(m.SchemaVerdict, to=m.RegisterSchema, key="number"),
    Reply(m.SchemaResponse, to=m.SchemaRequest, key="version"),
)


@diagram_for(StreamsParams)
def _arrows(_: StreamsParams) -> Iterator[PlacedArrow]:
    brokers, consumers = Party("broker"), Party("consumer")
    yield from between(Party("orchestrator"), brokers, m.Produce, MessageArrow(m.ProduceResponse, Priority.RARE))
    yield from between(consumers, brokers, m.Fetch, m.FetchResponse, MessageArrow(m.Produce, Priority.SIDE))
    yield from between(
        consumers,
        Party("coordinator"),
        MessageArrow(m.Heartbeat, Priority.STEP, is_awaited=True),
        MessageArrow(m.JoinGroup, Priority.STEP, is_recovery=True),
        MessageArrow(m.Assignment, Priority.SIDE, is_recovery=True, shares_row=True),
    )
    yield from between(brokers, Party("controller"), MessageArrow(m.BrokerHeartbeat, Priority.SIDE, is_awaited=True))
