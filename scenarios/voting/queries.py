"""The type of a run of `voting`, with which mypy checks each read of a parameter."""

from typing import TYPE_CHECKING, TypeAlias

if TYPE_CHECKING:
    from engine.simulation import Simulation
    from scenarios.voting.protocol.params import VotingParams

VotingRun: TypeAlias = "Simulation[VotingParams]"
