"""Sentences that say what a Byzantine behaviour will do, and the facts for those on what it has achieved.

The former are made from its help. `Misbehaviour` describes the form.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from engine.runtime.observers.fault_kinds import HONEST
from engine.runtime.tampering import misbehaviour_of

if TYPE_CHECKING:
    from engine.declarations.agent import Agent
    from engine.simulation import Simulation

_FUTURE = "will "


def active_attackers(sim: Simulation) -> list[Agent]:
    """Return the running agents that are Byzantine now and have acted in their current mode, by id."""
    lifecycle = sim.lifecycle
    agents = map(sim.agent, sorted(lifecycle.misbehaved - lifecycle.yet_to_act - lifecycle.left))
    return [agent for agent in agents if agent.mode != HONEST and lifecycle.is_up(agent.id)]


def count_during_attack(sim: Simulation, attacker: Agent, counter: str) -> int:
    """Return the growth of `counter` in `sim.meters` since `attacker` got its current mode."""
    before = sim.lifecycle.counters_before_mode.get(attacker.id, {})
    return round(sim.meters.value(counter) - before.get(counter, 0))


def _is_unsuited(sim: Simulation, who: str, mode: str) -> bool:
    """Return whether the agent named `who` cannot do what the help of `mode` says."""
    behaviour = misbehaviour_of(mode, sim.scenario.misbehaviours)
    return behaviour is not None and who in sim.ids and not behaviour.suits(sim.agents[sim.ids[who]])


def behaviour_summary(sim: Simulation, who: str, mode: str) -> str:
    """Return the help of `mode` up to its first semicolon; empty if the mode is undeclared, or does not suit `who`."""
    behaviour = misbehaviour_of(mode, sim.scenario.misbehaviours)
    return behaviour.help.partition("; ")[0] if behaviour and not _is_unsuited(sim, who, mode) else ""


def describe_intent(sim: Simulation, who: str, mode: str) -> str:
    """Return a sentence such as `s1 will forget its log when it restarts`; empty if the help has another form."""
    summary = behaviour_summary(sim, who, mode)
    return f"{who} {summary}" if summary.startswith(_FUTURE) else ""


def shared_intent(sim: Simulation, names: Sequence[str], mode: str) -> str:
    """Return a predicate such as `will forget its log` if it holds for each of the named agents, or an empty string."""
    summaries = [behaviour_summary(sim, who, mode) for who in names]
    return summaries[0] if all(summary.startswith(_FUTURE) for summary in summaries) else ""


def describe_start(sim: Simulation, who: str, mode: str, *, is_past: bool = False) -> str:
    """Return the sentence for the moment at which the agent named `who` gets the behaviour `mode`."""
    start = f"{who} {'became' if is_past else 'is now'} Byzantine"
    if _is_unsuited(sim, who, mode):
        return f"{start} ({mode}), but that mode is not meant for its role"
    summary = behaviour_summary(sim, who, mode)
    if summary.startswith(_FUTURE):
        return f"{start} ({mode}) and {summary.replace(_FUTURE, 'planned to ', 1) if is_past else summary}"
    return f"{start} ({mode}): {summary}" if summary else f"{start}: {mode}"


def describe_first_action(sim: Simulation, who: str, mode: str) -> str:
    """Return the sentence for the moment at which the behaviour `mode` first makes an agent break the protocol."""
    summary = behaviour_summary(sim, who, mode)
    if summary.startswith(_FUTURE):
        return f"{who} starts to {summary.removeprefix(_FUTURE).partition(' when ')[0]}"
    return f"{who} acts as “{mode}” for the first time"
