"""The declaration of the market's protocol."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.common.topics import Backlog, Fetch, Record
from scenarios.market.protocol import messages as m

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
