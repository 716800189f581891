"""Draw one exchange of the list, such as `7.0s bid for t-07      c-01, c-05 → m-1`."""

from collections.abc import Iterator, Sequence
from heapq import nlargest
from typing import NamedTuple

from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Passage
from widgets.kit.text import Line, cells, clean, clip, clip_line, fitting_fields, format_seconds
from widgets.messages.traffic.lanes import ARROW, label_ink
from widgets.messages.traffic.latest import ListedExchange
from widgets.messages.traffic.readings import outcome_ink, outcome_of

_MIN_WORDS_WITH_TIME = 24  # cells beside two names, below which a time crowds a row
_MAX_NAMES = 4
_MIN_WORDS_WIDTH = 9  # of a clipped type, which must still be recognized
_GAP = 1


class _Piece(NamedTuple):
    """A `text` of a route, and the `agent` that it names."""

    text: str
    ink: str = "dim"
    agent: int | None = None


class ExchangeLine(NamedTuple):
    """A `line`, the `message` that a click on it opens, and the agent whose name is in each column."""

    line: Line
    message: Passage
    agents: dict[int, int]


def has_room_for_times(view: NetworkView, width: int) -> bool:
    """Return whether a row of `width` cells has room for its time without being shortened much."""
    return width >= _MIN_WORDS_WITH_TIME + len(ARROW) + sum(nlargest(2, map(len, view.names)))


def exchange_line(
    view: NetworkView, exchange: ListedExchange, selected: int | None, until: int, width: int, *, has_time: bool
) -> ExchangeLine:
    """Draw the fullest form that fits, with the agent `selected` highlighted. Losses count before `until` (µs)."""
    lane, last = exchange.lane, exchange.last
    time = time_text(view, last.due) if has_time else ""
    room = width - len(time) - _GAP
    routes = list(_routes(view, exchange, until))
    again = " again" * exchange.is_repeated
    item = f" {exchange.item}{again}" if exchange.item else ""
    words, short = clean(lane.words), clean(lane.short_words)
    forms = [(name, rest, route) for rest in (item, again, "") for route in routes[:-1] for name in (words, short)]
    forms.append((short, "", routes[-1]))
    fitting = next((form for form in forms if cells(form[0] + form[1]) + _width(form[2]) <= room), None)
    if fitting is None and has_time:  # whole names matter more
        return exchange_line(view, exchange, selected, until, width, has_time=False)
    name, item, route = fitting or (clip(short, max(_MIN_WORDS_WIDTH, room - _width(routes[-1]))), "", routes[-1])
    room -= cells(name + item) + _width(route)
    fields = _fields(exchange, room - _GAP) if exchange.item in item else ""
    padding = " " * max(1, room - cells(fields) + _GAP)
    ink = label_ink(lane) if view.colours_kinds else "plain"
    line: Line = [(time, "dim"), (name, ink), (item, "plain"), (fields + padding, "dim")]
    agents: dict[int, int] = {}
    column = cells(time + name + item + fields + padding)
    for text, piece_ink, agent in route:
        line.append((text, "chosen!" if agent is not None and agent == selected else piece_ink))
        if agent is not None:
            agents.update(dict.fromkeys(range(column, column + cells(text)), agent))
        column += cells(text)
    return ExchangeLine(clip_line([piece for piece in line if piece[0]], width), last, agents)


def time_text(view: NetworkView, time: int) -> str:
    """Format `time` (µs) and a space. A scenario that plays slowly gets a second decimal."""
    return f"{format_seconds(time, 1 if view.default_speed >= 1 else 2)}s "


def _routes(view: NetworkView, exchange: ListedExchange, until: int) -> Iterator[list[_Piece]]:
    """Yield the ways to say who sent to whom and what did not arrive, the longest first.

    The last one omits the sender.
    """
    lane = exchange.lane
    senders = _groups(view, exchange.senders, lane.senders)
    receivers = [[_Piece("all", "plain")]] if exchange.is_to_all else _groups(view, exchange.receivers, lane.receivers)
    outcomes = _outcomes(view, exchange, until)
    for level in range(max(len(senders), len(receivers), len(outcomes))):
        source, target, outcome = [forms[min(level, len(forms) - 1)] for forms in (senders, receivers, outcomes)]
        yield [*source, _Piece(ARROW), *target, *outcome]
    yield [_Piece(ARROW.lstrip()), *target, *outcome]


def _groups(view: NetworkView, agents: frozenset[int], role: str) -> list[list[_Piece]]:
    """Return the names of `agents` if they are few, and their number if they are several."""
    names: list[_Piece] = []
    for agent in sorted(agents)[:_MAX_NAMES]:
        names += [_Piece(", ")] * bool(names) + [_Piece(clean(view.names[agent]), "plain", agent)]
    if len(agents) == 1:
        return [names]
    counted = [[_Piece(f"{len(agents):,} {noun}", "plain")] for noun in (clean(role), "agents")]
    return [names] * (len(agents) <= _MAX_NAMES) + counted[: 1 + (len(role) > len("agents"))]


def _outcomes(view: NetworkView, exchange: ListedExchange, until: int) -> list[list[_Piece]]:
    """Return the ways to say which messages were lost or held."""
    missed = [one for one in exchange.messages if one.index and one.due < until and one.fate != "arrived"]
    if not missed:
        return [[]]
    outcome = outcome_of(missed)
    ink, receivers = outcome_ink(outcome), {one.target for one in missed}
    if len(missed) == len(exchange.messages):
        return [[_Piece(f" {outcome}", ink)]]
    counted = [_Piece(f", {len(missed):,} {outcome}", ink)]
    if len(receivers) > 1 or len(missed) < sum([one.target in receivers for one in exchange.messages]):
        return [counted]
    name = clean(view.names[min(receivers)])
    named = f", held for {name}" if outcome == "held" else f", {len(missed):,} {outcome} to {name}"
    return [[_Piece(named, ink)], counted]


def _fields(exchange: ListedExchange, width: int) -> str:
    """Return the leading details that fit in `width` cells, and that the exchange's first and last messages share."""
    first, last = exchange.messages[0].summary, exchange.last.summary
    if first is None or last is None or len(exchange.senders) > 1:
        return ""
    return fitting_fields([detail for detail in last.details if detail in first.details], width)


def _width(route: Sequence[_Piece]) -> int:
    return sum([cells(piece.text) for piece in route])
