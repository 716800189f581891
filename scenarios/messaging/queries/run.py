"""The type of a run of `messaging`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.messaging.protocol.params import MessagingParams

type MessagingRun = Simulation[MessagingParams]
