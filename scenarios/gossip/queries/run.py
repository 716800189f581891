"""The types of a run of `gossip`, with which mypy checks each read of a parameter."""

from engine.simulation import Simulation
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.gossip.protocol.params import GossipParams

type GossipRun = Simulation[GossipParams]
type GossipEvidence = RunEvidence[GossipParams]
