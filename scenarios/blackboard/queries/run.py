"""The type of a run of `blackboard`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.blackboard.protocol.params import BlackboardParams

type BlackboardRun = Simulation[BlackboardParams]
