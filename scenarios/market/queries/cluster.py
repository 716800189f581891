"""Finds the agents of a run, for observers and views. Agents must not use these functions."""

from engine.declarations.decorators import one_of
from scenarios.market.protocol.maker import Maker
from scenarios.market.protocol.messages import HOST
from scenarios.market.protocol.solvers import Aggregator, Solver
from scenarios.market.queries.run import MarketRun


def maker_of(sim: MarketRun) -> Maker:
    """Return the market maker of a run in one of the trading modes."""
    return one_of(Maker, sim, HOST)


def aggregator_of(sim: MarketRun) -> Aggregator:
    """Return the aggregator of a run in `solvers` mode."""
    return one_of(Aggregator, sim, HOST)


def solvers_of(sim: MarketRun) -> list[Solver]:
    """Return all solvers, including those that are down or have left."""
    return [agent for agent in sim.agents if isinstance(agent, Solver)]
