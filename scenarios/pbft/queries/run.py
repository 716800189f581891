"""The types of a run of `pbft`, with which mypy checks each read of a parameter."""

from typing import TYPE_CHECKING, TypeAlias

if TYPE_CHECKING:
    from engine.simulation import Simulation
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from scenarios.pbft.protocol.params import PbftParams

PbftRun: TypeAlias = "Simulation[PbftParams]"
PbftEvidence: TypeAlias = "RunEvidence[PbftParams]"
