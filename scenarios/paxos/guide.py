"""The guide to the paxos scenario."""

from engine.base.viewdata.chart_guides import SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide

GUIDE = Guide(
    summary=(
        "Paxos chooses one value for each slot of a log, although messages are lost and agents crash. In phase 1, "
        "a proposer collects promises from a quorum of acceptors, which reveal any value that may already be "
        "chosen. In phase 2, it proposes that value, or else its own. A value is chosen once a quorum accepts it "
        "in one ballot, even if no learner finds out."
    ),
    main_view=(
        "Each row is a ballot, named by its round and proposer, and each column is an acceptor. A cell shows that "
        "acceptor's response. The row ends with the ballot's outcome. The title gives the quorum sizes."
    ),
    symbols={
        "·": "no reply",
        "▲": "promised",
        "▽": "rejected with a Nack, which an acceptor also sends unasked when it promises a higher ballot",
        "■": "accepted",
        "★": "accepted as part of a quorum",
        "○": "accepted another value",
        "✗": "a false reply: a faulty acceptor broke a promise or hid an accepted value",
        "✓ ♛ !": "in the sequence diagram: a value is decided, a proposer becomes the leader, values collide",
    },
    faults=(
        FaultToTry(
            title="Crash a minority",
            command="crash a-1,a-2",
            effect="Three of five acceptors are a quorum, so values are still chosen.",
            causes="a-1 crashed and learnt 3 times",
        ),
        FaultToTry(
            title="Crash a majority",
            command="crash a-1,a-2,a-3",
            effect="No ballot reaches a quorum, so nothing is chosen.",
            stops="decided",
            then=FaultToTry(
                title="Restart one acceptor",
                command="restart a-1",
                effect="Values are chosen again.",
                causes="decided",
            ),
        ),
        FaultToTry(
            title="Isolate the learner",
            command="partition l-1 | *",
            effect="Values are still chosen, but l-1 does not find out.",
            causes="decided 3 times and not l-1 learnt 2 times",
            then=FaultToTry(
                title="Heal",
                command="heal",
                effect="l-1 fetches values that it missed.",
                causes="l-1 learnt 5 times",
            ),
        ),
    ),
    charts=(SEQUENCE_DIAGRAM,),
)
