"""The guide to the membership scenario."""

from engine.base.viewdata.guide import FaultToTry, Guide

GUIDE = Guide(
    summary=(
        "Members detect each other's failures, and each keeps its own view of the group. A silent member first "
        "becomes a suspect. It can refute that by raising its incarnation number, and is otherwise declared dead. "
        "Members advertise services, and clients route only to the instances that a member reports as healthy."
    ),
    main_view=(
        "Each row is a member: the truth about it, and what the views of the running members say. The timeout is the "
        "time that a suspect has left to refute the first suspicion.\n\n"
        "Press {stage} and then {zoom} for the matrix, in which each row is one member's view. A crash fills a "
        "column, and an overloaded member fills its own row. Under a column's name is the truth; `stop` means frozen. "
        "Beside the matrix are the healthy instances in the commonest view, and those that each client uses. Select "
        "a cell to see its record. {why} traces the event that last changed it, or the member's start."
    ),
    symbols={
        "▆ ·": "alive",
        "▽": "draining",
        "?": "suspect",
        "░ ✕": "dead, in a bar and in the matrix",
        "-": "no record, or the row's member is down",
        "░ ▒ ▓ █": "in the matrix of a large group: the share of views that do not say alive",
    },
    faults=(
        FaultToTry(
            title="Crash a member",
            command="crash m3",
            effect="The members suspect m3, and then it is dead in every view.",
            causes="m3 crashed and removal_periods > 0 and failures-detected holds",
        ),
        FaultToTry(
            title="Overload a member",
            command="byzantine m1 overloaded",
            effect="m1 reads its acks too late, so it accuses healthy members.",
            causes="m1 suspected 8 times",
        ),
        FaultToTry(
            title="Degrade a member",
            command="byzantine m3 degrading",
            effect="m3 slows down, announces that it is draining, and then crashes.",
            causes="m3 drained and predictions_correct > 0",
        ),
    ),
)
