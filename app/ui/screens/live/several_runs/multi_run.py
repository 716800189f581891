"""The base of the screens that show several runs side by side."""

from app.runs.live.pacing.driver import Driver
from app.runs.live.session import Session
from app.runs.live.several_runs.side_by_side_frames import RunsFramer
from app.ui.screens.live.layout.layout_presets import MAIN_VIEW
from app.ui.screens.live.screen import LiveScreen


class MultiRunScreen(LiveScreen):
    """A main view for each run. Agents, Messages and Metrics show the selected side.

    Focusing a main view selects its side, and so does the main view's key when it is pressed again.
    """

    def __init__(self, driver: Driver, session: Session, framer: RunsFramer) -> None:
        self._runs_framer = framer
        super().__init__(driver, session, framer)
        self.update_titles()

    def show_side(self, side: int) -> None:
        """Select a side by its index. The selected agent stays selected if that side has one of the same name."""
        if side == self._runs_framer.shown:
            return
        name = self.selection.agent_name
        self.selection.deselect_items(except_in=self.panes.main_views[side])
        self._runs_framer.show(side)
        self.selection.mark_agent(self.sim.ids.get(name, self.sim.present()[0]))
        self.update_titles()
        self.draw(everything=True)

    def update_titles(self) -> None:
        """Put the selected side in the titles of the small panes, and give its main view the pane number."""
        panes, selected = self.panes, self._runs_framer.shown
        for pane in (panes.agents, panes.messages, panes.metrics):
            pane.heading = f"{pane.PANE_TITLE}: {self._runs_framer.names[selected]}"
        for side, view in enumerate(panes.main_views):
            view.number = MAIN_VIEW if side == selected else None
            view.clear_cache()
            view.refresh()

    def action_pane(self, number: int) -> None:
        """Focus a pane. If the main view has the focus already, its key selects the next side."""
        if number == self.pane_layout.current == MAIN_VIEW:
            self.show_side((self._runs_framer.shown + 1) % len(self.panes.main_views))
        super().action_pane(number)

    def explain_status_line(self) -> None:
        """Select the side that the status line is about, and explain it."""
        self.show_side(self._runs_framer.reported)
        super().explain_status_line()

    def on_descendant_focus(self) -> None:
        """Select the side whose main view has received the focus."""
        for side, view in enumerate(self.panes.main_views):
            if view.has_focus_within:
                self.show_side(side)
