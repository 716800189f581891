"""The type of a run that watches Redis Streams, with which mypy checks each read of a parameter."""

from typing import TYPE_CHECKING, TypeAlias

if TYPE_CHECKING:
    from engine.simulation import Simulation
    from scenarios.real_programs.redis_streams.params import RedisParams

RedisRun: TypeAlias = "Simulation[RedisParams]"
