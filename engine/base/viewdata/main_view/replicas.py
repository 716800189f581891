"""The data of views that compare replicas: vote phases, replicated logs and ledgers."""

from __future__ import annotations

from typing import ClassVar, Self

from msgspec import Struct

from engine.base.tone import Health, Tone
from engine.base.viewdata import chart_guides
from engine.base.viewdata.filtering import Filtered, filter_table
from engine.base.viewdata.guide import ChartGuide
from engine.base.viewdata.main_view.charts import MatrixCell
from engine.base.viewdata.main_view.messages import Share, Stay
from engine.base.viewdata.main_view.part import MainViewPart
from engine.base.viewdata.main_view.timers import Countdown, Wait


class PhaseCell(Struct, frozen=True):
    """A replica's progress in one phase of one request: it has `have` of the `need` required votes.

    A `need` of 1 is a step that is either done or not. `wrong` counts false votes. If the request has
    conflicting versions, each has a letter.
    """

    have: int
    need: int
    wrong: int = 0
    version: str = ""  # the letter of the version that the `have` votes are for
    others: str = ""  # a letter for each vote for another version
    is_kept: bool = False  # the votes are a certificate from an earlier view


class PhaseRow(Struct, frozen=True):
    """A replica's row. `cells[request][phase]` is None if the replica has received nothing for that phase."""

    id: int
    name: str
    health: Health
    crowned: bool  # the replica is the primary of its current view
    note: str  # a short status, such as "view 1"
    cells: tuple[tuple[PhaseCell | None, ...], ...]
    tone: Tone = "plain"
    timer: Countdown | None = None  # its view-change timer


class PhaseGrid(MainViewPart, frozen=True):
    """The votes of each replica in each phase of the requests in flight, with the newest request at the right."""

    title: str
    phases: tuple[str, ...]  # column headings, such as "pre" and "prep"
    requests: tuple[str, ...]  # column headings, such as "seq 7"
    rows: tuple[PhaseRow, ...]
    banner: str = ""  # describes a view change in progress, such as "view 0 → 1: 2 of 3 votes"
    banner_tone: Tone = "warn"
    focus: int = -1  # the index of the request that stays visible if not all fit; −1 for the newest
    wait: Wait | None = None  # it takes the place of the banner

    row_field: ClassVar[str] = "rows"
    guide: ClassVar[ChartGuide] = chart_guides.VOTE_MATRIX


class LogRow(Struct, frozen=True):
    """The log of one server."""

    id: int
    name: str
    health: Health
    first: int  # the index of the first entry in `terms`
    terms: tuple[int, ...]  # the term of each entry
    committed: int  # commitIndex
    matched: int = -1  # the leader's matchIndex for this server; −1 if unknown
    leads: bool = False
    note: str = ""  # a short status, such as "term 3"
    tone: Tone = "dim"  # the tone of the note
    votes: tuple[int, int, int] = (0, 0, 0)  # a candidate's granted, denied and required votes
    signs: tuple[tuple[int, str], ...] = ()  # (index, glyph) of special entries, such as membership changes
    side: str = ""  # the label of its side of a partition, as in the Agents pane
    timer: Countdown | None = None  # its election timer, if one is running


class Logs(MainViewPart, frozen=True):
    """Replicated logs, aligned by index.

    An entry has the colour of its term's leader. Its selection key has the form `entry 17`.
    """

    title: str
    rows: tuple[LogRow, ...]
    leaders: tuple[tuple[int, int], ...]  # (term, agent id of its leader)
    banner: str = ""  # describes a membership change in progress
    others: int = 0  # the number of servers that have no row
    max_timeout: int = 0  # the duration in µs of a timer that fills its column; with 0, there is no such column

    colours_agents: ClassVar[bool] = True


class Ledgers(MainViewPart, frozen=True):
    """The status of the same transactions in each agent's ledger, with a column per transaction, oldest first."""

    title: str
    rows: tuple[str, ...]
    row_ids: tuple[int, ...]
    times: tuple[int, ...]  # when each transaction was submitted, in µs
    cells: tuple[bytes, ...]  # `cells[row][transaction]` is an index into `legend`
    legend: tuple[MatrixCell, ...]
    shares: tuple[Share, ...]  # the number of transactions in each status
    outages: tuple[Stay, ...]
    now: int
    down: frozenset[int] = frozenset()  # the ids of the agents that are down

    is_comparable: ClassVar[bool] = True
    is_traceable: ClassVar[bool] = False

    def filter_rows(self, text: str) -> Filtered[Self]:
        """Keep the rows whose name contains `text`."""
        return filter_table(self, self.rows, ("rows", "cells", "row_ids"), text)

    def align_followers(self, others: tuple[MainViewPart, ...]) -> tuple[MainViewPart, ...]:
        """Put the comparable parts next, so that the sides line up, and leave out sequence diagrams."""
        rest = [part for part in others if not part.is_comparable and not part.shows_traffic]
        return *[part for part in others if part.is_comparable], *rest
