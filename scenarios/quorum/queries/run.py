"""The type of a run of `quorum`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.quorum.protocol.params import QuorumParams

type QuorumRun = Simulation[QuorumParams]
