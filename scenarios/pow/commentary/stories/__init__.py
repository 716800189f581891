"""The stories of proof of work, and the rules that choose among them."""

from __future__ import annotations

from engine.declarations.stories import Story
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change
from scenarios.pow.checks.faults import DoubleSpender
from scenarios.pow.commentary.stories.double_spend import DoubleSpend
from scenarios.pow.commentary.stories.hash_power import HashPower
from scenarios.pow.commentary.stories.partition import Heal, Partition, sides_of
from scenarios.pow.commentary.stories.slow_network import RestoredNetwork, SlowNetwork
from scenarios.pow.queries import cluster
from scenarios.pow.queries.run import PowRun


def choose(sim: PowRun, trigger: Change) -> Story | None:
    """Return the story of the faults that have changed. A partition outranks an attack, which outranks the others."""
    if not cluster.hash_power_shares(sim) or any(node.eclipsed_by for node in cluster.miners(sim)):
        return None
    if sim.network.cuts:
        return _during_partition(sim, trigger)
    previous = trigger.previous
    for span in trigger.started_of(FaultKind.BYZANTINE):
        attacker = cluster.miner(sim, span.target)
        if isinstance(attacker.strategy, DoubleSpender) and len(_attackers(sim)) == 1:
            attack = DoubleSpend(sim, attacker, attacker.strategy)
            return attack if attack.can_continue(sim) else None
    if isinstance(previous, DoubleSpend) and _leaves_attack(sim, trigger, previous):
        return previous
    return None if _attackers(sim) else _among_honest_miners(sim, trigger)


def _attackers(sim: PowRun) -> set[int]:
    return {span.target for span in sim.fault_log.spans.active(FaultKind.BYZANTINE)}


def _leaves_attack(sim: PowRun, trigger: Change, attack: DoubleSpend) -> bool:
    """Return whether the story of `attack` continues. An attacker turns honest by itself when its one attempt ends."""
    if attack.is_over:
        return not trigger.started and trigger.ended == trigger.ended_of(FaultKind.BYZANTINE)
    return attack.can_continue(sim) and not trigger.started_of(FaultKind.BYZANTINE)


def _during_partition(sim: PowRun, trigger: Change) -> Story | None:
    """Return the story of a partition into two sides, each of which has running miners, and only honest ones."""
    sides, previous = sides_of(sim, sim.network.cuts), trigger.previous
    if sides is None or _attackers(sim):
        return None
    if trigger.started_of(FaultKind.PARTITION) or trigger.ended_of(FaultKind.PARTITION):
        return Partition(sim, sides)
    return previous if isinstance(previous, Partition) and previous.sides == sides else None


def _among_honest_miners(sim: PowRun, trigger: Change) -> Story | None:
    """Return the story of a change in a network that has no partition and no attacker."""
    previous, spans = trigger.previous, sim.fault_log.spans
    if healed := trigger.ended_of(FaultKind.PARTITION):
        sides = sides_of(sim, [span.target for span in healed])
        return Heal(sim, sides, previous) if sides else None
    if any(span.noun == "hashpower" for span in (*trigger.started, *trigger.ended)):
        return HashPower(sim)
    delays = spans.active(FaultKind.LATENCY)
    if trigger.started_of(FaultKind.LATENCY) and [span.target for span in delays] == [None]:
        return SlowNetwork(sim, delays[0])
    if (restored := trigger.ended_of(FaultKind.LATENCY)) and not delays:
        return RestoredNetwork(sim, restored[0])
    return previous if isinstance(previous, Heal) and not previous.is_over else None
