"""The type of a run of `interop`, with which mypy checks each read of a parameter."""

from typing import TYPE_CHECKING, TypeAlias

if TYPE_CHECKING:
    from engine.simulation import Simulation
    from scenarios.interop.protocol.params import InteropParams

InteropRun: TypeAlias = "Simulation[InteropParams]"
