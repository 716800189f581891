"""The declaration of the protocols for leasing resources and for bargaining.

A process accepts a counter-offer of at least `min_share` of its request, and then works proportionally slower. It must
accept a fair share. The victim of a deadlock is the job with the lowest priority, and among equals the youngest.

Under `first-come` and `detect`, an owner denies a request that exceeds the capacity. The banker denies one that exceeds
the claim. Under these three policies, an owner also denies the first request of a job while `queue_limit` requests
wait, except with `demands` or philosophers. Under `fair-share`, a request that exceeds the capacity gets a share like
any other. A process that was denied counts in `fairness` with what it has, even if that is nothing.
"""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.negotiation.protocol import messages as m
from scenarios.negotiation.protocol.bargaining import Agree, Offer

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
