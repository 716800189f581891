"""The declaration of the protocols for leasing resources and for bargaining."""

from __future__ import annotations

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.negotiation import messages as m
from scenarios.negotiation.bargaining import Agree, Offer

PROCESSES = "process philosopher"

PROTOCOL = ProtocolSpec(
    "Resource negotiation",
    Sends(PROCESSES, "owner", m.Acquire, m.Renew, m.Release, m.Probe),
    Sends("owner", PROCESSES, m.Probe),
    Reply(m.Grant, m.CounterOffer, m.Deny, to=m.Acquire, key="attempt", deferred=True),
    Reply(m.Accept, m.Decline, to=m.CounterOffer, key="attempt"),
    Reply(m.Renewed, m.Expired, to=(m.Acquire, m.Renew, m.Accept, m.Decline), key="attempt"),
    Sends("bargainer", "bargainer", Offer),
    Reply(Agree, to=Offer, key="deal"),
)
