"""The main view pane, which draws a scenario's parts and handles selection, scrolling and zoom."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, ClassVar

from textual import events
from textual.binding import Binding, BindingType
from textual.message import Message

from engine.base.viewdata.main_view import MainViewPart, OpenedCall, StageView
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.glyphs import TONE
from widgets.kit.pane import NEXT_VIEW_HINT, Pane
from widgets.kit.text import Line, cells, clean, clip, first_fitting
from widgets.kit.viewport import Hotspot, Viewport, item_at
from widgets.main_view.shared.navigation import SCROLL_COLUMNS, Navigator, Shown

if TYPE_CHECKING:
    from widgets.main_view.picture_cache import PictureCache
    from widgets.main_view.shared.renderer import Renderer
    from widgets.messages.traffic.trails import Pace

_MIN_TITLE_CELLS = 12  # that a warning leaves of the title
_CELLS_AROUND_WARNING = 3


class MainViewBody(CachedDrawing, can_focus=True):
    """The body of the main view pane."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(key, action, label, show=False, id=f"stage.{name}", tooltip=tooltip)
        for name, key, action, label, tooltip in (
            ("left", "left", "move(-1, 0)", "Left", "Select the item to the left or a block's parent; collapse a node"),
            ("right", "right", "move(1, 0)", "Right", "Select the item to the right or a block's child; expand a node"),
            ("up", "up", "move(0, -1)", "Up", "Select the item above"),
            ("down", "down", "move(0, 1)", "Down", "Select the item below"),
            ("older", "pageup", "page(-1)", "Older", "Scroll to older blocks, columns or calls"),
            ("newer", "pagedown", "page(1)", "Newer", "Scroll to newer blocks, columns or calls"),
            ("oldest", "ctrl+home", "jump(-1)", "Oldest", "Go to the oldest block, column or call"),
            ("newest", "ctrl+end", "jump(1)", "Newest", "Go to the newest block, column or call"),
            ("farther", "less_than_sign", "zoom_by(-1)", "Zoom out", "Zoom out to show more blocks; collapse a tree"),
            ("nearer", "greater_than_sign", "zoom_by(1)", "Zoom in", "Zoom in to show block hashes; expand a tree"),
            ("let-go", "escape", "deselect", "Deselect", "Clear the selection and scroll to the newest column"),
        )
    ]

    class Selected(Message):
        """Posted when the selection changes. An empty `key` means that it was cleared."""

        def __init__(self, key: str) -> None:
            super().__init__()
            self.key = key

    class DiagramChanged(Message):
        """Posted when a diagram of all messages appears or disappears."""

        def __init__(self, is_drawn: bool) -> None:
            super().__init__()
            self.is_drawn = is_drawn

    def __init__(self) -> None:
        super().__init__()
        self._shows_traffic = False
        self._view = StageView(title="", parts=())
        self._viewport = Viewport()
        self._items: list[Hotspot] = []
        self._has_older = False
        self._picture_cache: PictureCache = {}
        self._highlighted_agent = ""  # the name of the agent that is selected in another pane

    @property
    def selected(self) -> str:
        """The key of the selected item, or ""."""
        return self._viewport.selected

    @property
    def viewport(self) -> Viewport:
        """The scroll position, the zoom level and the selection. Setting it posts no message."""
        return self._viewport

    @viewport.setter
    def viewport(self, viewport: Viewport) -> None:
        if viewport != self._viewport:
            self._viewport = viewport
            self.redraw_changed()

    @property
    def selection_owner(self) -> int | None:
        """The id of the agent that owns the selected item, such as a block or a message, or None."""
        from widgets.main_view.registry import owner_of  # imported late, so that the menu opens sooner

        owners = (owner_of(part, self.selected) for part in self._view.parts)
        return next((owner for owner in owners if owner is not None), None)

    @property
    def selection_details(self) -> tuple[str, ...]:
        """The title of the selected item, followed by its lines of details."""
        if not self._view.parts or not self._view.parts[-1].is_text:
            return (self.selected,)
        title, *lines = self._view.parts[-1].text_lines()
        return title or self.selected, *lines

    @property
    def hint(self) -> str:
        """A short description of the keys that currently apply, in the markup of `hint_line`."""
        return self._navigator.hint(self._viewport, self._items)

    @property
    def takes_focus(self) -> bool:
        """Whether the pane should have the focus when the screen opens."""
        return bool(self._view.parts) and _renderer_of(self._view.parts[0]).primary.takes_focus

    @property
    def opens_items(self) -> bool:
        """Whether enter opens the selected item."""
        return self._navigator.opens_items

    def open_selection(self) -> OpenedCall | None:
        """Return what enter shows for the selected item, or None."""
        return self._navigator.open(self._primary, self.selected) if self.selected and self.opens_items else None

    def show(self, view: StageView, *, is_playing: bool = False, pace: Pace | None = None) -> None:
        """Draw `view`, repainting only the lines that changed."""
        old, self._view = self._view, view
        viewport = self._viewport._replace(causes=view.causes, is_playing=is_playing)
        if pace is not None:
            has_motion = not pace.is_too_fast and self.app.animation_level != "none"
            viewport = viewport._replace(glow=pace.glow, has_motion=has_motion)
        if view.parts == old.parts and viewport == self._viewport:
            return
        self._viewport = viewport
        self.redraw_changed()

    def highlight_agent(self, agent: str) -> None:
        """Highlight the agent with this name unless an item is selected in the main view."""
        if agent != self._highlighted_agent:
            self._highlighted_agent = agent
            if not self.selected:
                self.redraw_changed()

    def select(self, key: str) -> None:
        """Select the item with this key without posting a message."""
        self.viewport = self._viewport._replace(selected=key)

    def select_match(self, text: str, direction: int) -> bool:
        """Select the next item whose key contains `text`, or the previous one if `direction` is -1.

        Return whether any item matches.
        """
        return self._navigate(self._navigator.match, text, direction)

    # Navigation

    def action_move(self, dx: int, dy: int) -> None:
        """Move the selection in direction (dx, dy)."""
        self._navigate(self._navigator.move, dx, dy)

    def action_page(self, pages: int) -> None:
        """Scroll `pages` towards newer data."""
        self._navigate(self._navigator.page, pages)

    def action_jump(self, direction: int) -> None:
        """Go to the oldest (-1) or the newest (1) data."""
        self._navigate(self._navigator.jump, direction)

    def action_zoom_by(self, levels: int) -> None:
        """Zoom in by `levels`, or out if it is negative."""
        self._navigate(self._navigator.zoom, levels)

    def action_deselect(self) -> None:
        """Clear the selection and scroll to the newest column."""
        self._go_to(self._viewport._replace(back=0, selected=""))

    def on_click(self, event: events.Click) -> None:
        """Select the clicked item."""
        if self._items:
            item = item_at(self._items, event.x, event.y)
            self._navigate(self._navigator.click, "" if item is None else item.key)

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        """Scroll back, or zoom in if Ctrl is held."""
        event.stop()
        if event.ctrl:
            self.action_zoom_by(1)
        else:
            self._navigate(self._navigator.scroll_back, SCROLL_COLUMNS)

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        """Scroll forward, or zoom out if Ctrl is held."""
        event.stop()
        if event.ctrl:
            self.action_zoom_by(-1)
        else:
            self._navigate(self._navigator.scroll_back, -SCROLL_COLUMNS)

    def _navigate(self, step: Callable[..., Viewport | None], *args: int | str) -> bool:
        """Call a method of the navigator, and show the viewport that it returns. Return whether there is one."""
        if not self._view.parts:
            return False
        column_count = max(_renderer_of(part).column_count(part) for part in self._view.parts)
        shown = Shown(self._viewport, self._items, self._highlighted_agent, self._has_older, column_count)
        if viewport := step(self._primary, shown, *args):
            self._go_to(viewport)
        return viewport is not None

    def _go_to(self, viewport: Viewport) -> None:
        """Show `viewport`, and post a message if it has another selection."""
        is_new_selection = viewport.selected != self.selected
        self.viewport = viewport
        if is_new_selection:
            self.post_message(self.Selected(viewport.selected))

    @property
    def _navigator(self) -> Navigator[Any]:
        """The navigation rules of the primary part."""
        return _renderer_of(self._view.parts[0]).primary.navigator if self._view.parts else Navigator()

    @property
    def _primary(self) -> MainViewPart:
        """The first part, adapted to this pane."""
        first = self._view.parts[0]
        adapted: MainViewPart = _renderer_of(first).primary.adapt(first, self.size.height, self._view.title)
        return adapted

    # Drawing

    def lay_out(self, width: int, height: int) -> list[Line]:
        """Draw the parts that fit, and record their selectable items."""
        if not self._view.parts:
            self._items, self._has_older = [], False
            return []
        from widgets.main_view.layout import compose  # imported late, so that the menu opens sooner

        viewport = (
            self._viewport
            if self.selected
            else self._viewport._replace(selected=self._highlighted_agent, selected_here=False)
        )
        parts = (self._primary, *self._view.parts[1:])
        picture = compose(parts, width, height, viewport, self._picture_cache)
        self._items, self._has_older = picture.items, picture.has_older
        if picture.shows_traffic != self._shows_traffic:
            self._shows_traffic = picture.shows_traffic
            self.post_message(self.DiagramChanged(picture.shows_traffic))
        return picture.lines


def _renderer_of(part: MainViewPart) -> Renderer[Any]:
    from widgets.main_view.registry import renderer_of  # imported late, so that the menu opens sooner

    return renderer_of(part)


class MainViewPane(Pane):
    """The main view with its title bar. Arrow keys select, page keys scroll, and `<` and `>` zoom."""

    PANE_TITLE: ClassVar[str] = "Main view"

    def __init__(self, *, number: int | None = 1, id: str | None = None) -> None:
        self.body = MainViewBody()
        self._title = self.PANE_TITLE
        self._warning: tuple[str, ...] = ()
        self.is_alone = False
        """Whether the main views fill the screen."""
        self.has_more = False
        """Whether the zoomed pane has other parts to show."""
        self.follows_selection = False
        """Whether the view is about the user's selection, in any pane."""
        super().__init__(self.body, number=number, id=id)

    @property
    def selected(self) -> str:
        """The key of the selected item, or ""."""
        return self.body.selected

    def clear_selection(self) -> None:
        """Clear the selection without posting a message."""
        self.body.select("")

    def select(self, key: str) -> None:
        """Select the item with this key without posting a message."""
        self.body.select(key)

    def show(self, view: StageView, *, is_playing: bool = False, pace: Pace | None = None) -> None:
        """Draw `view`. While the run `is_playing`, rows are reassigned less often. `pace` times moving messages."""
        self._title, self._warning = view.title or self.PANE_TITLE, view.warning
        self.has_more = bool(view.zoomed_parts)
        self.follows_selection = view.follows_selection
        self.body.show(view, is_playing=is_playing, pace=pace)
        self._update_title_bar()

    def on_resize(self) -> None:
        """Choose the wording of the warning that fits."""
        super().on_resize()
        if self._warning:
            self._show_warning()

    def on_descendant_focus(self) -> None:
        """Show the key hint."""
        self._update_title_bar()

    def on_descendant_blur(self) -> None:
        """Hide the key hint."""
        self._update_title_bar()

    def _update_title_bar(self) -> None:
        if self._warning:
            self._show_warning()
        else:
            self.heading = self._title
            self._update_hint()

    def _show_warning(self) -> None:
        """Show the view's warning instead of the key hint. A long title is clipped to make room for it."""
        room = self.heading_width - _CELLS_AROUND_WARNING
        texts = [f"{TONE['warn']} {clean(text)}" for text in self._warning]
        text = first_fitting(texts, room - min(cells(self._title), _MIN_TITLE_CELLS), texts[-1])
        self.heading = clip(self._title, max(room - cells(text), _MIN_TITLE_CELLS))
        self._show_corner([[(text, "warn!")]])

    def _update_hint(self) -> None:
        hint = self.body.hint if self.has_focus_within else ""
        if self.selected or not self.has_more:
            self.set_hint(hint)
        elif self.has_focus_within or self.is_alone:
            more = NEXT_VIEW_HINT if self.is_alone else "{zoom} Show more"
            self.set_hint(" · ".join(filter(None, (hint, more))), more)
        else:
            self.set_hint("Press {stage}, then {zoom}, to see more", "{stage}, then {zoom}, zooms in")
