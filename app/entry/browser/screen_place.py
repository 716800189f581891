"""The user's place on the live screen, which the page keeps for a reload, Back and Forward."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec import UNSET, UnsetType

from app.runs.export.screen_view import ScreenView
from app.runs.live.session import RunMoment

if TYPE_CHECKING:
    from app.ui.screens.live.screen import LiveScreen


class ScreenPlace(RunMoment, frozen=True):
    """A moment of a run, with its speed and its view. The browser stores it, so new fields need defaults."""

    speed: float | UnsetType | None = UNSET
    """Virtual seconds per real second, or None for max speed."""
    view: ScreenView | None = None
    messages_view: str = ""


def describe_place(live: LiveScreen) -> ScreenPlace:
    """Return the place that `live` shows."""
    from app.ui.screens.live.screen_view import describe_screen  # imported late, so that the menu opens sooner

    driver = live.driver
    view = describe_screen(live, with_moment=False, with_copy=False)
    return ScreenPlace(driver.sim.events, driver.sim.now, driver.speed, view, live.panes.messages.view_name)


async def restore_place(live: LiveScreen, place: ScreenPlace) -> None:
    """Give `live` the speed and the view of `place`. Its run must be at that moment, or it may lack the agent."""
    from app.ui.screens.live.screen_view import apply_view
    from app.ui.screens.live.several_runs.multi_run import MultiRunScreen

    if place.speed is not UNSET:
        live.driver.set_speed(place.speed)
    if (view := place.view) is None:
        return
    if isinstance(live, MultiRunScreen):
        live.show_side(view.side)
    live.draw(everything=True)  # A pane can select only an agent that it lists.
    live.panes.messages.view_name = place.messages_view
    live.selection.mark_agent(live.sim.ids.get(view.agent, live.selection.agent))
    apply_view(live, view)
    await live.wait_for_refresh()  # Metrics chooses its view again when its size changes.
    metrics = live.panes.metrics
    if view.metrics_view != metrics.view_name:
        metrics.shown_view = view.metrics_view
    metrics.restore_choice(view.wants_summary)
    live.draw(everything=True)
