"""The guide to the generals scenario."""

from engine.base.viewdata.chart_guides import SEQUENCE_DIAGRAM, TREE
from engine.base.viewdata.guide import FaultToTry, Guide

GUIDE = Guide(
    summary=(
        "A commander orders attack or retreat, and any general may be a traitor. All loyal lieutenants must obey "
        "the same order (`IC1`), and it must be the commander's order if the commander is loyal (`IC2`). The "
        "lieutenants relay what they receive for m + 1 rounds and then decide."
    ),
    main_view=(
        'The main view is a tree of the orders that each lieutenant received. A node such as "g2 says g0 said" is '
        "one message, and its children are what the other lieutenants say about it. With oral messages, a "
        "lieutenant takes the majority at each level, from the leaves up. A missing order counts as retreat. Lies "
        "are highlighted, and the heading counts them. If the pane has no room for the sequence diagram, press "
        "{stage} and then {zoom}."
    ),
    symbols={
        "▲ ▽": "attack, retreat",
        "·": "an order that has not arrived yet",
        "✕": "no valid order arrived; after a name, the general was down",
        "◆": "both orders arrived with valid signatures",
        "☠": "a traitor",
        "?": "a general that is blamed for lost messages",
    },
    faults=(
        FaultToTry(
            title="Remove the traitor",
            command="byzantine g1,g2,g3 honest",
            effect="No traitor is left for the next order.",
            causes="not any * byzantine",
            then=FaultToTry(
                title="Split the orders",
                command="byzantine commander split",
                effect=(
                    "The commander sends different orders, yet the lieutenants agree. They relay the orders and take "
                    "the majority."
                ),
                causes="commander byzantine and verdict 2 times and agreed = 1",
            ),
        ),
        FaultToTry(
            title="Crash the commander",
            command="crash commander",
            effect="No order arrives, so each loyal lieutenant falls back to retreat.",
            stops="2 of * state:attacks",
        ),
        FaultToTry(
            title="Delay every message",
            command="latency 1s",
            effect="Orders miss their round, so the loyal lieutenants retreat.",
            stops="2 of * state:attacks",
        ),
    ),
    charts=(TREE, SEQUENCE_DIAGRAM),
)
