"""The guide to the quorum scenario."""

from engine.base.viewdata.chart_guides import VIOLATION
from engine.base.viewdata.guide import FaultToTry, Guide

GUIDE = Guide(
    summary=(
        "A key-value store after Amazon's Dynamo (DeCandia et al. 2007). Consistent hashing assigns each key to "
        "`n` nodes. A get waits for `r` of them, and a put or delete for `w`. The parameters move the store "
        "between strong and eventual consistency, and the history checkers report which guarantees held in the "
        "run."
    ),
    main_view=(
        "Each client has a row with its latest call, the result, and the replicas that it asked. A put reads first, "
        "and then writes. Below, each key has a row with the value at each replica. A `stale` replica lacks the "
        "latest version, and a `hint` is a copy that a node keeps for another node. Select a key or a node for "
        "details.\n\n"
        "Press {stage} and then {zoom} for the ring, each node's share of it, and the vector clocks, which have an "
        "entry for each client. A key's replicas are the next `n` nodes clockwise. Labels that would overlap are "
        "moved apart in the same order, and tokens have no labels if there are too many."
    ),
    symbols={
        "✓ ✗": "the call has reached its quorum, or has timed out",
        "⠤⠤ ■ ◆": "when zoomed: the ring, a node's token on it, and a key",
        "● ○ ◇": "when zoomed: an up-to-date version, a stale one, and a hint",
    },
    faults=(
        FaultToTry(
            title="Crash a node",
            command="crash n3",
            effect="Each key keeps two of three replicas, so operations still succeed.",
            causes="n3 crashed and wrote 5 times and unavailable = {start.unavailable}",
        ),
        FaultToTry(
            title="Crash three nodes",
            command="crash n1,n2,n3",
            effect="Keys with one replica left have no quorum, so operations time out.",
            causes="timed-out",
            then=FaultToTry(
                title="Restart the nodes",
                command="restart n1,n2,n3",
                effect="Every key has a quorum again.",
                stops="timed-out",
            ),
        ),
        FaultToTry(
            title="Drop acknowledged writes",
            command="byzantine n1,n2,n3,n4 drop-writes",
            effect="A quorum loses an acknowledged write, and a get returns a stale value.",
            causes="stale-read and linearizable broken",
        ),
    ),
    charts=(VIOLATION,),
)
