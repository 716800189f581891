"""The list of the newest messages with their fields, or of the steps of a causal trace."""

from __future__ import annotations

from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Passage
from widgets.kit.routing import Point
from widgets.kit.text import Line, cells, clean, clip_line
from widgets.messages.traffic.feed import Feed, latest_flows
from widgets.messages.traffic.row_text import fit_fields
from widgets.messages.traffic.rows import Row, cause_row, flow_rows, highlight_inks, kind_ink, plan_columns

NO_MESSAGES: Line = [("No recent messages", "dim")]


class MessageList:
    """Draws the list, and finds what is in a cell of it."""

    def __init__(self, feed: Feed) -> None:
        self.feed = feed
        self._rows: list[Row] = []
        self._rows_key: object = None

    @property
    def has_rows(self) -> bool:
        """Whether the last call of `lines` listed a message."""
        return bool(self._rows)

    def lines(
        self, view: NetworkView, width: int, height: int, selected: int | None, play_time_s: float | None
    ) -> list[Line]:
        """Return at most `height` rows. `play_time_s` is as in `Feed.update`."""
        if height <= 0 or view.causes:
            self._rows, self._rows_key = [], None
            return _cause_lines(view, width, height) if height > 0 else []
        self.feed.update(view, height, play_time_s)
        rows_key = self.feed.flows, plan_columns(view, width), highlight_inks(view, selected)
        if rows_key != self._rows_key:
            self._rows_key = rows_key
            self._rows = flow_rows(view, *rows_key) if self.feed.flows else []
        return [row.line for row in self._rows] or [NO_MESSAGES]

    def agent_at(self, point: Point) -> int | None:
        """Return the sender or the receiver whose name is in a cell."""
        x, y = point
        if not 0 <= y < len(self._rows):
            return None
        flow, row = self.feed.flows[y], self._rows[y]
        agents = flow.sources if x in row.source_columns else flow.targets if x in row.target_columns else ()
        return agents[0] if len(agents) == 1 else None

    def message_at(self, point: Point) -> Passage | None:
        """Return the message whose arrow is in or next to a cell, if its row has no other."""
        x, y = point
        if not 0 <= y < len(self._rows) or abs(x - self._rows[y].arrow_column) > 1:
            return None
        messages = self.feed.flows[y].messages
        return messages[0] if len(messages) == 1 else None


def contents_lines(view: NetworkView, width: int, height: int) -> list[Line]:
    """Return the labels and the fields of the newest messages, for a pane that is too narrow for their agents too."""
    lines = []
    for flow in latest_flows(view, height) if height > 0 else ():
        label = clean(flow.short_label)
        fields = fit_fields([clean(field) for field in flow.fields()], width - cells(label))
        lines.append(clip_line([(label, kind_ink(view, flow.kind)), (fields, "dim")], width))
    return lines


def _cause_lines(view: NetworkView, width: int, height: int) -> list[Line]:
    columns = plan_columns(view, width)
    return [cause_row(view, number, cause, columns) for number, cause in enumerate(view.causes, 1)][-height:]
