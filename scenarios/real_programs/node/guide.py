"""The guide to `swarmscope node`."""

from engine.base.viewdata.chart_guides import CALL_LIST, SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide

GUIDE = Guide(
    summary=(
        "Each node is a real program that speaks the Maelstrom protocol on its standard input and output. "
        "Simulated clients send it requests over a simulated network, and a checker judges the replies."
    ),
    main_view=(
        "The sequence diagram shows the latest messages between clients, nodes and services. After a violation, the "
        "main view lists the operations that prove it. Press {stage}, {zoom} and {face} for the clients' requests, and "
        "{stderr} to read the selected node's standard error."
    ),
    symbols={
        "✗": "the violation that the checker found",
    },
    faults=(
        FaultToTry(
            title="Crash a node",
            command="crash",
            effect="Its process is killed.",
            then=FaultToTry(
                title="Restart it",
                command="restart",
                effect="A new process starts, and receives `init` again.",
            ),
        ),
        FaultToTry(
            title="Partition the network",
            command="partition",
            effect="Messages between the two sides are dropped.",
            then=FaultToTry(
                title="Heal",
                command="heal",
                effect="The sides can exchange messages again.",
            ),
        ),
        FaultToTry(
            title="Lose messages",
            command="loss 30%",
            effect="Messages are dropped at random, so a program that does not retry loses updates.",
        ),
    ),
    charts=(SEQUENCE_DIAGRAM, CALL_LIST),
)
