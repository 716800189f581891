"""The type of a run of `negotiation`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.negotiation.protocol.params import NegotiationParams

type NegotiationRun = Simulation[NegotiationParams]
