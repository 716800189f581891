"""Sentences that say what a Byzantine behaviour will do, and the facts for those on what it has achieved.

The former are made from its `Intent`.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from engine.declarations.intent import Intent, declared_intent, parse_intent
from engine.runtime.observers.fault_kinds import HONEST
from engine.runtime.tampering import misbehaviour_of

if TYPE_CHECKING:
    from engine.declarations.agent import Agent
    from engine.declarations.misbehaviour import Misbehaviour
    from engine.simulation import Simulation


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


def _suited_behaviour(sim: Simulation, who: str, mode: str) -> Misbehaviour | None:
    """Return the behaviour `mode`, or None if it is undeclared or does not suit `who`."""
    return None if _is_unsuited(sim, who, mode) else misbehaviour_of(mode, sim.scenario.misbehaviours)


def _intent_of(sim: Simulation, who: str, mode: str) -> Intent | None:
    """Return what `who` will do in `mode`, or None if no help says so."""
    behaviour = _suited_behaviour(sim, who, mode)
    return (declared_intent(behaviour) or parse_intent(behaviour.help)) if behaviour else None


def behaviour_summary(sim: Simulation, who: str, mode: str) -> str:
    """Return the help of `mode` without its detail; empty if the mode is undeclared, or does not suit `who`."""
    if intent := _intent_of(sim, who, mode):
        return f"will {intent.plan}"
    behaviour = _suited_behaviour(sim, who, mode)
    return behaviour.help.partition("; ")[0] if behaviour else ""


def describe_intent(sim: Simulation, who: str, mode: str) -> str:
    """Return a sentence such as `s1 will forget its log when it restarts`; empty if the help has another form."""
    intent = _intent_of(sim, who, mode)
    return f"{who} will {intent.plan}" if intent else ""


def shared_intent(sim: Simulation, names: Sequence[str], mode: str) -> str:
    """Return a predicate such as `will forget its log` if it holds for each of the named agents, or an empty string."""
    return behaviour_summary(sim, names[0], mode) if all(_intent_of(sim, who, mode) for who in names) else ""


def describe_start(sim: Simulation, who: str, mode: str, *, is_past: bool = False) -> str:
    """Return the sentence for the moment at which the agent named `who` gets the behaviour `mode`."""
    start = f"{who} {'became' if is_past else 'is now'} Byzantine"
    if _is_unsuited(sim, who, mode):
        return f"{start} ({mode}), but that mode is not meant for its role"
    if intent := _intent_of(sim, who, mode):
        return f"{start} ({mode}) and {'planned to' if is_past else 'will'} {intent.plan}"
    summary = behaviour_summary(sim, who, mode)
    return f"{start} ({mode}): {summary}" if summary else f"{start}: {mode}"


def describe_first_action(sim: Simulation, who: str, mode: str) -> str:
    """Return the sentence for the moment at which the behaviour `mode` first makes an agent break the protocol."""
    intent = _intent_of(sim, who, mode)
    return f"{who} starts to {intent.action}" if intent else f"{who} acts as “{mode}” for the first time"
