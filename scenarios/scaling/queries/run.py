"""The types of a run of `scaling`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.scaling.protocol.params import ScalingParams

type ScalingRun = Simulation[ScalingParams]
type ScalingEvidence = RunEvidence[ScalingParams]
