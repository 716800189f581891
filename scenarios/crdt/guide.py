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
        "Each row has a replica's vector clock and value. The clock counts the updates that the replica has from "
        "each origin. Below are the merges of concurrent updates, newest first. `r2:5` is the fifth update of "
        "`r2`. A merge without a conflict lists one pair of its concurrent updates.\n\n"
        "Press {stage} and select a replica to see its tags or tombstones, or a merge to see the clocks of its "
        "updates. {why} on a merge traces the event in which a replica first made it."
    ),
    symbols={
        "▾": "a clock entry that is behind",
        "= ≠": "a value that equals the first replica's, or differs from it",
        "‖": "stands between two concurrent updates",
        "! →": "a conflict, and the rule that decided the merge",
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
            effect="The clock of r2 falls behind, and the other replicas continue.",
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
            effect="The clocks agree and the values do not. CRDTs do not tolerate Byzantine replicas.",
            causes="strong-convergence broken",
        ),
    ),
    charts=(SEQUENCE_DIAGRAM,),
)
