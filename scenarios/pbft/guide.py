"""The guide to the pbft scenario."""

from engine.base.viewdata.chart_guides import BAR_CHART, BLOCK_TREE, SEQUENCE_DIAGRAM, VIOLATION, VOTE_MATRIX
from engine.base.viewdata.guide import FaultToTry, Guide

GUIDE = Guide(
    summary=(
        "Practical Byzantine Fault Tolerance makes 3f+1 replicas execute client requests in the same order, even "
        "if f of them behave arbitrarily. The primary assigns each request a sequence number (pre-prepare). The "
        "replicas then exchange two rounds of votes (prepare and commit), with quorums of 2f+1. If the primary "
        "fails, a view change replaces it."
    ),
    main_view=(
        "The main view shows the vote matrix above a sequence diagram like the paper's Figure 1. A replica that is "
        "not in the current view has its own view beside its row. A wide view adds the committed chain, in which each "
        "block is one executed batch and is final at once. In a large terminal, zoom for the request latencies. The "
        "status line reports a missing quorum, the progress of a view change, and the timer that a late request waits "
        "for."
    ),
    symbols={
        "! △": "in the sequence diagram: a client retransmits, a replica times out",
        "→ ↥": "in the sequence diagram: a replica asks for this view, or fetches the state",
        "✓ ≠": "in the sequence diagram: a request is executed, the primary equivocates",
    },
    faults=(
        FaultToTry(
            title="Crash the primary",
            command="crash primary\npay c-1 c-2 5",
            effect="The backups time out and change the view.",
            causes="new-view",
        ),
        FaultToTry(
            title="Partition the replicas",
            command="partition\npay c-1 c-2 5",
            effect="Neither side has a quorum, so nothing commits.",
            stops="executed",
            then=FaultToTry(
                title="Heal",
                command="heal",
                effect="The replicas agree on a view, and execute requests again.",
                causes="executed 8 times",
            ),
        ),
        FaultToTry(
            title="Let the primary lie",
            command="byzantine primary equivocator\npay c-1 c-2 5",
            effect="The primary sends conflicting pre-prepares. Correct replicas still agree.",
            causes="equivocates and executed 8 times and agreement holds",
        ),
    ),
    charts=(VOTE_MATRIX, BLOCK_TREE, SEQUENCE_DIAGRAM, BAR_CHART, VIOLATION),
)
