"""The guide to the crdt scenario."""

from collections.abc import Iterator

from engine.base.viewdata.chart_guides import SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import StoryStep
from scenarios.common.agent_names import names_of
from scenarios.crdt.commentary.stories import Divergence
from scenarios.crdt.queries.run import CrdtRun


def faults_to_try(sim: CrdtRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    replicas = names_of(sim, "replica")
    if len(replicas) < 2:
        return
    first, second, *others = replicas
    others_continue = " and ".join([f"{name} updated 3 times" for name in (first, *others[:1])])
    yield StoryStep(
        title="Isolate a replica",
        command=f"partition {first} | *",
        effect="Both sides keep accepting updates, and their values diverge.",
        causes=f"{first} updated 8 times and {second} updated 8 times and divergent > 0 and not {first} merged",
        stops=f"{first} merged",
        story=Divergence,
        then=FaultToTry(
            title="Heal",
            command="heal",
            effect=f"{first} merges updates that it missed.",
            causes=f"{first} merged",
        ),
    )
    yield FaultToTry(
        title="Crash a replica",
        command=f"crash {second}",
        effect=f"{second} keeps its old value, and the other replicas continue.",
        causes=f"{second} crashed and {others_continue}",
        stops=f"{second} updated",
        then=FaultToTry(
            title="Restart the replica",
            command=f"restart {second}",
            effect=f"{second} keeps its state from disk, and merges updates that it missed.",
            causes=f"{second} merged",
        ),
    )
    yield FaultToTry(
        title="Corrupt a replica",
        command=f"byzantine {second} tamper",
        effect="Replicas with the same updates have different values. CRDTs do not tolerate Byzantine replicas.",
        causes="strong-convergence broken",
    )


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
        "≠": "a value that differs from the first running replica's",
        "→": "the rule that decided a merge",
        "◀": "the element or the conflict that you have selected, or else that the status line follows",
        "▾ !": "a clock entry that is behind, and a merge with a conflict",
        "Ψ": "in the sequence diagram: a replica resolves a conflict",
    },
    charts=(SEQUENCE_DIAGRAM,),
    faults_for=faults_to_try,
)
