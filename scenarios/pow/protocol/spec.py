"""The declaration of the peer-to-peer protocol of the miners."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.protocols.ledger import Transfer
from scenarios.pow.protocol import messages as m
from scenarios.pow.protocol.chain import Block

RELAYED = m.Inv, m.GetData, m.GetHeaders, m.Order, Block, Transfer

PROTOCOL = ProtocolSpec(
    "Proof of work",
    Sends("miner", "miner", *RELAYED),
    Reply(m.NotFound, to=m.GetData),
    Reply(m.Headers, to=m.GetHeaders),
)
