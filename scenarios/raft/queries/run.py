"""The types of a run of `raft`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.raft.protocol.params import RaftParams

type RaftRun = Simulation[RaftParams]
type RaftEvidence = RunEvidence[RaftParams]
