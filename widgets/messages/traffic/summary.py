"""The legends of the picture: the sides of a partition, and how many agents are informed."""

from collections.abc import Mapping

from engine.base.tone import Health
from engine.base.viewdata.panes import NetworkView
from widgets.kit.routing import Point
from widgets.kit.text import Line, clean, format_count
from widgets.messages.traffic.nodes import RUNNING, WALL


def partition_summary(view: NetworkView) -> Line:
    """Count the agents on each side of the partition."""
    sides = sorted([side.members for side in view.layout.sides], key=min)
    *first, last = [format_count(len(side)) for side in sides]
    return [(f"{WALL} partition: {', '.join(first)} and {last} agents", "bad")]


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
