"""The type of a run of `paxos`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from scenarios.paxos.protocol.params import PaxosParams

type PaxosRun = Simulation[PaxosParams]
