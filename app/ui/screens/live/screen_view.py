"""Describes a live screen for an export, and gives the screen of that export the same view."""

from __future__ import annotations

from typing import TYPE_CHECKING

from textual.color import Color
from textual.filter import ANSIToTruecolor
from textual.strip import Strip

from app.runs.export.screen_view import MainViewPlace, ScreenCopy, ScreenMoment, ScreenView
from app.ui.screens.live.layout.layout import PaneFocus
from app.ui.screens.live.layout.layout_presets import MAIN_VIEW, MESSAGES
from app.ui.textual_internals import render_screen
from widgets.kit.line_list import LineList

if TYPE_CHECKING:
    from app.runs.rewinding.history import History
    from app.ui.screens.live.screen import LiveScreen


def rendered_lines(screen: LiveScreen) -> list[Strip]:
    """Return the lines of `screen`, without notifications and the progress of exports.

    A theme of terminal colours gets those of a typical terminal.
    """
    lines = render_screen(screen, without=screen.query_children("ToastRack, ExportBar"))
    if not screen.app.current_theme.ansi:
        return lines
    colours = screen.app.ansi_theme
    to_rgb = ANSIToTruecolor(colours)
    return [line.apply_filter(to_rgb, Color(*colours.background_color)) for line in lines]


def describe_screen(screen: LiveScreen, *, with_moment: bool, with_copy: bool) -> ScreenView:
    """Return the view of `screen`, optionally with what holds only at its current event, and with its lines."""
    panes = screen.panes
    metric = panes.metrics.selected_metric
    return ScreenView(
        focus=screen.pane_layout.pane_focus,
        shows_zoomed_parts=screen.pane_layout.shows_zoomed_parts,
        filters=dict(screen.filters.texts),
        metrics_view=panes.metrics.view_name,
        wants_summary=panes.metrics.wants_summary,
        events_view=panes.events.view_name,
        side=screen.run.sims.index(screen.sim),
        agent=screen.selection.agent_name,
        has_chosen_agent=screen.selection.has_chosen_agent,
        metric="" if metric is None else metric.name,
        moment=_describe_moment(screen) if with_moment else None,
        copy=_copy_lines(screen) if with_copy else None,
    )


def _describe_moment(screen: LiveScreen) -> ScreenMoment:
    panes = screen.panes
    viewports = [view.body.viewport for view in panes.main_views]
    pending = panes.messages.selected_pending
    return ScreenMoment(
        status_text=screen.renderer.status_text,
        has_rewound=screen.driver.has_rewound and screen.tutorial is None,
        main_views=tuple([MainViewPlace(one.selected, one.back, one.top, one.zoom, one.unfolded) for one in viewports]),
        message_event=panes.messages.selected_event,
        pending_number=None if pending is None else pending.number,
        sentence_event=panes.events.selected_event,
        first_rows=tuple([None if rows.following else rows.top for rows in _lists(screen)]),
        is_traced=screen.selection.traced is not None,
    )


def _lists(screen: LiveScreen) -> list[LineList]:
    return [rows for pane in screen.panes.by_number.values() for rows in pane.query(LineList)]


def _copy_lines(screen: LiveScreen) -> ScreenCopy:
    lines = [
        tuple([(text, str(style or "none")) for text, style, control in line if not control])
        for line in rendered_lines(screen)
    ]
    return ScreenCopy(tuple(lines), screen.app.current_theme.dark)


def apply_view(screen: LiveScreen, view: ScreenView) -> None:
    """Give `screen` the focus, the filters, the view of Events and the selections of `view`."""
    if view.focus is not None:
        screen.pane_layout.return_to(PaneFocus(*view.focus))
    screen.pane_layout.shows_zoomed_parts = view.shows_zoomed_parts
    screen.selection.has_chosen_agent = view.has_chosen_agent
    screen.filters.texts = dict(view.filters)
    screen.filters.restore()
    if view.events_view:
        screen.panes.events.view_name = view.events_view
    if view.metric:
        screen.panes.metrics.select(view.metric)


def apply_moment(screen: LiveScreen, moment: ScreenMoment) -> None:
    """Give `screen` the status line, the selection and the scrolling of `moment`. It must have drawn the same event."""
    panes = screen.panes
    screen.driver.has_rewound = moment.has_rewound
    _time_next_input(screen.driver.history)
    screen.renderer.fixed_status_text = moment.status_text
    for pane, place in zip(panes.main_views, moment.main_views, strict=True):
        pane.select(place.selected)
        body = pane.body
        body.viewport = body.viewport._replace(back=place.back, top=place.top, zoom=place.zoom, unfolded=place.unfolded)
    if moment.message_event:
        panes.messages.select_event(moment.message_event)
    if moment.pending_number is not None:
        panes.messages.pending.select(moment.pending_number)
    if moment.sentence_event:
        panes.events.select_event(moment.sentence_event)
    screen.draw(everything=True)
    shows_network = panes.is_shown(MESSAGES) and panes.messages.view_name == "network"
    if moment.is_traced and (panes.is_shown(MAIN_VIEW) or shows_network):  # other panes would open a dialog
        screen.causes.trace_selection()
    for rows, first in zip(_lists(screen), moment.first_rows, strict=True):
        if first is not None:
            rows.scroll_rows(first)


def _time_next_input(history: History) -> None:
    """Replay the user's next command aside. A recording may have only its event, and the status line has its time."""
    for entry in history.branch.user_inputs(history.applied_input_count)[:1]:
        if not entry.has_time:
            history.simulation_at(entry.events + 1)
