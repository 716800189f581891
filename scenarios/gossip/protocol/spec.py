"""The declaration of the gossip protocol and its two versions."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.compliance.declaration import Change, ProtocolSpec, Reply, Sends
from engine.declarations.diagram import MessageArrow, Party, PlacedArrow, between, diagram_for
from scenarios.gossip.protocol import messages as m
from scenarios.gossip.protocol.params import GossipParams
from scenarios.gossip.protocol.stopping import stop_rule

PROTOCOL = ProtocolSpec(
    "Gossip",
    Sends("gossiper", "gossiper", m.Push, m.Pull, m.Hello, m.Checksum, m.Warn),
    Reply(m.Answer, to=(m.Push, m.Pull, m.Checksum)),
    Reply(m.Feedback, to=(m.Push, m.Answer)),
    Reply(m.Welcome, to=m.Hello),
    Reply(m.Mismatch, to=m.Checksum),
    Change(2, m.AnswerV2, "an answer also advertises its sender", replaces=m.Answer, compatible=True),
    Change(2, m.Checksum, "anti-entropy compares checksums before databases", compatible=False),
    Change(2, m.Mismatch, "the reply to a checksum that differs, as part of that change", compatible=False),
)


@diagram_for(GossipParams)
def _arrows(params: GossipParams) -> Iterator[PlacedArrow]:
    agent, peer = Party("gossiper", "an agent"), Party("gossiper", "a peer")
    yield from between(agent, peer, m.Pull if params.mode == "pull" else m.Push)
    if params.mode != "push":
        yield from between(agent, peer, m.Answer)
    if params.protocol == "rumour" and stop_rule(params).has_feedback:
        yield from between(agent, peer, MessageArrow(m.Feedback, is_leftward=True))
