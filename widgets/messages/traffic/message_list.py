"""The list of the latest exchanges, or of the steps of a causal trace."""

from collections.abc import Sequence

from msgspec.structs import replace

from engine.base.duration import NEVER
from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Lane, Passage, StopMessages
from widgets.kit.routing import Point
from widgets.kit.text import Line, cells, clean, fit, fit_line, line_cells
from widgets.kit.viewport import CAUSE_INK
from widgets.messages.traffic.exchange_line import ExchangeLine, exchange_line, has_room_for_times, time_text
from widgets.messages.traffic.lanes import ARROW
from widgets.messages.traffic.latest import OLD_BARS, ListedExchange, latest_exchanges
from widgets.messages.traffic.playback import Playback
from widgets.messages.traffic.readings import RECENT_BARS
from widgets.messages.traffic.window import RateWindow, between, two_digit_duration

NO_MESSAGES: Line = [("No messages to show", "dim")]  # none is recent, or a filter hides them
_TITLED_ROWS = 4  # a shorter list has a title only if it is that of one agent
_SELECTED_ROWS = 2


class MessageList:
    """Draws the list in `width` cells, and finds what is in a cell of it."""

    def __init__(self, width: int) -> None:
        self._width = width
        self._rows: dict[int, ExchangeLine] = {}  # by line of the pane
        self._cached: tuple[object, list[Line], dict[int, ExchangeLine]] = (None, [], {})

    def clear(self) -> None:
        """Forget the drawn rows, because the next frame may have no list."""
        self._rows = {}

    def lines(
        self,
        view: NetworkView,
        lanes: Sequence[Lane],
        window: RateWindow,
        selected: int | None,
        playback: Playback,
        rows: range,
    ) -> list[Line]:
        """Return the lines for these `rows` of the pane. While the run plays, they change only at a tick."""
        if not rows or (playback.is_playing and (playback.pace(view).is_too_fast or window.is_truncated)):
            return []  # the list would change in every frame
        stop, is_users_choice = None, playback.lists_selected or stepped_message(view, lanes, playback)
        if view.stop and not is_users_choice and (named := _lanes_of_stop(view.stop, lanes, view.now, window)):
            stop, lanes = view.stop.number, named
            window = window._replace(tick=max([lane.ended[-1].due for lane in lanes]) + 1)
        last_ended = [between(lane.ended, window.tick - window.bar, window.tick)[-1:] for lane in lanes]
        key = window.tick, [*filter(None, last_ended)], view.faults, view.colours_kinds, selected, playback, rows, stop
        if key != self._cached[0] or not playback.is_playing:
            self._rows = {}
            self._cached = key, self._draw(view, lanes, window, selected, playback, rows, stop), self._rows
        _, lines, self._rows = self._cached
        return lines

    def _draw(
        self,
        view: NetworkView,
        lanes: Sequence[Lane],
        window: RateWindow,
        selected: int | None,
        playback: Playback,
        rows: range,
        stop: int | None,
    ) -> list[Line]:
        """Draw the list. The message of a step is its last row, or is above the title if it is another agent's.

        `stop` is the number of the stop whose messages the `lanes` have, or None if they have all messages.
        """
        agent = selected if playback.lists_selected and len(rows) >= _SELECTED_ROWS else None
        step = stepped_message(view, lanes, playback)
        is_foreign = step is not None and agent not in (None, step.last.source, step.last.target)
        if is_foreign and len(rows) == _SELECTED_ROWS:
            agent, is_foreign = None, False
        has_title = agent is not None or len(rows) >= _TITLED_ROWS
        count = len(rows) - has_title - is_foreign
        old_before = window.tick - OLD_BARS * window.bar
        exchanges = latest_exchanges(view, lanes, window, agent, count, window.tick - RECENT_BARS * window.bar)
        if step is not None and not is_foreign:
            exchanges = [*[one for one in exchanges if step.last not in one.messages], step][-count:]
        lines: list[Line] = []
        has_times = count > 1 or has_room_for_times(view, self._width)  # or two rows would look like one exchange

        def add(exchange: ListedExchange) -> None:
            drawn = exchange_line(view, exchange, agent, window.tick, self._width, has_time=has_times)
            self._rows[rows[len(lines)]] = drawn
            lines.append([(text, "dim") for text, _ in drawn.line] if exchange.last.due < old_before else drawn.line)

        if step is not None and is_foreign:
            add(step)
        if has_title and exchanges:
            age = window.tick - exchanges[-1].last.due if exchanges[-1].last.due < old_before else 0
            title = _title(view, agent, age, self._width - len("─ ")) if stop is None else f"messages of stop {stop}"
            lines.append(titled_rule([[(title, "dim")]], self._width))
        tells_age = has_title or has_times
        for exchange in exchanges:
            if tells_age or exchange.last.due >= old_before:
                add(exchange)
        return lines

    def agent_at(self, point: Point) -> int | None:
        """Return the sender or the receiver whose name is in a cell of the pane."""
        x, y = point
        return self._rows[y].agents.get(x) if y in self._rows else None

    def message_at(self, y: int) -> Passage | None:
        """Return the last message of the exchange in line `y` of the pane."""
        return self._rows[y].message if y in self._rows else None


def _lanes_of_stop(stop: StopMessages, lanes: Sequence[Lane], now: int, window: RateWindow) -> list[Lane]:
    """Return the `lanes` with only the recent messages of `stop`."""
    named = []
    for lane in lanes:
        recent = between(lane.ended, now - RECENT_BARS * window.bar, NEVER)
        if ended := tuple([one for one in recent if one.cause in stop.events]):
            moving = tuple([one for one in lane.moving if one.cause in stop.events])
            named.append(replace(lane, ended=ended, moving=moving))
    return named


def stepped_message(view: NetworkView, lanes: Sequence[Lane], playback: Playback) -> ListedExchange | None:
    """Return the message that has ended at this very moment of a paused run, as after a step."""
    if playback.is_playing:
        return None
    newest = max([lane for lane in lanes if lane.ended], key=lambda lane: lane.ended[-1].index, default=None)
    if newest is None or newest.ended[-1].due != view.now or newest.ended[-1].is_past:
        return None
    return ListedExchange.of_one(newest, newest.ended[-1])


def _title(view: NetworkView, agent: int | None, age: int, width: int) -> str:
    """Return whose messages are listed, with the `age` (µs) of the newest unless that is 0."""
    title = "latest messages" if agent is None else f"messages of {clean(view.names[agent])}"
    if not age:
        return title
    ago = f"{two_digit_duration(age)} ago"
    return f"{title}, {ago}" if cells(title + ago) + 2 <= width else ago


def titled_rule(parts: list[Line], width: int) -> Line:
    """Return a horizontal rule that contains the `parts` that fit."""
    rule: Line = []
    for part in parts:
        lead = " ─ " if rule else "─ "
        if line_cells(rule) + len(lead) + line_cells(part) <= width:
            rule += [(lead, "faint"), *part]
    rule += [(" ", "plain")] if 0 < line_cells(rule) < width else []
    return fit_line([*rule, ("─" * (width - line_cells(rule)), "faint")], width)


def trace_lines(view: NetworkView, width: int, height: int) -> list[Line]:
    """Draw the last steps of the causal trace that fit, with their numbers."""
    lines: list[Line] = []
    has_times = has_room_for_times(view, width)
    for number, cause in enumerate(view.causes, 1):
        time = fit(time_text(view, cause.sent), len(time_text(view, view.now)), "right")
        route = ARROW.join([clean(view.names[agent]) for agent in cause.way])
        line: Line = [(str(number), CAUSE_INK), (" ", "plain"), (time if has_times else "", "dim")]
        lines.append([*line, (route, "chosen!"), (f" {clean(cause.label)}", "plain")])
    return lines[-height:]
