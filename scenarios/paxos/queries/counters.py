"""The counters of a Paxos run."""

from engine.declarations.counters import Count, Gauge, Rate, SampleSet
from scenarios.paxos.protocol import notes

DECIDED = Count("decided")  # values; one that is chosen in two slots counts once
DECISION_RATE = Rate("decided")
BALLOTS = Count.of(notes.Begins)
PROPOSALS = Count.of(notes.Proposes)
CATCH_UP_MESSAGES = Count("catch-up messages")
LAST_LEARNED = Gauge("last learned")  # per agent: when (µs) it last learned a value
DELAYS = SampleSet("delays")  # one-way message delays until a learner learns a value
LATENCY = SampleSet("latency")  # seconds until its proposer learns it
