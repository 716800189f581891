"""The type of a run of `streams`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.streams.protocol.params import StreamsParams

type StreamsRun = Simulation[StreamsParams]
