"""The guide to the generals scenario."""

from collections.abc import Iterator

from engine.base.duration import SECOND, format_duration
from engine.base.viewdata.chart_guides import SEQUENCE_DIAGRAM, TREE
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import names_of
from scenarios.generals.commentary.stories import Majority, is_attack_due, is_order_due
from scenarios.generals.queries.run import GeneralsRun


def faults_to_try(sim: GeneralsRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    lieutenants = len(names_of(sim, "general")) - 1
    if lieutenants >= 2 and sim.params.m:
        removal = "byzantine * honest\n" if sim.params.traitors else ""  # a further traitor could exceed m
        yield StoryStep(
            title="Split the orders",
            command=f"{removal}byzantine commander split",
            effect="The commander sends different orders, yet the lieutenants agree. "
            "They relay the orders and take the majority.",
            causes="commander byzantine and verdict 2 times and agreed = 1",
            story=Majority,
            lead_in=LeadIn(is_order_due, 2 * sim.params.order_interval, "the next order"),
        )
    attack = LeadIn(is_attack_due, 3 * sim.params.order_interval, "an order to attack")
    yield StoryStep(
        title="Crash the commander",
        command="crash commander",
        effect="No order arrives, so each loyal lieutenant falls back to retreat.",
        stops="2 of * state:attacks",
        lead_in=attack,
    )
    yield StoryStep(
        title="Delay every message",
        command=f"latency {format_duration(max(SECOND, 2 * sim.params.round_length))}",
        effect="Orders miss their round, so the loyal lieutenants retreat.",
        stops="2 of * state:attacks",
        lead_in=attack,
    )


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
    charts=(TREE, SEQUENCE_DIAGRAM),
    faults_for=faults_to_try,
)
