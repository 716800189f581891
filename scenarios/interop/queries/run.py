"""The type of a run of `interop`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.interop.protocol.params import InteropParams

type InteropRun = Simulation[InteropParams]
