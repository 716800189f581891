"""The summaries beside the lanes: active faults, and how many agents are informed."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import product

from engine.base.plural import plural
from engine.base.tone import Health
from engine.base.viewdata.panes import NetworkView, Side
from widgets.kit.routing import Point
from widgets.kit.text import Line, clean, clip, first_fitting, format_count
from widgets.messages.traffic.nodes import RUNNING, WALL

_PPM_PER_PERCENT = 10_000


def fault_summary(view: NetworkView, width: int, *, has_wall: bool) -> Line:
    """Describe the partition, the loss rate and the stopped agents in as much detail as fits; empty without faults.

    If the picture `has_wall`, this is its legend.
    """
    down = [clean(node.name) for node in view.nodes if node.health in (Health.CRASHED, Health.FAILED)]
    frozen = [clean(node.name) for node in view.nodes if node.health == Health.FROZEN]
    if view.layout.sides:
        partition = f"{WALL} partition" if has_wall else "partition"
        *first, last = [format_count(len(side.members)) for side in sorted(view.layout.sides, key=_lowest_member)]
        cuts = [f"{partition}: {', '.join(first)} and {last} agents", partition]
    elif view.cuts:
        cuts = [f"links cut: {clean('; '.join(view.cuts))}", "links cut"]
    else:
        cuts = [""]
    losses = [f"links lose {view.loss_rate / _PPM_PER_PERCENT:.3g}%", ""] if view.loss_rate else [""]
    details = product(cuts, _agents_in_state(down, "down"), _agents_in_state(frozen, "frozen"), losses)
    options = ["; ".join(filter(None, parts)) for parts in details]
    text = first_fitting(options, width, clip(options[-1], width))
    return [(text, "bad")] if text else []


def _lowest_member(side: Side) -> int:
    return min(side.members)


def _agents_in_state(names: Sequence[str], state: str) -> list[str]:
    """Return the ways to say that these agents are in a state, the longest first."""
    return [f"{', '.join(names)} {state}", f"{plural(len(names), 'agent')} {state}"] if names else [""]


def informed_summary(view: NetworkView, positions: Mapping[int, Point]) -> Line:
    """Count the informed running agents on each side of a partition, from left to right.

    Return an empty line if the scenario does not spread an update.
    """
    if view.news is None:
        return []
    down = {node.id for node in view.nodes if node.health in (Health.CRASHED, Health.FAILED)}
    sides = [side.members for side in view.layout.sides] or [frozenset(view.layout.positions)]
    sides.sort(key=lambda side: sum([positions[agent][0] for agent in side if agent in positions]) / max(1, len(side)))
    running = [side - down for side in sides]
    counts = [f"{format_count(len(side & view.news.tellers.keys()))} of {format_count(len(side))}" for side in running]
    return [(f"{RUNNING} ", "accent"), (" | ".join(counts), "title!"), (f" {clean(view.news.words)}", "dim")]
