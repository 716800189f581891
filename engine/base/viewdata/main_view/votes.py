"""The data of views that count votes: quorum polls and elections."""

from __future__ import annotations

from typing import TYPE_CHECKING, ClassVar

from msgspec import Struct

from engine.base.tone import Tone
from engine.base.viewdata import chart_guides
from engine.base.viewdata.guide import ChartGuide
from engine.base.viewdata.main_view.charts import MatrixCell
from engine.base.viewdata.main_view.part import Explanation, MainViewPart

if TYPE_CHECKING:
    from engine.views.causes import CauseFinder


class Poll(Struct, frozen=True):
    """A round of voting, such as a Paxos ballot."""

    group: str  # the subject, such as "slot 1", and the selection key; shown once for consecutive polls
    name: str
    votes: bytes  # an index into the legend for each voter
    words: str = ""  # the outcome
    tone: Tone = "plain"
    agent: int = -1  # the proposer, whose colour the name has


class Polls(MainViewPart, frozen=True):
    """A table with a row per poll, oldest first, and a column per voter."""

    title: str
    voters: tuple[str, ...]
    polls: tuple[Poll, ...]
    legend: tuple[MatrixCell, ...]
    heads: tuple[str, str] = ("", "")  # the headings of the polls' groups and names

    guide: ClassVar[ChartGuide] = chart_guides.SIGNATURES


class RuleRow(Struct, frozen=True):
    """The result of one voting rule."""

    name: str
    scores: tuple[float, ...]  # one for each candidate
    winner: int  # the index of the winning candidate; −1 for none
    about: str = ""  # how the rule counts
    note: str = ""  # shown beside the winner, such as "tie"
    full: float = 0.0  # the score that fills the bar; 0 for the sum of the scores
    is_binding: bool = False  # this rule decides the election; the others are for comparison


class Election(MainViewPart, frozen=True):
    """A poll's ballots counted under several rules, and the pairwise matrix. A rule's name is its selection key."""

    title: str
    candidates: tuple[str, ...]
    marks: tuple[str, ...]  # the candidates' names in a few characters each
    rules: tuple[RuleRow, ...]
    support: tuple[tuple[int, ...], ...] = ()  # `support[a][b]` counts the ballots that rank a above b
    condorcet: int = -1  # the index of the Condorcet winner; −1 for none
    voters: bytes = b""  # for each voter, an index into `legend`, or `len(legend)` plus its first choice
    legend: tuple[MatrixCell, ...] = ()
    note: str = ""  # shown beside the title
    is_final: bool = False  # counting has finished, so winners get a crown
    chair: int = 0  # the agent whose count is shown
    has_panels: bool = False  # the first rules that fit are drawn side by side, with a bar for each candidate

    def explain(self, key: str, event: int, finder: CauseFinder) -> Explanation:
        """Return the chair's last change if `key` names a rule."""
        is_rule = any(rule.name == key for rule in self.rules)
        return Explanation(finder.last_change_of(self.chair) if is_rule else event)
