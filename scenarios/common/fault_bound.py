"""The warning above a main view while more agents are Byzantine than the protocol tolerates."""

from collections.abc import Iterable

from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.runtime.observers.fault_kinds import HONEST
from engine.simulation import Simulation


def byzantine_agents(sim: Simulation, agents: Iterable[Agent]) -> list[Agent]:
    """Return those of `agents` that are Byzantine now. One that is down counts, and one that has left does not."""
    return [agent for agent in agents if agent.mode != HONEST and agent.id not in sim.lifecycle.left]


def bound_warning(byzantine: int, noun: str, tolerated: int, guarantee: str, *, symbol: str = "") -> tuple[str, ...]:
    """Return the wordings of `StageView.warning`, or () if the `byzantine` agents are no more than `tolerated`.

    `noun` names one such agent, `guarantee` is the property that needs the bound, and `symbol` is the bound's name in
    the protocol's paper.
    """
    if byzantine <= tolerated:
        return ()
    bound = f"{symbol} = {tolerated:,}" if symbol else f"{tolerated:,}"
    limit = f"only {bound}" if tolerated else "none"
    subject = plural(byzantine, f"Byzantine {noun}")
    verb = "are" if tolerated > 1 else "is"
    return (
        f"{subject}, but {limit} {verb} tolerated: {guarantee} is no longer guaranteed",
        f"{subject}, {limit} tolerated: {guarantee} not guaranteed",
        f"{byzantine:,} Byzantine, {limit} tolerated: {guarantee} not guaranteed",
        f"{byzantine:,} Byzantine, {limit} tolerated: no guarantee",
        f"{byzantine:,} Byzantine, {limit} tolerated",
    )
