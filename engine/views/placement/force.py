"""A force-directed layout for irregular networks (Fruchterman and Reingold 1991).

Links attract and all agents repel. It uses only + − × ÷ and square roots in a fixed order, so every machine gets the
same result.
"""

from collections.abc import Callable, Sequence
from math import sqrt

from engine.views.placement.shapes import Point, disc_points, scale_to_margins

_WORK_BUDGET = 400_000  # total pairs of agents examined, which takes less than 0.1 s
_MAX_STEPS = 150


def force_directed_layout(members: Sequence[int], neighbours: Callable[[int], Sequence[int]]) -> list[Point]:
    """Return a position for each of `members`, filling the drawing area between the margins."""
    n = len(members)
    index = {agent: i for i, agent in enumerate(members)}
    adjacency = [[index[b] for b in neighbours(agent)] for agent in members]
    # One unit is the distance at which a pull and a push are in balance.
    side = sqrt(n)
    xs, ys = [0.0] * n, [0.0] * n
    for i, (x, y) in zip(_breadth_first(adjacency), disc_points((0.0, 0.0), 0.56 * side, n), strict=True):
        xs[i], ys[i] = x, y
    steps = max(1, min(_MAX_STEPS, 2 * _WORK_BUDGET // (n * n)))
    for step in range(steps):
        heat = 0.3 * side * (1 - step / steps)
        _apply_forces(xs, ys, adjacency, heat)
    return list(zip(_normalize_positions(xs), _normalize_positions(ys), strict=True))


def _apply_forces(xs: list[float], ys: list[float], adjacency: list[list[int]], heat: float) -> None:
    """Move each agent along the sum of its forces, by at most `heat`."""
    n = len(xs)
    rights, downs = [0.0] * n, [0.0] * n
    for i in range(n):
        x, y, right, down = xs[i], ys[i], rights[i], downs[i]
        for j in range(i + 1, n):
            dx = x - xs[j]
            dy = y - ys[j]
            push = 1.0 / (dx * dx + dy * dy + 0.001)
            dx *= push
            dy *= push
            right += dx
            down += dy
            rights[j] -= dx
            downs[j] -= dy
        for j in adjacency[i]:
            dx = xs[j] - x
            dy = ys[j] - y
            pull = sqrt(dx * dx + dy * dy)
            right += dx * pull
            down += dy * pull
        length = sqrt(right * right + down * down)
        scale = heat / length if length > heat else 1.0
        rights[i], downs[i] = right * scale, down * scale
    for i in range(n):
        xs[i] += rights[i]
        ys[i] += downs[i]


def _breadth_first(adjacency: list[list[int]]) -> list[int]:
    """Return all agents in breadth-first order, so that neighbours start close to each other."""
    order: list[int] = []
    seen: set[int] = set()
    for start in range(len(adjacency)):
        if start in seen:
            continue
        seen.add(start)
        edge = [start]
        while edge:
            order += edge
            fresh = []
            for i in edge:
                for j in adjacency[i]:
                    if j not in seen:
                        seen.add(j)
                        fresh.append(j)
            edge = fresh
    return order


def _normalize_positions(values: list[float]) -> list[float]:
    low, high = min(values), max(values)
    return [scale_to_margins(value - low, high - low) for value in values]
