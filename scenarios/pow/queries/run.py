"""The types of a run of `pow`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.pow.protocol.params import PowParams

type PowRun = Simulation[PowParams]
type PowEvidence = RunEvidence[PowParams]
