"""Choose the lanes that get a row, and group them under headings such as `clients → replicas`."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from enum import IntEnum

from engine.base.viewdata.passages import Lane
from widgets.messages.traffic.readings import Reading

ACTIVE_S = 10
"""A lane keeps its rank for this many real seconds after its last message."""
RECENT_S = 20
"""After this many real seconds without a message, a lane gives way to background traffic."""
_CORE_LANES = 3

Route = tuple[str, str]
"""The roles that send and receive."""


class _Rank(IntEnum):
    """Why a lane should have a row, from the best reason to the worst."""

    ACTIVE = 0
    RESTING = 1
    BACKGROUND = 2
    SEPARATE_BACKGROUND = 3  # it needs a heading of its own
    OLD = 4
    OLD_BACKGROUND = 5


def route_of(lane: Lane) -> Route:
    """Return the roles between which a lane runs."""
    return lane.senders, lane.receivers


def rows_for(lanes: Sequence[Lane]) -> int:
    """Return the rows that these lanes and their headings need."""
    return len(lanes) + len(set(map(route_of, lanes)))


def choose_lanes(lanes: Sequence[Lane], readings: Sequence[Reading], rows: int, second: int) -> dict[Route, list[int]]:
    """Return the indexes of the lanes under each heading, so that both fit in `rows`. `second` is a real one in µs.

    A heading never gives its row to a lane. The lanes give way from the last one on, so that the others stay in place.
    If any lane loses or holds messages, so does one of those that are chosen.
    """
    ranked = _ranked(lanes, readings, second)
    chosen = _fitting(lanes, ranked, rows)
    failing = [index for index in ranked if readings[index].missed and not readings[index].is_idle]
    if failing and chosen.isdisjoint(failing):
        chosen = _fitting(lanes, [failing[0], *ranked], rows)
    groups: dict[Route, list[int]] = {route_of(lane): [] for lane in lanes}
    for index in sorted(chosen):
        groups[route_of(lanes[index])].append(index)
    return {route: indexes for route, indexes in groups.items() if indexes}


def _ranked(lanes: Sequence[Lane], readings: Sequence[Reading], second: int) -> list[int]:
    """Return the indexes of the lanes, best first. Those of one rank keep their order."""
    foreground = [index for index, lane in enumerate(lanes) if not lane.is_background]
    routes = {route_of(lanes[index]) for index in foreground}
    background = [index for index, lane in enumerate(lanes) if lane.is_background and route_of(lane) in routes]
    core = foreground[:_CORE_LANES]
    core += [index for index in background if not readings[index].is_idle][:1]  # a heartbeat detects a crash

    def rank(index: int) -> _Rank:
        lane, silence = lanes[index], readings[index].silence
        if silence >= RECENT_S * second:
            return _Rank.OLD_BACKGROUND if lane.is_background else _Rank.OLD
        if index in core:
            return _Rank.ACTIVE
        if lane.is_background:
            return _Rank.BACKGROUND if index in background else _Rank.SEPARATE_BACKGROUND
        return _Rank.ACTIVE if silence < ACTIVE_S * second else _Rank.RESTING

    return sorted(range(len(lanes)), key=rank)


def _fitting(lanes: Sequence[Lane], ranked: Iterable[int], rows: int) -> set[int]:
    """Take each of the `ranked` lanes for which a row is left, and a second one if it needs a new heading."""
    chosen: set[int] = set()
    routes: set[Route] = set()
    for index in ranked:
        route = route_of(lanes[index])
        if len(chosen) + 1 + len(routes) + (route not in routes) <= rows:
            chosen.add(index)
            routes.add(route)
    return chosen
