"""The type of a run of `membership`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.membership.protocol.params import MembershipParams

type MembershipRun = Simulation[MembershipParams]
