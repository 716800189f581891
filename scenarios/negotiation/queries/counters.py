"""The counters of a run of `negotiation`."""

from engine.declarations.counters import Count, Gauge, SampleSet
from scenarios.negotiation.protocol import notes

GRANTED = Count("granted")
VICTIMS = Count.of(notes.Victim)
EXPIRED_LEASES = Count.of(notes.LeaseExpired)
WAITING = SampleSet("waiting")  # seconds until a grant or an agreement

# The engine counts these notes. In bargaining, observers add the deals, rejections and counter-offers.
FINISHED = Count.of(notes.Finished)
DENIED = Count.of(notes.Denied)
COUNTER_OFFERS = Count.of(notes.CounterOffered)

# Bargaining
OFFERS = Count("offers")
FIRST_OFFER_AT = Gauge("first offer at")  # µs, in the current deal
PROPOSER_SHARE = Gauge("proposer share")  # in the latest agreement
ROUNDS = Gauge("rounds")  # of the latest agreement
