"""The type of a run of `generals`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.generals.protocol.params import GeneralsParams

type GeneralsRun = Simulation[GeneralsParams]
