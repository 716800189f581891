"""The menu's top line: the program's name, the tabs and the progress of the course."""

from collections.abc import Sequence

from textual import events
from textual.message import Message

from app.ui.screens.menu.course import ChapterProgress
from app.ui.screens.menu.navigation import TABS
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.text import Line, cells, line_cells


class TabBar(CachedDrawing):
    """Brackets mark the current tab, so that it is recognizable without colour."""

    ALLOW_SELECT = False

    class Clicked(Message):
        """The user clicked a tab."""

        def __init__(self, tab: str) -> None:
            super().__init__()
            self.tab = tab

    def __init__(self) -> None:
        super().__init__(id="menu-tabs")
        self._tab = TABS[0]
        self._course: Sequence[ChapterProgress] = ()
        self._tab_columns: dict[str, range] = {}

    def show(self, tab: str, course: Sequence[ChapterProgress]) -> None:
        self._tab = tab
        self._course = course
        self.redraw_changed()

    def lay_out(self, width: int, height: int) -> list[Line]:
        line: Line = [(" Swarmscope ", "title")]
        for tab in TABS:
            line.append((" ", "plain"))
            start = line_cells(line)
            line.append((f"[{tab}]", "accent!") if tab == self._tab else (f" {tab} ", "dim"))
            self._tab_columns[tab] = range(start, start + cells(tab) + 2)
        progress = f"Course: {sum(chapter.is_completed for chapter in self._course)} of {len(self._course)} chapters"
        gap = width - line_cells(line) - cells(progress) - 1
        if gap > 0:
            line += [(" " * gap, "plain"), (progress, "dim")]
        return [line]

    def on_click(self, event: events.Click) -> None:
        for tab, columns in self._tab_columns.items():
            if event.x in columns:
                self.post_message(self.Clicked(tab))
