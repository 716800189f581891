"""The sides of a partition, and the marks of faulty agents in the panes."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Sequence
from itertools import combinations
from string import ascii_uppercase
from typing import TYPE_CHECKING, NamedTuple

from engine.runtime.observers.fault_kinds import CLOCK_KINDS, TRAITS, FaultKind
from engine.runtime.topology.connectivity import Cut, strong_components
from engine.runtime.topology.latency import SLICES, FileLatency, LinkLatency, from_model, quantiles
from engine.views.memoize import memoize

if TYPE_CHECKING:
    from engine.runtime.observers.fault_spans import FaultSpan
    from engine.simulation import Simulation

LINK_GLYPH, CLOCK_GLYPH = TRAITS[FaultKind.LOSS].glyph, TRAITS[FaultKind.SKEW].glyph


class Division(NamedTuple):
    """The agent ids on each of the `sides`, and the number of other links that are cut in either direction."""

    sides: list[list[int]]
    cut_links: int = 0
    link_cuts: frozenset[Cut] = frozenset()  # the partitions that cut those links


@memoize(lambda sim: (tuple(sim.network.cuts), tuple(sim.present()) if sim.network.cuts else ()))
def division(sim: Simulation) -> Division:
    """Return the sides of the active partitions.

    Sides are ordered by their lowest id, as in the Messages pane. In a one-way partition, the senders come first.
    A crash does not change the sides. Of several partitions, the one with the most agents says who is on a side.
    The others divide a side only if its agents can no longer reach each other.
    """
    cuts, groups = sim.network.cuts, _separated_groups(sim)
    if len(cuts) < 2:
        return Division(groups if is_one_way(sim) else sorted(groups))
    widest = max([frozenset().union(*cut.parts) for cut in cuts], key=len)
    members = {group[0]: group for group in groups}  # the first agent of a group stands for all of it
    firsts = sorted(widest & members.keys())
    components = strong_components(firsts, lambda _: firsts, sim.network.blocks)
    side_of = {first: number for number, component in enumerate(components) for first in component}
    pairs = [
        (one, other)
        for one, other in combinations(members, 2)
        if one not in side_of or other not in side_of or side_of[one] == side_of[other]
        if _is_cut(sim, one, other)
    ]
    sides = [sorted([agent for first in component for agent in members[first]]) for component in components]
    return Division(
        sorted(sides) if len(sides) > 1 else [],
        sum([len(members[one]) * len(members[other]) for one, other in pairs]),
        frozenset([cut for cut in cuts if any(cut.blocks(a, b) or cut.blocks(b, a) for a, b in pairs)]),
    )


def _separated_groups(sim: Simulation) -> list[list[int]]:
    """Group the agents that every partition treats alike. Leave out those that none separates from any other."""
    parts = [part for cut in sim.network.cuts for part in cut.parts]
    members: dict[tuple[int, ...], list[int]] = {}
    for agent in sim.present() if parts else ():
        membership = tuple([index for index, part in enumerate(parts) if agent in part])
        members.setdefault(membership, []).append(agent)
    groups = [members[membership] for membership in sorted(members)]
    return [group for group in groups if any(_is_cut(sim, group[0], other[-1]) for other in groups)]


def _is_cut(sim: Simulation, one: int, other: int) -> bool:
    return sim.network.blocks(one, other) or sim.network.blocks(other, one)


def side_labels(sim: Simulation) -> dict[int, str]:
    """Return the label of each partitioned agent's side: A to Z, then AA, AB and so on."""
    return {agent: _side_label(index) for index, side in enumerate(division(sim).sides) for agent in side}


def agent_marks(sim: Simulation) -> dict[int, str]:
    """Return glyphs for the faults that an agent's health does not show: degraded links and clock skew.

    A link marks both its ends, but an agent with degraded links to most others is marked alone. A fault of the whole
    network marks no agent. Neither does a link that is no worse than the others, or one to an agent that has left.
    """
    marks = dict.fromkeys(_ends_of_bad_links(sim), LINK_GLYPH)
    for agent in {span.target for span in sim.fault_log.spans.active(*CLOCK_KINDS)}:
        marks[agent] = marks.get(agent, "") + CLOCK_GLYPH
    return marks


def _ends_of_bad_links(sim: Simulation) -> list[int]:
    spans, lifecycle = sim.fault_log.spans.link_changes(), sim.lifecycle
    links = {frozenset(pair) for span in spans for pair in span.target or () if _is_worse_than_default(sim, span, pair)}
    if not links:
        return []
    counts = Counter([agent for link in links for agent in link])
    latest = max([span.start.time for span in spans])  # agents that have joined since then do not change the marks
    agents = [agent for agent in sim.present() if agent in counts or lifecycle.joined.get(agent, -1) < latest]
    hubs = {agent for agent, count in counts.items() if count > max(1, len(agents) // 2)}
    return [agent for link in links for agent in link & hubs or link]


def _is_worse_than_default(sim: Simulation, span: FaultSpan, pair: tuple[int, int]) -> bool:
    """Return whether the setting in `span` is worse for the link `pair` than the setting of the whole network."""
    default = getattr(sim.network.inherited_settings(*pair), span.kind.value)
    if span.kind is FaultKind.LATENCY:
        own, usual = _delays(sim, span.value, pair), _delays(sim, default, pair)
        return own[SLICES // 2] > usual[SLICES // 2] or own[-1] > usual[-1]
    if span.kind is FaultKind.BANDWIDTH:  # 0 is unlimited
        return bool(0 < span.value < (default or math.inf))
    return bool(span.value > default)


def _delays(sim: Simulation, latency: LinkLatency, pair: tuple[int, int]) -> Sequence[int]:
    """Return the quantiles (µs) of `latency` on the link `pair`."""
    if isinstance(latency, FileLatency):
        return quantiles(from_model(latency.model, sim.network.file_latency(latency, *pair)))
    return quantiles(latency)


def is_one_way(sim: Simulation) -> bool:
    """Return whether the only partition blocks one direction."""
    return len(sim.network.cuts) == 1 and sim.network.cuts[0].one_way


def _side_label(index: int) -> str:
    before, last = divmod(index, len(ascii_uppercase))
    return (_side_label(before - 1) if before else "") + ascii_uppercase[last]
