"""The declaration of the messaging protocol and its two versions."""

from engine.declarations.compliance.declaration import Change, ProtocolSpec, Reply, Sends
from scenarios.messaging.protocol import messages as m

STAGES = "splitter router translator aggregator"
TRANSMISSIONS = m.Letter, m.Bundle, m.Connect

PROTOCOL = ProtocolSpec(
    "Messaging",
    Sends("endpoint", f"endpoint broker {STAGES}", *TRANSMISSIONS),
    Sends(f"broker {STAGES}", "endpoint", m.Bundle, m.Connect),
    Sends("broker aggregator", "endpoint", m.Letter),
    Sends("splitter", "router", *TRANSMISSIONS),
    Sends("router", "translator", *TRANSMISSIONS),
    Sends("translator", "aggregator", *TRANSMISSIONS),
    Sends("router", "splitter", m.Connect),
    Sends("translator", "router", m.Connect),
    Sends("aggregator", "translator", m.Connect),
    Sends(STAGES, "endpoint", m.Returned),
    Sends("endpoint", "endpoint", m.Question, m.Answer, m.WhoKnows),
    Sends("endpoint", "broker", m.Subscriptions),
    Sends("broker", "endpoint", m.Task, m.Poll),
    Reply(m.Receipt, to=(m.Letter, m.Returned, m.Bundle)),
    Reply(m.Answer, to=(m.Question, m.Bundle)),
    Reply(m.IKnow, to=m.WhoKnows, key="topic"),
    Reply(m.Done, to=m.Task, key="id", deferred=True),
    Reply(m.Idle, to=m.Poll, key="task_ids"),
    Change(2, m.ReceiptV2, "an ack also repeats the previous acks", replaces=m.Receipt, compatible=True),
    Change(2, m.Frame, "messages travel in frames with a checksum", replaces=m.Bundle, compatible=False),
)
