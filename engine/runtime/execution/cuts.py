"""Converts between the sides that a command names and the cuts of the network."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Sequence, Set
from typing import TYPE_CHECKING

from engine.base.commands import vocabulary as c
from engine.base.commands.selection import REST
from engine.base.commands.value_parser import MAX_SELECTOR_TERMS
from engine.base.commands.values import Selector, SelectorTerm
from engine.runtime.execution.matching import selected_agents
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.topology.connectivity import Cut

if TYPE_CHECKING:
    from engine.runtime.observers.fault_spans import FaultSpan
    from engine.simulation import Simulation


def command_of(sim: Simulation, cut: Cut) -> c.Partition | c.OneWay:
    """Return the command that names the agents of `cut`. It stays the same when agents join or leave."""
    sides = [
        Selector((REST,) if index == cut.rest else tuple([SelectorTerm(sim.names[agent]) for agent in sorted(part)]))
        for index, part in enumerate(cut.parts)
    ]
    return c.OneWay(*sides) if cut.one_way else c.Partition(tuple(sides))


def heal_of(command: c.Command | None, cuts: Sequence[tuple[Simulation, Cut]]) -> c.Heal:
    """Return the heal of the `cuts` that `command` has added, one in each run. It names the agents if it can."""
    named, *others = dict.fromkeys([command_of(sim, cut) for sim, cut in cuts])
    is_too_long = any(len(side.items) > MAX_SELECTOR_TERMS for side in named.sides)
    return c.Heal(command if (others or is_too_long) and isinstance(command, c.Partition | c.OneWay) else named)


def find_partition(sim: Simulation, wanted: c.Partition | c.OneWay, skipped: Collection[int] = ()) -> FaultSpan | None:
    """Return the active partition that has the sides of `wanted`, or None. Of equal ones, return the latest.

    The sides may also be those of its command, such as `leader | *`, which could select other agents by now.
    `skipped` has the numbers of the spans to leave out.
    """
    spans = [span for span in reversed(sim.fault_log.spans.active(FaultKind.PARTITION)) if span.number not in skipped]
    tests: Sequence[Callable[[FaultSpan], bool]] = (
        lambda span: command_of(sim, span.target) == wanted,
        lambda span: span.start.command == wanted,
        lambda span: _has_sides(sim, span, wanted),
    )
    return next((span for test in tests for span in spans if test(span)), None)


def _has_sides(sim: Simulation, span: FaultSpan, wanted: c.Partition | c.OneWay) -> bool:
    """Return whether `wanted` selects the sides of `span`. It may omit the agents that have joined or left since."""
    cut: Cut = span.target
    is_random = any(term.count is not None or term.share is not None for side in wanted.sides for term in side.items)
    if is_random or cut.one_way != isinstance(wanted, c.OneWay):
        return False
    named = {side: selected_agents(sim, side) for side in wanted.sides if REST not in side.items}
    rest = set(range(len(sim.agents))).difference(*named.values())
    newcomers = [agent for agent, time in sim.lifecycle.joined.items() if time >= span.start.time]
    omitted = rest & {*newcomers, *sim.lifecycle.left}
    actual = _without(cut.parts, omitted)
    selected = _without([named.get(side, rest) for side in wanted.sides], omitted)
    return actual == selected if cut.one_way else Counter(actual) == Counter(selected)


def _without(sides: Sequence[Set[int]], agents: Set[int]) -> list[frozenset[int]]:
    return [frozenset(side - agents) for side in sides]
