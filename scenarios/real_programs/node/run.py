"""The type of a test of a real program, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.real_programs.node.params import NodeParams

type NodeRun = Simulation[NodeParams]
