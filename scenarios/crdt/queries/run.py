"""The type of a run of `crdt`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.crdt.protocol.params import CrdtParams

type CrdtRun = Simulation[CrdtParams]
