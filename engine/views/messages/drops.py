"""Tells the drops of a fault that has ended from current ones."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import takewhile
from typing import TYPE_CHECKING

from msgspec.structs import replace

from engine.base.viewdata.passages import DROPPED, Passage

if TYPE_CHECKING:
    from engine.simulation import Simulation


class Repairs:
    """The last heal, change of the loss rate, and restart or thaw of each agent, since the time `since` (µs)."""

    def __init__(self, sim: Simulation, since: int) -> None:
        self._network = sim.network
        self._departures = sim.lifecycle.departures
        self._heal_index = self._loss_index = -1  # of their events
        self._recovery_indexes: dict[int, int] = {}
        for note in takewhile(lambda note: note.time >= since, reversed(sim.trace.notes)):
            if note.kind == "heal":
                self._heal_index = max(self._heal_index, note.index)
            elif note.kind in ("restart", "thaw"):
                self._recovery_indexes.setdefault(note.agent, note.index)
            elif note.kind == "link" and note.data.get("text", "").startswith("loss "):
                self._loss_index = max(self._loss_index, note.index)

    def has_ended(self, drop: Passage) -> bool:
        """Return whether the fault that dropped this message has ended, or its receiver had left, which is no fault."""
        if drop.fate == "dropped" and drop.target in self._departures and self._departures[drop.target] <= drop.due:
            return True
        if drop.fate == "cut":
            return not self._network.blocks(drop.source, drop.target) or 0 < drop.index <= self._heal_index
        if drop.fate == "lost":  # a loss is decided when the message is sent
            return drop.cause < self._loss_index
        return drop.index < self._recovery_indexes.get(drop.target, -1)


def mark_past_drops(sim: Simulation, passages: Iterable[Passage]) -> list[Passage]:
    """Return `passages`, with `is_past` set on each drop whose fault has ended."""
    passages = list(passages)
    since = min([passage.sent for passage in passages if passage.fate in DROPPED], default=None)
    if since is None:
        return passages
    repairs = Repairs(sim, since)
    return [replace(one, is_past=True) if one.fate in DROPPED and repairs.has_ended(one) else one for one in passages]


def without_past_drops(sim: Simulation, passages: Iterable[Passage]) -> tuple[Passage, ...]:
    """Return `passages` without the drops whose fault has ended."""
    return tuple([passage for passage in mark_past_drops(sim, passages) if not passage.is_past])
