"""The type of a run of `scheduling`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.scheduling.protocol.params import SchedulingParams

type SchedulingRun = Simulation[SchedulingParams]
