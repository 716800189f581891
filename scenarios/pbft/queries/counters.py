"""The meters of a PBFT run. The observers in `checks/metrics.py` write them."""

from engine.declarations.counters import Count, Gauge, Rate, SampleSet
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.messages import Commit, NewView, Prepare, PrePrepare, ViewChange

# Requests
ANSWERED = Count.of(notes.Answered)
ANSWER_RATE = Rate("committed")
LATENCY = SampleSet("latency")
RESENT_REQUESTS = Count("resent requests")
ORDERED = Count("ordered")
WATERMARK_STALLS = Count("watermark stalls")
LAST_STABLE = Gauge("stable")  # the latest checkpoint that is stable at any replica

# Messages. `SENT` has the types that metrics count, and leaves out retransmissions.
SENT: dict[type, Count] = {
    kind: Count(f"sent {kind.__name__}") for kind in (PrePrepare, Prepare, Commit, ViewChange, NewView)
}
REPLIES = Count("replies")
REJECTED = Count("rejected")
REJECTED_FROM = Count("rejected from")  # per agent that really sent the message

# View changes
VIEW_CHANGES = Count.of(notes.NewView)
REPLICA_CRASHES = Count("replica crashes")
LIVE_PRIMARIES_REPLACED = Count("live primaries replaced")
VIEW_CHANGES_FOR = Count("view-changes for")  # per view
QUORUMS_FOR = Count("quorums for")  # per view: how often its primary has held a quorum of view-changes
