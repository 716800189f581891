"""The guide to the hierarchy scenario."""

from engine.base.viewdata.chart_guides import DELEGATION_TREE, SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide

GUIDE = Guide(
    summary=(
        "The root does the serial part of a job and splits the rest into tasks. Each lead divides its tasks among "
        "its team, by the number of workers below each member, and sends the orders one after another. A member "
        "returns one combined result when its order is complete, and reports its progress at every heartbeat."
    ),
    main_view=(
        "The delegation tree shows who reports to whom, and how far each order is. A sequence diagram appears "
        "below it if there is room."
    ),
    symbols={
        "⇄ ♛ ✓": "in the sequence diagram: a member is lost, a member replaces its lead, a job is done",
    },
    faults=(
        FaultToTry(
            title="Crash a lead",
            command="crash lead-1",
            effect="w-1 takes over as the lead of its team.",
            causes="w-1 took-over",
            then=FaultToTry(
                title="Crash its successor",
                command="crash acting-lead",
                effect="The next member moves up.",
                causes="w-2 took-over",
            ),
        ),
        FaultToTry(
            title="Crash a worker",
            command="crash w-8",
            effect="lead-3 detects the crash, and gives any tasks of w-8 to its siblings.",
            causes="lead-3 member-lost about w-8",
        ),
        FaultToTry(
            title="Return wrong results",
            command="byzantine w-5 wrong-results",
            effect="The job's result is wrong, which violates `correct-result`.",
            causes="correct-result broken",
        ),
    ),
    charts=(DELEGATION_TREE, SEQUENCE_DIAGRAM),
)
