"""The type of a run that watches Redis Streams, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.real_programs.redis_streams.params import RedisParams

type RedisRun = Simulation[RedisParams]
