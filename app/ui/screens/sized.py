"""The base class of full screens, which adapts them to the size of the terminal."""

from textual import events
from textual.app import ComposeResult
from textual.widget import Widget
from textual.widgets import Static

from app.ui.screens.interfaces import app_services
from app.ui.textual_internals import PatchedScreen

MIN_WIDTH = 60
MIN_HEIGHT = 18
NARROW_BELOW_WIDTH = 100
NARROW_BELOW_HEIGHT = 30


class SizedScreen(PatchedScreen):
    """A full screen. It has the CSS class `-narrow` in a small terminal.

    Below the minimum size it has the class `-too-small`, which hides everything but a notice.
    """

    _focus_before_hiding: Widget | None = None

    def compose(self) -> ComposeResult:
        """Yield the notice for a terminal that is too small. Subclasses yield their content after it."""
        self._set_size_classes(*self.app.size)  # before the first layout
        yield Static(_too_small_notice(*self.app.size), id="too-small")

    async def on_event(self, event: events.Event) -> None:
        """Skip Textual's style refresh when the screen is first shown, since its styles have just been computed."""
        if isinstance(event, events.ScreenResume) and not self.stack_updates:
            event.refresh_styles = False
        await super().on_event(event)

    def on_resize(self, event: events.Resize) -> None:
        width, height = event.size
        self.query_one("#too-small", Static).update(_too_small_notice(width, height))
        self._set_size_classes(width, height)
        self.adapt_to_size(width, height)

    def adapt_to_size(self, width: int, height: int) -> None:
        """Adapt to a new size. Unlike a subclass's `on_resize`, this runs after the CSS classes are updated."""

    def focus_default(self) -> None:
        """Focus the screen's main widget. Subclasses with focusable content override this."""

    def action_toggle_mouse(self) -> None:
        app_services(self.app).toggle_mouse()

    def _set_size_classes(self, width: int, height: int) -> None:
        was_too_small = self.has_class("-too-small")
        is_too_small = width < MIN_WIDTH or height < MIN_HEIGHT
        if is_too_small and not was_too_small:
            self._focus_before_hiding = self.focused
        self.set_class(is_too_small, "-too-small")
        if was_too_small and not is_too_small:
            self.call_after_refresh(self._restore_focus)
        self.set_class(width < NARROW_BELOW_WIDTH or height < NARROW_BELOW_HEIGHT, "-narrow")

    def _restore_focus(self) -> None:
        """Return the focus to the widget that lost it when it was hidden."""
        if self._focus_before_hiding is not None and self._focus_before_hiding.focusable:
            self.set_focus(self._focus_before_hiding)
        else:
            self.focus_default()


def _too_small_notice(width: int, height: int) -> str:
    return f"Swarmscope needs {MIN_WIDTH}×{MIN_HEIGHT} characters; this terminal has {width}×{height}."
