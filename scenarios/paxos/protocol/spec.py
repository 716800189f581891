"""The declaration of the Paxos protocol."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.declarations.profile_spec import ProfileSpec
from scenarios.paxos.protocol import messages as m
from scenarios.paxos.protocol.notes import Done

LEARNERS = "proposer learner"

PROTOCOL = ProtocolSpec(
    "Paxos",
    Sends("proposer", "acceptor", m.Prepare, m.Accept),
    Sends("acceptor", LEARNERS, m.Accepted),
    Sends("proposer", "proposer", m.Ask),
    Sends(LEARNERS, LEARNERS, m.Missing),
    Sends(f"acceptor {LEARNERS}", f"acceptor {LEARNERS}", m.Truncated),
    Reply(m.Promise, to=m.Prepare, key="ballot"),
    Reply(m.Refuse, to=(m.Prepare, m.Accept), key="ballot", deferred=True),  # also when a ballot is preempted
    Reply(m.Chosen, to=m.Missing),
)

PROFILE = ProfileSpec(
    job="consensus",
    params=lambda load: {"variant": "multi", "acceptors": 2 * load.f + 1, "proposers": load.clients + 1, "requests": 1},
    replica_role="acceptor",
    client_role="proposer",
    leader_title="leader",
    request="propose {client} v{number}",
    completed=Done,
    has_leader_among_clients=True,
    is_pipelined=True,
)
