"""The data of a diagram that follows one item through the phases of a protocol. These types are private."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, ClassVar, Literal

from msgspec import Struct

from engine.base.tone import Health, Tone
from engine.base.viewdata import chart_guides
from engine.base.viewdata.filtering import Filtered
from engine.base.viewdata.guide import ChartGuide
from engine.base.viewdata.main_view.messages import explain_message
from engine.base.viewdata.main_view.part import Explanation
from engine.base.viewdata.main_view.replicas import PhaseGrid
from engine.base.viewdata.main_view.timers import Countdown
from engine.base.viewdata.passages import Passage

if TYPE_CHECKING:
    from engine.views.causes import CauseFinder


class DiagramLane(Struct, frozen=True):
    """An agent's line. `role` is one word, such as `backup`, and `side` numbers its side of a partition."""

    id: int
    name: str
    role: str
    health: Health = Health.UP
    leads: bool = False
    side: int = 0


class PhaseArrow(Struct, frozen=True):
    """A message. `tag` is the letter of its version, `FALSE_MESSAGE`, or empty."""

    passage: Passage
    tag: str = ""
    has_arrived_twice: bool = False


class LogEntry(Struct, frozen=True):
    """A sequence number in a log, and the `name` of its block, if that is known."""

    seq: int
    name: str = ""
    state: Literal["executed", "followed", "copied", "missing"] = "executed"


class LaneState(Struct, frozen=True):
    """The progress of an agent in one phase.

    Attributes:
        lane: The agent's id.
        word: Such as `prepared`. Where that does not fit, `sign` replaces it.
        sign: The short form of the word.
        tone: The colour of the word or the timer.
        have: The votes that it holds, of the `need` of its phase.
        version: The letter of the version that it votes for, if there are several.
        timer: A timer that it runs.
        log: The end of its log.
    """

    lane: int
    word: str = ""
    sign: str = ""
    tone: Tone = "good"
    have: int | None = None
    version: str = ""
    timer: Countdown | None = None
    log: tuple[LogEntry, ...] = ()


class PhaseColumn(Struct, frozen=True):
    """A column of the diagram. Its width depends on neither `arrows` nor `states`, so nothing moves as they come.

    Attributes:
        titles: Its headings, longest first.
        tone: The colour of its heading and its arrows.
        rules: Wordings of what it takes to complete it, longest first.
        senders: The agents that have a place for their arrows. If there are none, all arrows share one place.
        arrows: At most one for each sender and receiver.
        states: What the agents have reached.
        need: The votes that complete it; 0 if it counts none.
        word_width: The cells that the longest word or timer of its `states` can take.
        duration: Its time in µs, once the next phase has begun.
        is_wait: Whether it has timers, and no messages.
        has_logs: Whether its `states` are logs, which take all spare width.
        sign_width: The cells that the longest sign of its `states` can take.
    """

    titles: tuple[str, ...]
    tone: Tone = "plain"
    rules: tuple[str, ...] = ()
    senders: tuple[int, ...] = ()
    arrows: tuple[PhaseArrow, ...] = ()
    states: tuple[LaneState, ...] = ()
    need: int = 0
    word_width: int = 0
    duration: int | None = None
    is_wait: bool = False
    has_logs: bool = False
    sign_width: int = 1


class DiagramSubject(Struct, frozen=True):
    """A request in the heading: its wordings, longest first, its selection key, and the letter of its version."""

    texts: tuple[str, ...]
    key: str = ""
    version: str = ""


class PhaseDiagram(Struct, frozen=True):
    """A lane for each agent, a column for each phase, and the end of a `chain` below them, after its `caption`.

    `facts` has wordings for the right of the heading, longest first. `latest` has each lane's latest mark, for a narrow
    pane.
    """

    subjects: tuple[DiagramSubject, ...]
    facts: tuple[str, ...]
    lanes: tuple[DiagramLane, ...]
    phases: tuple[PhaseColumn, ...]
    caption: str = ""
    chain: tuple[LogEntry, ...] = ()
    latest: tuple[LaneState, ...] = ()

    def passages(self) -> Iterator[Passage]:
        """Yield the messages that are drawn."""
        return (arrow.passage for phase in self.phases for arrow in phase.arrows)


class GridWithDiagram(PhaseGrid, frozen=True, kw_only=True):
    """A vote matrix, and a `diagram` that replaces it and the parts after it wherever there is room."""

    diagram: PhaseDiagram

    guide: ClassVar[ChartGuide] = chart_guides.PHASE_DIAGRAM

    @classmethod
    def of(cls, grid: PhaseGrid, diagram: PhaseDiagram) -> GridWithDiagram:
        """Return `grid` with `diagram`."""
        return cls(*[getattr(grid, name) for name in PhaseGrid.__struct_fields__], diagram=diagram)

    @property
    def grid(self) -> PhaseGrid:
        """The matrix alone."""
        return PhaseGrid(*[getattr(self, name) for name in PhaseGrid.__struct_fields__])

    def filter_rows(self, text: str) -> Filtered[Any]:
        """Keep the rows of the matrix that contain `text`. The diagram cannot leave out a lane, so it is dropped."""
        filtered = self.grid.filter_rows(text)
        return filtered if filtered.hidden else filtered._replace(view=self)

    def has_item(self, key: str) -> bool:
        """Return whether `key` is the key of a message in the diagram."""
        return any(key == f"message {passage.number}" for passage in self.diagram.passages())

    def explain(self, key: str, event: int, finder: CauseFinder) -> Explanation:
        """Return the messages that led to the message `key`, and then that message."""
        return explain_message(self.diagram.passages(), key, event, finder)
