"""The base class of the parts of the main view, with the rules that depend only on their data."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, ClassVar, NamedTuple, Self

from msgspec import Struct

from engine.base.viewdata.filtering import Filtered, filter_field
from engine.base.viewdata.guide import ChartGuide
from engine.base.viewdata.passages import Cause

if TYPE_CHECKING:
    from engine.base.viewdata.main_view.charts import Words
    from engine.views.causes import CauseFinder


class Explanation(NamedTuple):
    """The causes of an item, as its part knows them. The trace follows `event` if `steps` explain nothing."""

    event: int  # the index of the event that produced the item; 0 if it is unknown
    steps: Sequence[Cause] = ()  # oldest first


class MainViewPart(Struct, frozen=True):
    """The data of one part of the main view.

    Each kind of part is a subclass, and overrides the rules in which it differs from the defaults. Other code asks for
    a rule and never tests the type of a part. The rules for drawing are in `widgets/main_view/shared/renderer.py`.
    """

    row_field: ClassVar[str] = ""  # the field with the rows that a filter hides; without one, a filter only selects
    is_text: ClassVar[bool] = False  # as the last part, it holds the details of the selection; see `text_lines`
    yields_to_details: ClassVar[bool] = False  # the details of the selection, or a violation, replace it
    shows_traffic: ClassVar[bool] = False  # it draws all messages, and gives way to a more specific part
    colours_agents: ClassVar[bool] = False  # it fills shapes with agents' colours, so their names are a key to it
    is_comparable: ClassVar[bool] = False  # it stays when several runs share the screen
    is_traceable: ClassVar[bool] = True  # if false, the next part explains the selection
    guide: ClassVar[ChartGuide | None] = None  # for the help, if the part means the same in every scenario

    def has_item(self, key: str) -> bool:
        """Return whether this part explains the item `key` even if it is not the first part."""
        return False

    def describe_item(self, key: str) -> Words | None:
        """Return the details of the item `key` if the scenario has none, or None."""
        return None

    def explain(self, key: str, event: int, finder: CauseFinder) -> Explanation:
        """Return the causes of the item `key`. `event` is the index that the trace gives for it, or 0."""
        return Explanation(event)

    def filter_rows(self, text: str) -> Filtered[Self]:
        """Keep the rows that contain `text`, which must be case-folded."""
        return filter_field(self, self.row_field, text) if self.row_field else Filtered(self, 0, 0)

    def without_theory(self) -> Self:
        """Return the part without its theoretical values, for a tutorial that asks for a prediction."""
        return self

    def with_axes_of(self, other: Self) -> Self:
        """Return the part with axes that also cover `other`, the same part of another run."""
        return self

    def text_lines(self) -> tuple[str, ...]:
        """Return the title and the lines of a part that `is_text`."""
        return ()

    def align_followers(self, others: tuple[MainViewPart, ...]) -> tuple[MainViewPart, ...]:
        """Return the parts to show after this one, which is the first, when it belongs to one of several runs."""
        return others
