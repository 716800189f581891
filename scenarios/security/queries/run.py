"""The type of a run of `security`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.security.protocol.params import SecurityParams

type SecurityRun = Simulation[SecurityParams]
