"""Builds the commands that repair faults."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence, Set
from typing import Any, NamedTuple

from app.runs.live.commands.fault_settings import set_link
from engine.base.commands.values import Selector, SelectorTerm
from engine.runtime.execution.cuts import heal_of
from engine.runtime.observers.fault_kinds import AGENT_KINDS, DOWN_KINDS, LINK_COMMANDS, AgentRepair, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.simulation import Simulation

Fault = tuple[Simulation, FaultSpan]

_REPAIR_ORDER = (FaultKind.BYZANTINE, *AGENT_KINDS)  # an agent must be honest before it restarts


class Repair(NamedTuple):
    """Commands that repair faults of the `kinds`, and a short title for them. A hold has no kind."""

    title: str
    commands: tuple[str, ...]
    kinds: frozenset[FaultKind] = frozenset()
    agents: tuple[str, ...] = ()
    """The names of the agents, if it repairs one kind of their faults."""


def repair_since(runs: Sequence[Simulation], events: Sequence[int]) -> Repair | None:
    """Return the repair of the active faults that began after the given event of each run, or None if there are none.

    Faults from before the first injected one stay, such as a traitor that a parameter asks for.
    """
    faults = [
        (sim, span)
        for sim, event in zip(runs, events, strict=True)
        if (first := _first_injection(sim, event)) is not None
        for span in sim.fault_log.spans.active()
        if span.start.event >= first
    ]
    repairs = [*_network_repairs({span.kind for _, span in faults}, runs), *_agent_repairs(faults)]
    if len(repairs) > 1:
        commands = tuple([command for repair in repairs for command in repair.commands])
        return Repair("Repair the faults", commands, frozenset([kind for one in repairs for kind in one.kinds]))
    return repairs[0] if repairs else None


def _first_injection(sim: Simulation, after: int) -> int | None:
    """Return the first event since the event `after` in which a command started a fault, or None."""
    starts = [span.start for span in sim.fault_log.spans.between(0, sim.now)]
    return min([start.event for start in starts if start.command is not None and start.event > after], default=None)


def active_repairs(runs: Sequence[Simulation], only: Collection[str] = ()) -> list[Repair]:
    """Return a repair for each kind of active fault, or only for the faults of the agents named in `only`."""
    faults = _active(runs, *AGENT_KINDS)
    repairs = list(_agent_repairs([(sim, span) for sim, span in faults if not only or sim.names[span.target] in only]))
    if not only:
        repairs += _network_repairs(set(FaultKind), runs)
        if any(sim.holds.rules and not sim.holds.holds_everything for sim in runs):  # manual mode is not a fault
            repairs.append(Repair("End the holds", ("unhold",)))
    return repairs


def count_partitions(runs: Sequence[Simulation]) -> int:
    """Return the number of active partitions. One that several `runs` share counts once."""
    return len(_partitions(runs))


def partition_repairs(runs: Sequence[Simulation]) -> Iterator[Repair]:
    """Yield a repair for each active partition. Each leaves the other partitions in place."""
    for faults in _partitions(runs):
        sim, span = faults[0]
        heal = heal_of(span.start.command, [(run, own.target) for run, own in faults])
        yield Repair(f"Heal {span.target.describe(sim.names.__getitem__)}", (str(heal),), frozenset([span.kind]))


def _partitions(runs: Sequence[Simulation]) -> list[list[Fault]]:
    """Return the spans of each active partition, one from each run that has it. Its command identifies it."""
    partitions: dict[tuple[str, int], list[Fault]] = {}
    for sim in runs:
        repeats: Counter[str] = Counter()
        for span in sim.fault_log.spans.active(FaultKind.PARTITION):
            command = str(span.start.command)
            repeats[command] += 1
            partitions.setdefault((command, repeats[command]), []).append((sim, span))
    return list(partitions.values())


def link_resets(runs: Sequence[Simulation], kinds: Collection[FaultKind] = LINK_COMMANDS) -> list[str]:
    """Return the commands that give every link the settings of the scenario's parameters again, for these `kinds`."""
    commands = [
        link_command(span.kind, None if span.kind is FaultKind.LATENCY else getattr(sim.network.configured, span.kind))
        for sim in runs
        for span in sim.fault_log.spans.link_changes()
        if span.kind in kinds
    ]
    return list(dict.fromkeys(commands))


def link_command(name: str, value: Any) -> str:
    """Return the command that sets the attribute `name` of every link to `value`."""
    return str(set_link(name, value))


def down_agents(runs: Sequence[Simulation]) -> list[str]:
    """Return the names of the agents that have crashed or failed on any side."""
    return agent_names(_active(runs, *DOWN_KINDS))


def _active(runs: Sequence[Simulation], *kinds: FaultKind) -> list[Fault]:
    return [(sim, span) for sim in runs for span in sim.fault_log.spans.active(*kinds)]


def agent_names(faults: Sequence[Fault]) -> list[str]:
    """Return the name of each agent that has one of the `faults`, once and in the order of their ids."""
    by_agent = sorted(faults, key=lambda fault: fault[1].target)
    return list(dict.fromkeys([sim.names[span.target] for sim, span in by_agent]))


def _network_repairs(kinds: Set[FaultKind], runs: Sequence[Simulation]) -> Iterator[Repair]:
    if FaultKind.PARTITION in kinds and (count := count_partitions(runs)):
        yield Repair(
            "Heal" if count == 1 else f"Heal {count:,} partitions", ("heal",), frozenset([FaultKind.PARTITION])
        )
    if not kinds.isdisjoint(LINK_COMMANDS) and (resets := link_resets(runs)):
        changed = frozenset([span.kind for sim in runs for span in sim.fault_log.spans.link_changes()])
        yield Repair("Restore the links", tuple(resets), changed)


def _agent_repairs(faults: Sequence[Fault]) -> Iterator[Repair]:
    """Yield the repairs of those `faults` that agents have."""
    of_agents = [(sim, span) for sim, span in faults if span.kind in AGENT_KINDS]
    repaired: dict[AgentRepair, list[Fault]] = {}
    for sim, span in sorted(of_agents, key=lambda fault: _REPAIR_ORDER.index(fault[1].kind)):
        for repair in span.traits.repairs:
            repaired.setdefault(repair, []).append((sim, span))
    for repair, own in repaired.items():
        names = agent_names(own)
        who = names[0] if len(names) == 1 else f"{len(names):,} agents"
        command = repair.command(Selector(tuple(map(SelectorTerm, names))))
        yield Repair(repair.title.format(who), (str(command),), frozenset([span.kind for _, span in own]), tuple(names))
