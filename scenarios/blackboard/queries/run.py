"""The type of a run of `blackboard`, with which mypy checks each read of a parameter."""

from typing import TYPE_CHECKING, TypeAlias

if TYPE_CHECKING:
    from engine.simulation import Simulation
    from scenarios.blackboard.protocol.params import BlackboardParams

BlackboardRun: TypeAlias = "Simulation[BlackboardParams]"
