"""The declaration of the market's protocol."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.declarations.diagram import MessageArrow, Party, PlacedArrow, Priority, between, diagram_for
from scenarios.common.topics import Backlog, Fetch, Record
from scenarios.market.protocol import messages as m
from scenarios.market.protocol.params import MarketParams

PROTOCOL = ProtocolSpec(
    "Market",
    Sends("buyer seller", "maker", m.Bid, m.Ask, m.Cancel, Fetch),  # a trader may have one order on each side
    Sends("maker", "buyer seller", Record, m.Open, m.Trade, m.Close, m.Quote),
    Reply(m.Ack, to=(m.Bid, m.Ask, m.Cancel), key="sequence"),
    Sends("aggregator", "solver", Record, m.Question, m.Verdict),
    Sends("solver", "solver", m.Opinion),
    Sends("solver", "aggregator", m.Answer, Fetch),
    Reply(Backlog, to=Fetch),
)


@diagram_for(MarketParams)
def _arrows(_: MarketParams) -> Iterator[PlacedArrow]:
    maker, solvers = Party("maker"), Party("solver")
    yield from between(Party("buyer seller", "traders"), maker, m.Bid, m.Ask, m.Trade)
    yield from between(Party("aggregator"), solvers, m.Question)
    yield from between(solvers, solvers, MessageArrow(m.Opinion, Priority.STEP))
    yield from between(Party("aggregator"), solvers, m.Answer, MessageArrow(m.Verdict, Priority.STEP))
