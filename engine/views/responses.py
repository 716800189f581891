"""Finds the stages of a protocol's response to a fault among the notes of a run."""

from __future__ import annotations

from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, NamedTuple

from engine.declarations.authoring.overrides import declared_by
from engine.declarations.notes import agent_id_fields
from engine.declarations.stages import Response, Stage
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.trace.trace import Noted
from engine.views.key_events import author_name

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_CHAINS = 64  # a fault may be detected many times, such as once for each task of a crashed agent

_Chain = tuple[Noted[Any], ...]
"""A note for each of the first stages."""


def stopped_agents(sim: Simulation, time: int) -> set[int | None]:
    """Return the agents that were down or frozen at `time` (µs)."""
    spans = sim.fault_log.spans.between(time, time, FaultKind.CRASH, FaultKind.FAILURE, FaultKind.FREEZE)
    return {span.agent for span in spans}


class ReachedStage(NamedTuple):
    """A `stage`, the `note` that shows it, and its `sentence` with the values of the run."""

    stage: Stage
    note: Noted[Any]
    sentence: str


class NoteChains:
    """The notes of `sim` that show the stages of one `response`. Add each note, oldest first.

    Each detection starts a chain of notes, and the chain that gets furthest tells the story.
    """

    def __init__(self, sim: Simulation, response: Response) -> None:
        self._sim = sim
        self._names = list(response.stages)
        self._stages = list(response.stages.values())
        self._chains: list[_Chain] = []
        self.is_closed = False
        """Whether further notes are ignored, as they are once a chain has every stage."""

    def extend(self, note: Noted[Any]) -> bool:
        """Add `note` to the chains whose next stage it shows. Return whether there are any."""
        if self.is_closed:
            return False
        continued = [position for position, chain in enumerate(self._chains) if self._continues(chain, note)]
        for position in continued:
            self._chains[position] += (note,)
            self.is_closed |= len(self._chains[position]) == len(self._stages)
        return bool(continued)

    def start(self, note: Noted[Any]) -> bool:
        """Start a chain if `note` is a detection, and return whether it has started one."""
        if self.is_closed or len(self._chains) >= MAX_CHAINS or not self._continues((), note):
            return False
        self._chains.append((note,))
        return True

    def close(self) -> None:
        """Ignore all further notes."""
        self.is_closed = True

    def longest(self) -> _Chain:
        """Return the first of the chains that have got furthest at the run's position."""
        past = [tuple([note for note in chain if note.index <= self._sim.events]) for chain in self._chains]
        return max(past, key=len, default=())

    def reached(self) -> list[ReachedStage]:
        """Return the stages of the longest chain, in their order."""
        chain = self.longest()
        values = {name: self._fields_of(note) for name, note in zip(self._names, chain, strict=False)}
        return [
            ReachedStage(stage, note, stage.sentence.format_map(values))
            for stage, note in zip(self._stages, chain, strict=False)
        ]

    def _continues(self, chain: _Chain, note: Noted[Any]) -> bool:
        stage = self._stages[len(chain)]
        return type(note.data) is stage.note and (stage.accepts is None or stage.accepts(self._sim, note, chain))

    def _fields_of(self, note: Noted[Any]) -> SimpleNamespace:
        """Return the fields of `note` and its author `who`, with the names of agents in place of their ids."""
        kind: type = type(note.data)
        display = getattr(declared_by(note.data), "display", None)
        shown = [field.source or field.label for field in display.fields if field.format == "agent"] if display else []
        names, agents = self._sim.names, {*agent_id_fields(kind), *shown}
        fields = {name: names[value] if name in agents else value for name, value in note.data.items()}
        return SimpleNamespace(**fields, who=author_name(self._sim, note))


class ResponseTracker:
    """Follows one `response` in `sim` from the event `start` on. It stays right after a rewind on its branch."""

    def __init__(self, sim: Simulation, response: Response, start: int) -> None:
        self._sim = sim
        self._stages = list(response.stages.values())
        self._start = start
        self._serial = 0  # of the latest note that was read
        self._chains = NoteChains(sim, response)
        self.has_missed_notes = False
        """Whether the trace had dropped some notes before they were read, as it may after a long jump."""

    def reached(self) -> list[ReachedStage]:
        """Return the stages that the run has reached at its position, in their order."""
        self._read_new_notes()
        return self._chains.reached()

    def remaining(self) -> list[Stage]:
        """Return the stages that the run has yet to reach."""
        return self._stages[len(self._longest_chain()) :]

    @property
    def has_started(self) -> bool:
        """Whether the fault has been detected."""
        return bool(self._longest_chain())

    def _longest_chain(self) -> _Chain:
        self._read_new_notes()
        return self._chains.longest()

    def _read_new_notes(self) -> None:
        notes = self._sim.trace.notes
        if notes.total <= self._serial or self._chains.is_closed:
            return
        if notes.total - len(notes) > self._serial and notes[0].index > self._start:
            self.has_missed_notes = True
        wanted = {stage.note for stage in self._stages}
        for note in notes.after_serial(self._serial, unless=lambda kind: kind not in wanted):
            if note.index >= self._start:
                self._chains.extend(note)
                self._chains.start(note)
        self._serial = notes.total
