"""Finds the stages of a protocol's response to a fault among the notes of a run."""

from __future__ import annotations

from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, NamedTuple

from engine.declarations.notes import agent_id_fields
from engine.declarations.stages import Response, Stage
from engine.runtime.trace.trace import Noted
from engine.views.key_events import author_name

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_CHAINS = 64  # a fault may be detected many times, such as once for each task of a crashed agent

_Chain = tuple[Noted[Any], ...]
"""A note for each of the first stages."""


class ReachedStage(NamedTuple):
    """A `stage`, the `note` that shows it, and its `sentence` with the values of the run."""

    stage: Stage
    note: Noted[Any]
    sentence: str


class ResponseTracker:
    """Follows one `response` in `sim` from the event `start` on. It stays right when the run goes back on its branch.

    Each detection starts a chain of notes, and the chain that gets furthest tells the story.
    """

    def __init__(self, sim: Simulation, response: Response, start: int) -> None:
        self._sim = sim
        self._names = list(response.stages)
        self._stages = list(response.stages.values())
        self._start = start
        self._serial = 0  # of the latest note that was read
        self._chains: list[_Chain] = []
        self.has_missed_notes = False
        """Whether the trace had dropped some notes before they were read, as it may after a long jump."""

    def reached(self) -> list[ReachedStage]:
        """Return the stages that the run has reached at its position, in their order."""
        chain = self._longest_chain()
        values = {name: self._fields_of(note) for name, note in zip(self._names, chain, strict=False)}
        return [
            ReachedStage(stage, note, stage.sentence.format_map(values))
            for stage, note in zip(self._stages, chain, strict=False)
        ]

    def remaining(self) -> list[Stage]:
        """Return the stages that the run has yet to reach."""
        return self._stages[len(self._longest_chain()) :]

    @property
    def has_started(self) -> bool:
        """Whether the fault has been detected."""
        return bool(self._longest_chain())

    def _longest_chain(self) -> _Chain:
        self._read_new_notes()
        past = [tuple([note for note in chain if note.index <= self._sim.events]) for chain in self._chains]
        return max(past, key=len, default=())

    def _read_new_notes(self) -> None:
        notes = self._sim.trace.notes
        if notes.total <= self._serial or self._is_complete:
            return
        if notes.total - len(notes) > self._serial and notes[0].index > self._start:
            self.has_missed_notes = True
        wanted = {stage.note for stage in self._stages}
        for note in notes.after_serial(self._serial, unless=lambda kind: kind not in wanted):
            if note.index >= self._start and not self._is_complete:
                self._add(note)
        self._serial = notes.total

    @property
    def _is_complete(self) -> bool:
        return any(len(chain) == len(self._stages) for chain in self._chains)

    def _add(self, note: Noted[Any]) -> None:
        self._chains = [(*chain, note) if self._continues(chain, note) else chain for chain in self._chains]
        if len(self._chains) < MAX_CHAINS and self._continues((), note):
            self._chains.append((note,))

    def _continues(self, chain: _Chain, note: Noted[Any]) -> bool:
        stage = self._stages[len(chain)]
        return type(note.data) is stage.note and (stage.accepts is None or stage.accepts(self._sim, note, chain))

    def _fields_of(self, note: Noted[Any]) -> SimpleNamespace:
        """Return the fields of `note` and its author `who`, with the names of agents in place of their ids."""
        kind: type = type(note.data)
        names, agents = self._sim.names, agent_id_fields(kind)
        fields = {name: names[value] if name in agents else value for name, value in note.data.items()}
        return SimpleNamespace(**fields, who=author_name(self._sim, note))
