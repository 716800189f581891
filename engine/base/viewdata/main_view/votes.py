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
    """A round of voting, such as a Paxos ballot.

    Attributes:
        group: The subject, such as "slot 1", and the selection key; shown once for consecutive polls.
        name: The name that is shown.
        votes: An index into the legend for each voter.
        words: The outcome.
        tone: Its colour.
        agent: The proposer, whose colour the name has.
    """

    group: str
    name: str
    votes: bytes
    words: str = ""
    tone: Tone = "plain"
    agent: int = -1


class Polls(MainViewPart, frozen=True):
    """A table with a row per poll, oldest first, and a column per voter.

    Attributes:
        title: The heading of the part.
        voters: The voters' names.
        polls: The polls, oldest first.
        legend: The meaning of each symbol.
        heads: The headings of the polls' groups and names.
    """

    title: str
    voters: tuple[str, ...]
    polls: tuple[Poll, ...]
    legend: tuple[MatrixCell, ...]
    heads: tuple[str, str] = ("", "")

    guide: ClassVar[ChartGuide] = chart_guides.SIGNATURES


class RuleRow(Struct, frozen=True):
    """The result of one voting rule.

    Attributes:
        name: The name that is shown.
        scores: A score for each candidate.
        winner: The index of the winning candidate; −1 for none.
        about: How the rule counts.
        note: Shown beside the winner, such as "tie".
        full: The score that fills the bar; 0 for the sum of the scores.
        is_binding: This rule decides the election; the others are for comparison.
    """

    name: str
    scores: tuple[float, ...]
    winner: int
    about: str = ""
    note: str = ""
    full: float = 0.0
    is_binding: bool = False


class Election(MainViewPart, frozen=True):
    """A poll's ballots counted under several rules, and the pairwise matrix. A rule's name is its selection key.

    Attributes:
        title: The heading of the part.
        candidates: The candidates' names.
        marks: The candidates' names in a few characters each.
        rules: The result under each rule.
        support: `support[a][b]` counts the ballots that rank a above b.
        condorcet: The index of the Condorcet winner; −1 for none.
        voters: For each voter, an index into `legend`, or `len(legend)` plus its first choice.
        legend: The meaning of each symbol.
        note: Shown beside the title.
        is_final: Counting has finished, so winners get a crown.
        chair: The agent whose count is shown.
        has_panels: Whether the first rules that fit are bar charts side by side. Otherwise each rule has one row.
    """

    title: str
    candidates: tuple[str, ...]
    marks: tuple[str, ...]
    rules: tuple[RuleRow, ...]
    support: tuple[tuple[int, ...], ...] = ()
    condorcet: int = -1
    voters: bytes = b""
    legend: tuple[MatrixCell, ...] = ()
    note: str = ""
    is_final: bool = False
    chair: int = 0
    has_panels: bool = False

    def explain(self, key: str, event: int, finder: CauseFinder) -> Explanation:
        """Return the chair's last change if `key` names a rule."""
        is_rule = any(rule.name == key for rule in self.rules)
        return Explanation(finder.last_change_of(self.chair) if is_rule else event)
