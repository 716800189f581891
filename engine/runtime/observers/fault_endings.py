"""Predicts which active faults a command would end."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from engine.base.commands import vocabulary as c
from engine.base.commands.selection import REST
from engine.base.commands.values import LinkSelector, Selector
from engine.runtime.execution.cuts import find_partition
from engine.runtime.execution.matching import selected_agents
from engine.runtime.observers.active_faults import link_setting
from engine.runtime.observers.fault_kinds import AGENT_KINDS, DOWN_KINDS, LINK_COMMANDS, FaultKind

if TYPE_CHECKING:
    from engine.runtime.observers.fault_spans import FaultSpan
    from engine.simulation import Simulation


def spans_ended_by(sim: Simulation, command: c.Command) -> list[FaultSpan]:
    """Return the active faults that `command` would end now. See `FaultSpans.ended_by`."""
    spans = sim.fault_log.spans
    match command:
        case c.Heal(partition) if partition is not None:
            return [span] if (span := find_partition(sim, partition)) else []
        case c.Heal():
            return spans.active(FaultKind.PARTITION)
        case c.Cancel():
            return spans.active(FaultKind.WAITING_CRASH)
        case c.CrashAt(who, ""):
            return [one for one in spans.active(FaultKind.WAITING_CRASH) if REST in who.items or one.target.who == who]
        case c.Restart(who):
            return _of_agents(sim, who, *DOWN_KINDS)
        case c.Thaw(who) | c.Crash(who):
            return _of_agents(sim, who, FaultKind.FREEZE)
        case c.Leave(who):
            return _of_agents(sim, who, *AGENT_KINDS) + _of_links_to(sim, who)
        case c.Byzantine(who, mode):
            return _of_agents(sim, who, FaultKind.BYZANTINE, new_value=mode)
        case c.Slow(who, factor):
            return _of_agents(sim, who, FaultKind.SLOWDOWN, FaultKind.SPEEDUP, new_value=factor)
        case c.Skew(who, offset, None):
            return _of_agents(sim, who, FaultKind.SKEW, new_value=offset)
        case c.Skew(who, _, rate):
            return _of_agents(sim, who, FaultKind.DRIFT, new_value=rate)
        case c.SetLatency() | c.SetLoss() | c.SetDuplicate() | c.SetReorder() | c.SetBandwidth():
            setting = link_setting(command)
            assert setting is not None
            return _of_links(sim, command.links, *setting)
    return []


def _named_agents(sim: Simulation, who: Selector) -> set[int]:
    """Return the agents that `who` selects, without those that it draws at random."""
    return selected_agents(sim, Selector(tuple([one for one in who.items if one.count is None and one.share is None])))


def _of_agents(sim: Simulation, who: Selector, *kinds: FaultKind, new_value: Any = None) -> list[FaultSpan]:
    spans = [span for span in sim.fault_log.spans.active(*kinds) if span.value != new_value]
    agents = _named_agents(sim, who) if spans else set()
    return [span for span in spans if span.target in agents]


def _of_links_to(sim: Simulation, who: Selector) -> list[FaultSpan]:
    """Return the faults whose links all have an end among the agents `who`."""
    spans = [span for span in sim.fault_log.spans.active(*LINK_COMMANDS) if span.target is not None]
    agents = _named_agents(sim, who) if spans else set()
    return [span for span in spans if all(not agents.isdisjoint(pair) for pair in span.target)]


def _of_links(sim: Simulation, links: LinkSelector | None, name: str, new_value: Any) -> list[FaultSpan]:
    """Return the faults that end on all their links if the attribute `name` of `links` gets the `new_value`."""
    spans = sim.fault_log.spans.active(FaultKind(name))
    if links is None or not spans:
        return [span for span in spans if span.target is not None or span.value != new_value]
    left, right = _named_agents(sim, links.left), _named_agents(sim, links.right)
    return [
        span
        for span in spans
        if span.target is not None and span.value != new_value
        if all((a in left and b in right) or (links.both and a in right and b in left) for a, b in span.target)
    ]
