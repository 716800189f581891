"""The type of a run of `knowledge`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.knowledge.protocol.params import KnowledgeParams

type KnowledgeRun = Simulation[KnowledgeParams]
