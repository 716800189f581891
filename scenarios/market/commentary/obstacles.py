"""The obstacles of the market scenario: a missing market maker or aggregator, and traders that are cut off."""

from collections.abc import Iterator

from engine.base.plural import plural
from engine.declarations.obstacles import Obstacle, Reach
from engine.views.stopped import running
from scenarios.common.coordinator import missing_coordinator, suggested_repair
from scenarios.market.protocol.messages import HOST
from scenarios.market.protocol.trader import Trader
from scenarios.market.queries.cluster import aggregator_of, maker_of
from scenarios.market.queries.run import MarketRun


def obstacles(sim: MarketRun) -> Iterator[Obstacle]:
    """Yield an obstacle if no trade or verdict is possible, and one if some traders can place no order."""
    host = maker_of(sim) if sim.params.is_trading else aggregator_of(sim)
    if host.is_finished or not sim.disturbed:
        return
    others = range(HOST + 1, len(sim.agents))
    if not sim.params.is_trading:
        effect = "no question gets a verdict"
        yield from missing_coordinator(sim, HOST, "aggregator", effect, peers=others, peer_noun="solver")
        return
    effect = "no other agent matches orders"
    yield from missing_coordinator(sim, HOST, "market maker", effect, peers=others, peer_noun="trader")
    if cut_off := tuple([one.id for one in running(sim, Trader) if not sim.network.is_open(one.id, HOST)]):
        yield Obstacle(Reach.SOME, lambda: _describe_cut_off(len(cut_off)), None, cut_off, suggested_repair(sim))


def _describe_cut_off(count: int) -> tuple[str, ...]:
    traders = plural(count, "trader")
    return f"{traders} cannot reach the market maker", f"{traders} cannot trade"
