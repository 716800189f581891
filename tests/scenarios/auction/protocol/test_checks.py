"""No value in any field of an auction message crashes an agent."""

from typing import Any

import pytest

from engine.base.streams import Stream
from engine.protocols.wellformed import is_well_formed
from engine.simulation import Simulation
from scenarios.launch import launch

SETTINGS: list[dict[str, Any]] = [
    {"managers": 2},
    {"rule": "english"},
    {"mode": "neighbours", "topology": "ring", "skills": 3},
    {"mode": "single-item", "rule": "first-price"},
]
VALUES = {
    int: (0, -1, 2, 999, -(1 << 53), (1 << 53), 1 << 70, -(1 << 70)),
    float: (0.0, -1.0, 1e300, float("nan"), float("inf"), -float("inf")),
    str: ("", "t-99", "x" * 1000),
    bool: (True, False),
    tuple: ((), (-1, -1), (999, 10**9), (("t-01", -1, float("nan")),), (("t-01", 1 << 70, 1.0),)),
    type(None): (None, float("nan"), -1.0),
}


def changed(message: Any, draws: Stream) -> Any:
    """The message with one field, of its own or of one inside, set to some value of its type."""
    from msgspec.structs import replace

    name = draws.choice(message.__struct_fields__)
    value = getattr(message, name)
    if hasattr(value, "__struct_fields__"):
        return replace(message, **{name: changed(value, draws)})
    if isinstance(value, tuple) and value and hasattr(value[0], "__struct_fields__"):
        return replace(message, **{name: (changed(value[0], draws), *value[1:])})
    return replace(message, **{name: draws.choice(VALUES[type(value)])})


def failures(sim: Simulation) -> list[str]:
    return [str(note.data.get("traceback", note.data)) for note in sim.trace.notes if note.kind == "failed"]


@pytest.mark.parametrize("which", range(len(SETTINGS)))
@pytest.mark.parametrize("seed", range(2))
def test_no_field_of_any_message_makes_an_agent_fail(which: int, seed: int) -> None:
    sim = launch("auction", {**SETTINGS[which], "tasks": 8, "gap": 0.2}, seed)
    draws, alter = Stream(seed, "edits"), Stream(seed, "alterations")
    are_right = []

    def forged(agent: Any) -> Any:
        def take(sender: int, message: Any) -> None:
            message = changed(message, alter) if draws.chance(0.3) else message
            are_right.append(is_well_formed(message))
            agent.on_message(sender, message)

        return take

    for agent in sim.agents:
        sim.handlers[agent.id] = forged(agent)
    for moment in range(1, 9):
        sim.run(until=sim.seconds + 1)
        if moment == 4 and "m-1" in sim.ids:
            sim.apply("crash m-1")
    assert not all(are_right)
    assert not failures(sim), failures(sim)[0]


def test_a_heartbeat_for_an_unknown_market_is_ignored() -> None:
    sim = launch("auction", {"topology": "grid"}, 328)
    from scenarios.auction.protocol.messages import Heartbeat

    witness = sim.agents[sim.ids["w-1"]]
    sim.run(until=1)
    for beat in (Heartbeat(2, -(1 << 53), 0), Heartbeat(0, -(1 << 53), 0), Heartbeat(-1, 5, 0)):
        witness.on_message(sim.ids["m-1"], beat)
    assert witness.voter.promised in ({}, {0: 1})
