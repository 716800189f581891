"""The declaration of the gossip protocol and its two versions."""

from engine.declarations.compliance.declaration import Change, ProtocolSpec, Reply, Sends
from scenarios.gossip.protocol import messages as m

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
