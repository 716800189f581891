"""The types of a run of `pow`, with which mypy checks each read of a parameter."""

from typing import TYPE_CHECKING, TypeAlias

if TYPE_CHECKING:
    from engine.simulation import Simulation
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from scenarios.pow.protocol.params import PowParams

PowRun: TypeAlias = "Simulation[PowParams]"
PowEvidence: TypeAlias = "RunEvidence[PowParams]"
