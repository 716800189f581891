"""The type of a run of `market`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.market.protocol.params import MarketParams

type MarketRun = Simulation[MarketParams]
