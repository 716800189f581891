"""The types of a run of `pbft`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.pbft.protocol.params import PbftParams

type PbftRun = Simulation[PbftParams]
type PbftEvidence = RunEvidence[PbftParams]
