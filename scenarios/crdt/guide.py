"""The guide to the crdt scenario."""

from engine.base.viewdata.chart_guides import SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide

GUIDE = Guide(
    summary=(
        "A conflict-free replicated data type (CRDT) lets every replica accept updates at once, even during a "
        "partition. A fixed rule merges concurrent updates, so replicas that have the same updates have the same "
        "value (Shapiro et al. 2011)."
    ),
    main_view=(
        "Each row has a replica's value. Below are the conflicts between concurrent updates, with the rule that "
        "resolved each. A wide or zoomed pane adds the vector clocks, which count the updates that a replica has "
        "from each origin, the merges without a conflict, and a sequence diagram.\n\n"
        "Press {stage} and select a replica to see its tags or tombstones, or a merge to see the clocks of its "
        "updates. {why} on a merge traces the event in which a replica first made it."
    ),
    symbols={
        "≠": "a value that differs from the first replica's",
        "→": "the rule that decided a merge",
        "▾ !": "a clock entry that is behind, and a merge with a conflict",
        "Ψ": "in the sequence diagram: a replica resolves a conflict",
    },
    faults=(
        FaultToTry(
            title="Isolate a replica",
            command="partition r1 | *",
            effect="Both sides keep accepting updates, and their values diverge.",
            causes="r1 updated 8 times and r2 updated 8 times and divergent > 0 and not r1 merged",
            stops="r1 merged",
            then=FaultToTry(
                title="Heal",
                command="heal",
                effect="r1 merges updates that it missed.",
                causes="r1 merged",
            ),
        ),
        FaultToTry(
            title="Crash a replica",
            command="crash r2",
            effect="r2 keeps its old value, and the other replicas continue.",
            causes="r2 crashed and r1 updated 3 times and r3 updated 3 times",
            stops="r2 updated",
            then=FaultToTry(
                title="Restart the replica",
                command="restart r2",
                effect="r2 keeps its state from disk, and merges updates that it missed.",
                causes="r2 merged",
            ),
        ),
        FaultToTry(
            title="Corrupt a replica",
            command="byzantine r2 tamper",
            effect="Replicas with the same updates have different values. CRDTs do not tolerate Byzantine replicas.",
            causes="strong-convergence broken",
        ),
    ),
    charts=(SEQUENCE_DIAGRAM,),
)
