"""Remembers the live screen when a mode starts, so that the mode can give it back."""

from app.ui.screens.live.controls.selection import SelectionController
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.layout.layout import LayoutController
from app.ui.screens.live.layout.panes import LivePanes
from app.ui.screens.live.shown_run import ShownRun


class ScreenState:
    """The pause, the view of Messages, the focus, the zoom and the selection at the time of its creation."""

    def __init__(
        self,
        host: ScreenHost,
        run: ShownRun,
        panes: LivePanes,
        layout: LayoutController,
        selection: SelectionController,
    ) -> None:
        self._host = host
        self._run = run
        self._panes = panes
        self._layout = layout
        self._selection = selection
        self._was_paused = run.driver.paused
        self._view_name = panes.messages.view_name
        self._pane_focus = layout.pane_focus
        self._had_timeline_focus = panes.timeline.has_focus
        self._agent = selection.agent
        self._main_view_keys = [view.selected for view in panes.main_views]
        self._message_event = panes.messages.selected_event
        self._sentence_event = panes.events.selected_event
        self._metric = panes.metrics.selected_metric

    def restore(self) -> None:
        """Put the screen back. An item that its pane no longer lists stays deselected."""
        self._selection.deselect_items()
        self._host.app.set_focus(None)  # otherwise Messages passes the focus to its next view
        self._panes.messages.view_name = self._view_name
        self._layout.return_to(self._pane_focus)
        if self._had_timeline_focus:
            self._panes.timeline.focus()
        if self._agent in self._run.sim.present():
            self._selection.mark_agent(self._agent)
        self._host.draw(everything=True)  # a pane that was hidden has no rows to select until it is drawn
        self._select_items()
        self._run.driver.paused = self._was_paused

    def _select_items(self) -> None:
        panes = self._panes
        for view, key in zip(panes.main_views, self._main_view_keys, strict=True):
            view.select(key)
        if self._message_event:
            panes.messages.select_event(self._message_event)
        if self._sentence_event:
            panes.events.select_event(self._sentence_event)
        if self._metric is not None:
            panes.metrics.select(self._metric.name)
