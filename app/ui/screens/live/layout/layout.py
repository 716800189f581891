"""The layout of the live screen: the preset, the pane sizes, the focus and the zoom."""

from asyncio import TimerHandle
from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace
from textual.content import Content
from textual.geometry import Size

from app.base.storage.saved_layouts import SavedLayout, SavedLayouts
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.layout.layout_presets import (
    AGENTS,
    BROAD_COLUMNS,
    MAIN_VIEW,
    MESSAGES,
    METRICS,
    OVERVIEW,
    PRESET_ALIASES,
    PRESETS,
    SMALL_PANES_PATH,
    Division,
    RowNeeds,
    SizeClass,
    division_for,
    frame_rows,
    is_tabbed,
    pane_numbers,
    size_class,
    widen_messages,
)
from app.ui.screens.live.layout.pane_geometry import chosen_lengths, lay_out
from app.ui.screens.live.layout.panes import LivePanes
from app.ui.screens.timers import call_after
from engine.base.viewdata.main_view import StageView
from engine.base.viewdata.panes import Column
from widgets.kit.pane import Pane

TAB_TITLES = ("Main", "Agents", "Messages", "Metrics", "Events")
FIXED_ROWS = 3  # header, timeline and footer
MIN_ROWS_FOR_TALL_STATUS_LINE = 32
NOTICE_DURATION_S = 4.0
MIN_COLUMNS_PER_SIDE = 90
"""Several main views are placed in a row if each gets this many columns. Otherwise they are stacked."""
MIN_ROWS_FOR_ALL_PARTS = 24
"""Main views in a row show all their parts if they have this many rows. Otherwise they show only the first part."""


class PaneFocus(NamedTuple):
    """The focused pane, the pane that stands in for a hidden one, and the zoom."""

    current: int
    substitute: int
    is_zoomed: bool


class LayoutController:
    """Places the panes, tracks the current pane, and saves the layout for each scenario and terminal size."""

    def __init__(self, host: ScreenHost, panes: LivePanes, scenario_name: str) -> None:
        self._host = host
        self._panes = panes
        self._has_several_sides = len(panes.main_views) > 1
        self._saved_name = f"{scenario_name} twice" if self._has_several_sides else scenario_name
        self._saved = SavedLayouts()
        self._saved_key: tuple[str, SizeClass] = ("", "small")  # the name is empty until the first `arrange`
        self._preset = OVERVIEW
        self._substitute = AGENTS  # the last visited pane that the preset does not include
        self._row_needs: RowNeeds | None = None  # None until the first main view is shown
        self._notice_timer: TimerHandle | None = None
        self.current = AGENTS
        """The number of the pane that has the focus, or that gets it back from a prompt or the timeline."""
        self.is_zoomed = False
        self.shows_zoomed_parts = False
        """Whether the user has switched the zoomed main view to its other parts."""
        self.tells_stories = False
        """Whether a fault can start a story, for which the status line keeps a second row where there is room."""
        self._needs_two_status_rows = False
        self.shows_all_parts = False
        """Whether side-by-side main views have room for all their parts."""
        self.main_view_size = (0, 0)
        """The columns and rows of each main view while it is not zoomed, without the rows of its frame."""

    def copy_from(self, other: LayoutController) -> None:
        """Start with the layout of another screen."""
        self._saved = other._saved
        self._saved_key = other._saved_key
        self._preset = other._preset
        self._substitute = other._substitute
        self.current = other.current
        self.is_zoomed = other.is_zoomed

    # Placing the panes

    def arrange(self) -> None:
        """Show the panes of the preset, or only the current pane if it is zoomed or the terminal is small."""
        host, panes = self._host, self._panes
        host.set_class(self.is_zoomed, "-zoomed")
        size = host.tutorial.place_panel(host.app.size) if host.tutorial else host.app.size
        area, (width, height) = self._place_panes(size)
        shown = area if self.is_zoomed else Size(width, height)
        sides = len(panes.main_views)
        is_in_a_row = shown.width >= MIN_COLUMNS_PER_SIDE * sides
        self.shows_all_parts = is_in_a_row and shown.height >= MIN_ROWS_FOR_ALL_PARTS
        self.shows_zoomed_parts &= self.is_zoomed
        self._set_main_view_size(*((width // sides, height) if is_in_a_row else (width, height // sides)))
        panes.main_view_container.set_class(is_in_a_row, "-beside")
        for view in panes.main_views[1:]:
            view.has_left_rule = is_in_a_row
        for view in panes.main_views:
            view.display = panes.is_shown(MAIN_VIEW)
            view.is_alone = self.is_zoomed
        panes.metrics.prefers_charts = PRESETS[self._preset].first == METRICS
        for number, pane in panes.by_number.items():
            pane.zoomed = self.is_zoomed and number == self.current
        panes.tabs.update(_tab_row(self.current))

    def _set_main_view_size(self, width: int, height: int) -> None:
        """Record the size of a main view with its frame. Its parts depend on that, so a paused run is redrawn."""
        size = width, max(0, height - frame_rows(self._saved_key[1]))
        if size != self.main_view_size and self._row_needs is not None:
            self._panes.container.call_later(self._host.draw, everything=True)
        self.main_view_size = size

    def fit_main_view(self, view: StageView, agents: int, columns: Sequence[Column], name_width: int = 0) -> None:
        """Place the panes for the first `view` of a run. Later views change nothing, so that the panes stay still.

        `columns` are those of the Agents pane, which is narrower if it leaves the secondary ones out. It is wider if
        the longest name, of `name_width` cells, needs that.
        """
        if self._row_needs is None:
            heights = () if self._has_several_sides else view.useful_heights()
            is_narrow = self._host.tutorial is None and any(column.is_secondary for column in columns)
            self._row_needs = RowNeeds(heights, agents, len(self._panes.main_views), is_narrow, name_width)
            self.arrange()

    def fit_status_line(self, *, needs_two_rows: bool) -> None:
        """Give the status line a second row even in a low terminal, or take that back."""
        if needs_two_rows != self._needs_two_status_rows:
            self._needs_two_status_rows = needs_two_rows
            self.arrange()

    def _place_panes(self, size: Size) -> tuple[Size, Size]:
        """Place the panes on a screen of `size`. Return the size of their area, and that of the unzoomed main view."""
        terminal = size_class(*size, small=self._host.has_class("-narrow"))
        is_tall = size.height >= MIN_ROWS_FOR_TALL_STATUS_LINE
        status_rows = 2 if is_tall and self.tells_stories and self._host.tutorial is None else 1
        status_rows = 2 if self._needs_two_status_rows else status_rows
        self._panes.status_line.styles.height = status_rows
        area = Size(size.width, size.height - FIXED_ROWS - status_rows)
        if not self._saved_key[0] and is_tabbed(self._preset, terminal, area):
            self.current = MAIN_VIEW  # with room for one pane only, start with the main view
        if (self._saved_name, terminal) != self._saved_key:
            self._saved_key = self._saved_name, terminal
            self._restore_preset()
        self._host.set_class(is_tabbed(self._preset, terminal, area), "-tabbed")
        division = self._division(area)
        if self.current not in pane_numbers(division):
            self._substitute = self.current
            division = self._division(area)
        sizes = self._saved_layout.sizes.get(self._preset, {})
        regions = lay_out(division, area.region, sizes, frame_rows(terminal)).regions
        if self.is_zoomed:
            division = ((1, self.current),)
            sizes = {}
        self._panes.container.set_division(division, sizes, frame_rows(terminal))
        for number, region in regions.items():
            self._panes.by_number[number].has_left_rule = region.x > 0 and not self.is_zoomed
        main_view = regions.get(MAIN_VIEW)
        return area, main_view.size if main_view else Size()

    def _division(self, area: Size) -> Division:
        """Return how the current preset divides `area`. The pending view needs a wide Messages pane."""
        terminal = self._saved_key[1]
        division = division_for(
            self._preset,
            terminal,
            area,
            current=self.current,
            substitute=self._substitute,
            needs=self._row_needs or RowNeeds(),
            widths=self._inherited_widths(),
        )
        is_narrow = self._panes.messages.view_name == "pending" and area.width < BROAD_COLUMNS
        return widen_messages(division) if is_narrow and self.current == MESSAGES else division

    def _inherited_widths(self) -> Sequence[int]:
        """Return the widths of the three small panes in one row, unless the wide arrangement has its own."""
        sizes = self._saved_layout.sizes.get(OVERVIEW, {})
        has_own_widths = bool(chosen_lengths(sizes, SMALL_PANES_PATH, parts=2))
        return () if has_own_widths else chosen_lengths(sizes, SMALL_PANES_PATH, parts=3)

    # Focus and zoom

    def focus_current(self) -> None:
        """Focus the current pane. Of several main views, that is the one which shows the pane number."""
        if self.current == MAIN_VIEW:
            next(view for view in self._panes.main_views if view.number == MAIN_VIEW).focus()
        else:
            self._panes.by_number[self.current].focus()

    def go_to_pane(self, number: int) -> None:
        """Show and focus the pane with this number."""
        self._set_current(number)
        self.focus_current()

    @property
    def pane_focus(self) -> PaneFocus:
        return PaneFocus(self.current, self._substitute, self.is_zoomed)

    def return_to(self, pane_focus: PaneFocus) -> None:
        """Show and focus the panes as they were at `pane_focus`."""
        self.current, self._substitute, self.is_zoomed = pane_focus
        self.arrange()
        self.focus_current()

    def adjacent_pane(self, step: int) -> int:
        """Return the number of the pane after (1) or before (-1) the current one."""
        return (self.current - 1 + step) % len(self._panes.by_number) + 1

    def follow_focus(self) -> None:
        """Make the pane that has received the focus the current one."""
        numbered = [*self._panes.by_number.items(), *[(MAIN_VIEW, view) for view in self._panes.main_views]]
        number = next((number for number, pane in numbered if pane.has_focus_within), self.current)
        if number != self.current:
            self._set_current(number)

    def _set_current(self, number: int) -> None:
        shown_before = self._shown_panes()
        self.current = number
        self.arrange()
        if self._shown_panes() != shown_before:
            self._host.draw()
        else:
            self._host.draw_selection()

    def _shown_panes(self) -> list[int]:
        return [number for number in self._panes.by_number if self._panes.is_shown(number)]

    def reveal(self, pane: Pane) -> None:
        """Show and focus `pane` if the layout hides it."""
        number = next(number for number, candidate in self._panes.by_number.items() if candidate is pane)
        if not self._panes.is_shown(number):
            self.current = number
            self.arrange()
            self.focus_current()
            self._panes.container.call_later(self._host.draw, everything=True)

    def toggle_zoom(self) -> None:
        self.is_zoomed = not self.is_zoomed
        self.arrange()
        self.focus_current()
        self._host.draw(everything=True)

    def clear_zoom(self) -> bool:
        """Zoom out. Return False if no pane was zoomed."""
        if not self.is_zoomed:
            return False
        self.toggle_zoom()
        return True

    def show_messages_view(self, name: str) -> None:
        """Show and focus the view `name` of the Messages pane."""
        self._panes.messages.view_name = name
        self.go_to_pane(MESSAGES)
        self._host.draw(everything=True)

    def switch_view(self) -> None:
        """Switch Messages or the zoomed main view to its next view. If the preset hides Messages, go to it instead."""
        if self._panes.is_shown(MESSAGES):
            self._panes.messages.action_next_view()
        elif self.is_zoomed and self.current == MAIN_VIEW and any(one.has_more for one in self._panes.main_views):
            self.shows_zoomed_parts = not self.shows_zoomed_parts
            self._host.draw(everything=True)
        elif self.is_zoomed:
            self._host.refuse("This pane has only one view.")
        else:
            self.go_to_pane(MESSAGES)

    # Presets and sizes

    @property
    def _saved_layout(self) -> SavedLayout:
        return self._saved.get(*self._saved_key) or SavedLayout(self._preset)

    def _restore_preset(self) -> None:
        """Use the preset that was last chosen for this scenario and terminal size, if there is one."""
        preset = PRESET_ALIASES.get(self._saved_layout.preset, self._saved_layout.preset)
        if preset != self._preset and preset in PRESETS:
            self._use_preset(preset)

    def _use_preset(self, preset: str) -> None:
        self._preset = preset
        self.current = self._substitute = PRESETS[preset].first

    def choose_preset(self, name: str = "") -> None:
        """Switch to the preset `name`, or to the next one if `name` is empty."""
        names = list(PRESETS)
        self._use_preset(PRESET_ALIASES.get(name, name) or names[(names.index(self._preset) + 1) % len(names)])
        self.is_zoomed = False
        self._saved.save(*self._saved_key, replace(self._saved_layout, preset=self._preset))
        self.arrange()
        self.focus_current()
        self._show_notice(f"Layout {names.index(self._preset) + 1}/{len(names)}: {PRESETS[self._preset].title}")
        self._host.draw(everything=True)

    def _show_notice(self, text: str) -> None:
        """Show `text` for a few seconds in the title of the current pane, where it covers nothing."""
        if self._notice_timer is not None:
            self._notice_timer.cancel()
            self._notice_timer = None
        for number, pane in self._panes.by_number.items():
            pane.notice = text if number == self.current else ""
        if text:
            self._notice_timer = call_after(self._panes.container, NOTICE_DURATION_S, lambda: self._show_notice(""))

    def move_border(self, columns: int, rows: int) -> None:
        """Move a border of the current pane by a number of columns or rows."""
        if self._panes.container.move_border(self.current, columns, rows):
            self.save_sizes()
        else:
            self._host.inform("No border of this pane can move in that direction.")

    def save_sizes(self) -> None:
        """Save the current pane sizes for this preset."""
        sizes = {**self._saved_layout.sizes, self._preset: self._panes.container.sizes}
        self._saved.save(*self._saved_key, SavedLayout(self._preset, sizes))
        self.arrange()

    def reset_sizes(self) -> None:
        """Restore the default pane sizes of this preset."""
        sizes = {preset: sizes for preset, sizes in self._saved_layout.sizes.items() if preset != self._preset}
        self._saved.save(*self._saved_key, SavedLayout(self._preset, sizes))
        self.arrange()


def _tab_row(current: int) -> Content:
    tabs = [
        f"[reverse] {number} {title} [/]"
        if number == current
        else f"[@click=screen.pane({number})] {number} {title} [/]"
        for number, title in enumerate(TAB_TITLES, start=1)
    ]
    return Content.from_markup("  ".join(tabs))
