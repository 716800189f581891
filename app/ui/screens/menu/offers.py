"""The line below the menu's tabs, which offers the run that the user has left, and the course's first tutorial."""

from __future__ import annotations

from typing import TYPE_CHECKING

from textual import events
from textual.message import Message

from app.ui.bindings.actions import BY_ID
from app.ui.screens.interfaces import app_services
from app.ui.screens.key_hints import displayed_key, hint_pieces
from engine.base.duration import brief_duration
from scenarios.course import FIRST_TUTORIAL_TITLE
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.text import Line, clean, first_fitting, line_cells

if TYPE_CHECKING:
    from app.ui.screens.live.screen import LiveScreen


class Offers(CachedDrawing):
    """The line stays when it is blank, so that the list below it does not move."""

    ALLOW_SELECT = False

    class TutorialClicked(Message):
        """The user clicked the offer of the first tutorial."""

    def __init__(self) -> None:
        super().__init__(id="menu-offer")
        self.offers_tutorial = False
        self._escapes = 1
        self._return_columns = self._tutorial_columns = range(0)

    def show(self, *, offers_tutorial: bool, escapes: int) -> None:
        """Draw the offers. `escapes` is how often the user must press Escape to return to the run."""
        self.offers_tutorial = offers_tutorial
        self._escapes = escapes
        self.redraw_changed()

    def lay_out(self, width: int, height: int) -> list[Line]:
        left_run = app_services(self.app).left_run
        back = [] if left_run is None else self._return_offer(left_run)
        start = line_cells(back)
        tutorial = self._tutorial_offer(width - start) if self.offers_tutorial else []
        self._return_columns, self._tutorial_columns = range(start), range(start, start + line_cells(tutorial))
        return [[*back, *tutorial]]

    def _return_offer(self, live: LiveScreen) -> Line:
        keys = ", ".join([displayed_key(self.app, BY_ID["menu.list"])] * self._escapes)
        label = f"Return to {clean(type(live.run.scenario).title)}, paused at {brief_duration(live.driver.sim.now)}"
        return [(" ", "plain"), *hint_pieces(keys, label), ("  ", "plain")]

    def _tutorial_offer(self, width: int) -> Line:
        """Return the longest text that fits in `width` cells, or an empty line."""
        tab, enter = ((displayed_key(self.app, BY_ID[name]), "accent!") for name in ("menu.next-tab", "menu.go-on"))
        title = (f"“{FIRST_TUTORIAL_TITLE}”", "title!")
        keys: Line = [tab, (", then ", "plain"), enter]
        full: Line = [(" New here? Press ", "plain"), *keys, (", for the tutorial ", "plain"), title, (".", "plain")]
        brief: Line = [(" Press ", "plain"), *keys, (", for ", "plain"), title, (".", "plain")]
        return first_fitting((full, brief), width, [])

    def on_click(self, event: events.Click) -> None:
        if event.x in self._return_columns:
            app_services(self.app).return_to_run()
        elif event.x in self._tutorial_columns:
            self.post_message(self.TutorialClicked())
