"""The declaration of the voting protocol."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.voting.protocol import messages as m

PROTOCOL = ProtocolSpec(
    "Voting",
    Sends("chair", "voter", m.Proposal, m.Result),
    Reply(m.Ballot, to=m.Proposal, key="poll", deferred=True),
)
