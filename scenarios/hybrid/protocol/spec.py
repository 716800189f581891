"""The declaration of the hybrid protocol: proof of work, with Casper votes or an embedded PBFT committee."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.compliance.declaration import Sends
from engine.declarations.diagram import MessageArrow, Party, PlacedArrow, Priority, between, diagram_for
from engine.protocols.embedding import Hosted
from engine.protocols.ledger import Transfer
from scenarios.hybrid.protocol.casper import Vote
from scenarios.hybrid.protocol.committee import Entry
from scenarios.hybrid.protocol.params import HybridParams
from scenarios.hybrid.protocol.statements import GetStatements
from scenarios.pbft.protocol.messages import Commit, Prepare, PrePrepare
from scenarios.pbft.protocol.spec import PROTOCOL as PBFT
from scenarios.pow.protocol.chain import Block
from scenarios.pow.protocol.messages import GetData, Inv
from scenarios.pow.protocol.spec import PROTOCOL as PROOF_OF_WORK
from scenarios.pow.protocol.spec import RELAYED

NODES = "miner validator"

PROTOCOL = PROOF_OF_WORK.extended(
    "Hybrid consensus",
    Sends(NODES, NODES, *RELAYED, Vote, Entry, GetStatements),
    Sends(NODES, NODES, Hosted, *PBFT.routes),
)


@diagram_for(HybridParams)
def _arrows(params: HybridParams) -> Iterator[PlacedArrow]:
    node, peers = Party(f"{NODES} node", "a node"), Party(f"{NODES} node")
    if params.relay == "inventory":
        yield from between(node, peers, Inv, MessageArrow(GetData, is_leftward=True))
    yield from between(node, peers, Block)
    if params.mode == "gadget":
        yield from between(node, peers, Vote)
    else:
        yield from between(
            node, peers, *[MessageArrow(kind, Priority.STEP) for kind in (PrePrepare, Prepare, Commit)], Entry
        )
    yield from between(node, peers, MessageArrow(Transfer, Priority.SIDE))
