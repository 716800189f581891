"""The help screen."""

from collections.abc import Collection, Sequence
from typing import ClassVar

from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical, VerticalScroll
from textual.widget import Widget

from app.ui.bindings.actions import BY_ID, Action
from app.ui.bindings.clicks import action_of, clicked_target
from app.ui.screens.dialog import PausingScreen
from app.ui.screens.dialog_keys import DialogKeys
from app.ui.screens.help.blocks import SectionView
from app.ui.screens.help.key_section import key_section
from app.ui.screens.help.scenario_sections import Topic, guide_sections, reference_section
from app.ui.screens.interfaces import app_services
from widgets.messages.pending import PendingPane

SECTION_LABELS = ("Scenario", "Main view", "Faults", "Metrics", "Keys", "Reference")


class HelpScreen(PausingScreen[None]):
    """A scrolling page that explains `topic`, and then lists the keys of `actions`. A number jumps to a section.

    The actions whose ids are in `unavailable` are marked. The keys of the widget `pane` follow them, and then
    those of the pending view if `actions` include manual mode.
    """

    # The sections share these styles, because Textual looks up component classes again for each widget that has them.
    DEFAULT_CSS = """
    HelpScreen > .help--title { color: $text-accent; text-style: bold; }
    HelpScreen > .help--key { color: $text-accent; text-style: bold; }
    HelpScreen > .help--code { color: $text-accent; }
    HelpScreen > .help--remark { color: $quiet; }
    """
    COMPONENT_CLASSES: ClassVar[set[str]] = {"help--title", "help--key", "help--code", "help--remark"}

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q,question_mark", "close", "Close", id="help.close"),
        *[Binding(str(number), f"jump({label!r})", label) for number, label in enumerate(SECTION_LABELS, start=1)],
    ]

    def __init__(
        self,
        actions: Sequence[Action],
        topic: Topic | None = None,
        unavailable: Collection[str] = (),
        pane: type[Widget] | None = None,
    ) -> None:
        super().__init__()
        self._actions = actions
        self._pane = pane
        self._notice = topic.notice if topic else ""
        panes = [] if pane is None else [pane]
        if BY_ID["manual"] in actions:
            panes.append(PendingPane)
        keys = key_section(self.app, actions, unavailable, panes)
        sections = [*guide_sections(topic), keys, reference_section(topic)] if topic else [keys]
        self._views = {section.label: SectionView(section) for section in sections if section.blocks}

    def compose(self) -> ComposeResult:
        with Vertical(id="help-box"), VerticalScroll(id="help-page"):
            yield from self._views.values()
        yield DialogKeys()

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool:
        """Hide the keys of the sections that this page lacks."""
        return action != "jump" or (len(self._views) > 1 and parameters[0] in self._views)

    def on_key(self, event: events.Key) -> None:
        """Close the help with the key that opened it, which the user may have rebound."""
        overrides = app_services(self.app).key_overrides
        if any(event.key in overrides.get(one.id, "").split(",") for one in self._actions if one.action == "help"):
            event.stop()
            self.action_close()

    def on_click(self, event: events.Click) -> None:
        """Close the help for a clicked key, so that the application presses it on the screen below."""
        target = clicked_target(event)
        if not target or not isinstance(event.widget, SectionView):
            return
        action = action_of(target)
        if action is not None and action.id not in [one.id for one in self._actions]:
            self.notify(self._notice or "Return to the run to use this key.")
        else:
            self.dismiss()
            if action is None and self._pane is not None:
                self.app.screen.query(self._pane).focus()
            if action is None or action.action != "help":
                self.app.call_later(app_services(self.app).act_on_click, target)
        event.stop()

    def action_jump(self, label: str) -> None:
        self._views[label].scroll_visible(animate=False, top=True, immediate=True)

    def action_close(self) -> None:
        self.dismiss()
