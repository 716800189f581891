"""The summaries beside the lanes: active faults, and how many agents are informed."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import product

from engine.base.tone import Health
from engine.base.viewdata.panes import NetworkView
from widgets.kit.glyphs import HEALTH, LOST, PARTITION
from widgets.kit.routing import Point
from widgets.kit.text import Line, cells, clean, format_count
from widgets.messages.traffic.rows import DOWN

_PPM_PER_PERCENT = 10_000


def fault_summary(view: NetworkView, width: int) -> Line:
    """Describe the partition, the loss rate and the stopped agents in as much detail as fits; empty without faults."""
    down = [clean(node.name) for node in view.nodes if node.health in DOWN]
    frozen = [clean(node.name) for node in view.nodes if node.health == Health.FROZEN]
    if view.layout.sides:
        sizes = "|".join(
            [format_count(len(side.members)) for side in sorted(view.layout.sides, key=lambda s: min(s.members))]
        )
        cuts = [f"╱ partitioned {sizes}", f"╱ split {sizes}"]
    elif view.cuts:
        cuts = [f"{PARTITION} links cut: {clean('; '.join(view.cuts))}", f"{PARTITION} links cut"]
    else:
        cuts = [""]
    loss = view.loss_rates[0] if view.loss_rates else 0
    losses = [f"{LOST} {loss / _PPM_PER_PERCENT:.3g}% loss", ""] if loss else [""]
    details = product(
        cuts, _agents_in_state(LOST, down, "down"), _agents_in_state(HEALTH[Health.FROZEN], frozen, "frozen"), losses
    )
    options = ["  ".join(filter(None, parts)) for parts in details]
    text = next((option for option in options if cells(option) <= width), options[-1])
    return [(text, "bad!")] if text else []


def _agents_in_state(mark: str, names: Sequence[str], state: str) -> list[str]:
    """Return the ways to say that these agents are in a state, the longest first."""
    return [f"{mark} {', '.join(names)} {state}", f"{mark} {format_count(len(names))} {state}"] if names else [""]


def informed_summary(view: NetworkView, positions: Mapping[int, Point]) -> Line:
    """Count the informed running agents on each side of a partition, from left to right.

    Return an empty line if the scenario does not spread an update.
    """
    if view.news is None:
        return []
    down = {node.id for node in view.nodes if node.health in DOWN}
    sides = [side.members for side in view.layout.sides] or [frozenset(view.layout.positions)]
    sides.sort(key=lambda side: sum([positions[agent][0] for agent in side if agent in positions]) / max(1, len(side)))
    running = [side - down for side in sides]
    counts = [f"{format_count(len(side & view.news.tellers.keys()))} of {format_count(len(side))}" for side in running]
    return [(f"{HEALTH[Health.UP]} ", "accent"), (" | ".join(counts), "title!"), (f" {clean(view.news.words)}", "dim")]
