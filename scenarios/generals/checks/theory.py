"""The messages and rounds that the paper predicts."""

from collections.abc import Mapping
from typing import Any

from engine.declarations.theory import Theory
from scenarios.generals.queries.campaigns import participating_generals
from scenarios.generals.queries.run import GeneralsRun


def theories(sim: GeneralsRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Return the cost of one campaign. The number of messages is withheld if a general may send others."""
    sends_everything = ("honest", "random", "flip", "split") if sim.params.algorithm == "om" else ("honest",)
    all_send = all(
        general.mode in sends_everything and sim.is_up(general.id) for general in participating_generals(sim)
    )
    cost = (
        Theory(sim.params.message_count)
        if all_send
        else Theory(withheld="faulty generals may send more or fewer messages")
    )
    return {"messages": cost, "rounds": Theory(sim.params.m + 1)}
