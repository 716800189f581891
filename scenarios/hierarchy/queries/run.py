"""The type of a run of `hierarchy`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.hierarchy.protocol.params import HierarchyParams

type HierarchyRun = Simulation[HierarchyParams]
