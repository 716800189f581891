"""The declaration of the protocol of the replicated log and its consumer group."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.streams.protocol import messages as m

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
