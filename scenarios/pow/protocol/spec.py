"""The declaration of the peer-to-peer protocol of the miners."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.declarations.diagram import MessageArrow, Party, PlacedArrow, Priority, between, diagram_for
from engine.protocols.ledger import Transfer
from scenarios.pow.protocol import messages as m
from scenarios.pow.protocol.chain import Block
from scenarios.pow.protocol.params import PowParams

RELAYED = m.Inv, m.GetData, m.GetHeaders, m.Order, Block, Transfer

PROTOCOL = ProtocolSpec(
    "Proof of work",
    Sends("miner", "miner", *RELAYED),
    Reply(m.NotFound, to=m.GetData),
    Reply(m.Headers, to=m.GetHeaders),
)


@diagram_for(PowParams)
def _arrows(params: PowParams) -> Iterator[PlacedArrow]:
    miner, peers = Party("miner node", "a miner"), Party("miner node")
    if params.relay == "inventory":
        yield from between(miner, peers, m.Inv, MessageArrow(m.GetData, is_leftward=True))
    yield from between(miner, peers, Block, MessageArrow(Transfer, Priority.STEP))
