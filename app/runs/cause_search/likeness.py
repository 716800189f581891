"""Decides how closely a note of a replay resembles a note of the run."""

from __future__ import annotations

from collections.abc import Iterable
from enum import IntEnum

from engine.declarations.notes import Note, tone_of
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.tools.explanation.causes.missing_messages import named_agents, texts_of
from engine.views.events import is_silent


class Likeness(IntEnum):
    """How closely the notes of a replay resemble the real one."""

    NONE = 0
    SAME_KIND = 1
    SAME_AGENTS = 2
    SAME_ITEMS = 3  # such as the task or the block


class RealNote:
    """The `note` of `sim` that is to be explained, with its `items`.

    Its author does not matter: an outcome that a replay has on another agent has not gone.
    """

    def __init__(self, sim: Simulation, note: Noted) -> None:
        self.note = note
        self.named = named_agents(sim, note)
        self.items: frozenset[str] = frozenset()
        """The texts of the note that messages mention, once the run is recorded."""
        fields = dict(note.data.items())
        self._sources = [
            other
            for other in sim.trace.notes
            if other.index == note.index and other.agent == note.agent and is_silent(other.data) and texts_of(other)
            if all(name in fields and fields[name] == value for name, value in other.data.items())
        ]
        """The silent notes that `note` repeats. A scenario can report the first of them, and fold the others away."""

    def may_resemble(self, payload: type) -> bool:
        """Return whether notes with this class of `payload` can have any likeness."""
        return any(payload is type(one.data) for one in (self.note, *self._sources))

    def likeness_of(self, sim: Simulation, notes: Iterable[Noted]) -> Likeness:
        """Return the closest likeness among the `notes` of the replay `sim`."""
        return max([self._likeness(sim, other) for other in notes], default=Likeness.NONE)

    def is_same_kind(self, other: Noted) -> bool:
        """Return whether `other` is the same kind of line as the note, whatever it names."""
        real = self.note.data
        if other.kind != self.note.kind or (isinstance(real, Note) and tone_of(other.data) != tone_of(real)):
            return False
        is_below_threshold = other.data.get("times", 0) < real.get("times", 1)  # as a task's first announcement is
        return not (is_silent(other.data) and not is_silent(real) and is_below_threshold)

    def _likeness(self, sim: Simulation, other: Noted) -> Likeness:
        if any(other.data == source.data for source in self._sources):
            return Likeness.SAME_ITEMS
        if not self.is_same_kind(other):
            return Likeness.NONE
        if named_agents(sim, other) != self.named:
            return Likeness.SAME_KIND
        return Likeness.SAME_AGENTS if self.items and self.items.isdisjoint(texts_of(other)) else Likeness.SAME_ITEMS
