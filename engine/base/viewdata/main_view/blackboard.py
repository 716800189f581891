"""The data of a blackboard: entries with their authors and their support."""

from __future__ import annotations

from typing import TYPE_CHECKING, ClassVar, Literal

from msgspec import Struct

from engine.base.viewdata.main_view.charts import Bars
from engine.base.viewdata.main_view.part import Explanation, MainViewPart
from engine.base.viewdata.passages import Cause

if TYPE_CHECKING:
    from engine.views.causes import CauseFinder

EntryStatus = Literal["given", "derived", "assumed", "conflicting", "retracted"]


class BlackboardEntry(Struct, frozen=True):
    """An entry of a blackboard. If it has a `cell`, the grid shows its `digit` there."""

    number: int
    text: str
    author: str
    agent: int  # the author's id, which gives the entry's colour
    status: EntryStatus = "derived"
    support: tuple[int, ...] = ()  # the numbers of the entries that it rests on
    cell: int | None = None  # 0 to 80, row by row
    digit: int = 0

    @property
    def key(self) -> str:
        """The selection key."""
        return f"entry {self.number}"


class Blackboard(MainViewPart, frozen=True):
    """A blackboard: the state of its problem, its entries, and the agenda of its knowledge sources."""

    title: str
    entries: tuple[BlackboardEntry, ...]  # oldest first
    agenda: Bars
    beliefs: Bars | None = None  # shown in place of the Sudoku grid
    host: int = 0  # the agent that stores the entries

    colours_agents: ClassVar[bool] = True

    def find(self, key: str) -> BlackboardEntry | None:
        """Return the entry with this selection key, or None."""
        return next((entry for entry in self.entries if entry.key == key), None)

    def support_of(self, entry: BlackboardEntry) -> list[BlackboardEntry]:
        """Return the entries that `entry` rests on, oldest first."""
        return [other for other in self.entries if other.number in entry.support]

    def explain(self, key: str, event: int, finder: CauseFinder) -> Explanation:
        """Return the posting of each entry that supports the entry `key`, and then that of the entry itself."""
        entry = self.find(key)
        if entry is None:
            return Explanation(event)
        steps = []
        for posted in [*self.support_of(entry), entry][-finder.max_steps :]:
            index, posting = finder.first_event_about(posted.key)
            time = posting.time if posting is not None else 0
            way = (self.host,) if posted.agent == self.host else (posted.agent, self.host)
            steps.append(Cause(time, way, time, index, thing=posted.key))
        return Explanation(event, steps)
