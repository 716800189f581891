"""The declaration of the hybrid protocol: proof of work, with Casper votes or an embedded PBFT committee."""

from engine.declarations.compliance.declaration import Sends
from engine.protocols.embedding import Hosted
from scenarios.hybrid.protocol.casper import Vote
from scenarios.hybrid.protocol.committee import Entry
from scenarios.hybrid.protocol.statements import GetStatements
from scenarios.pbft.protocol.spec import PROTOCOL as PBFT
from scenarios.pow.protocol.spec import PROTOCOL as PROOF_OF_WORK
from scenarios.pow.protocol.spec import RELAYED

NODES = "miner validator"

PROTOCOL = PROOF_OF_WORK.extended(
    "Hybrid consensus",
    Sends(NODES, NODES, *RELAYED, Vote, Entry, GetStatements),
    Sends(NODES, NODES, Hosted, *PBFT.routes),
)
