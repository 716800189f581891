"""The links of the network drawing: a labelled arrow for each of the newest flows, as far as they fit."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from engine.views.panes import NetworkView
from engine.views.passages import DROPPED, Cause, Passage
from widgets.kit.glyphs import DOT, LOST
from widgets.kit.routing import Bundle, Point, Route, Router
from widgets.kit.sheet import Sheet
from widgets.kit.text import cells, clean, clip
from widgets.kit.viewport import CAUSE_INK
from widgets.traffic.flows import Flow, is_in_flight
from widgets.traffic.placement import Placement
from widgets.traffic.rows import kind_ink

MAX_LINKS_PER_FLOW = 48
"""A flow with more links than this is only listed."""
_LINKS_PER_ROW = 1.0  # further flows are drawn while there are fewer links than this per row of the drawing
_MAX_DRAWN_FLOWS = 4
_MAX_CANDIDATE_FLOWS = 6
_MAX_LABEL_WIDTH = 18


class DrawnFlow(NamedTuple):
    """A routed flow: its index in the list, and the index of the message on each route of the bundle."""

    flow_index: int
    message_indexes: tuple[int, ...]
    bundle: Bundle


def route_flows(
    view: NetworkView, flows: Sequence[Flow], placement: Placement, width: int, height: int
) -> list[DrawnFlow]:
    """Route the newest flows until the drawing is full, background traffic last. No flow is drawn in part."""
    router = _create_router(placement, width, height)
    drawn: list[DrawnFlow] = []
    routed = 0
    quiet = {kind.kind for kind in view.kinds if kind.quiet}
    newest = range(len(flows))[-_MAX_CANDIDATE_FLOWS:]
    for flow_index in sorted(
        newest, key=lambda index: (flows[index].kind in quiet and not flows[index].dropped_count, -index)
    ):
        links = _message_endpoints(flows[flow_index], placement)
        distinct = len(set(links.values()))
        if not links or distinct > MAX_LINKS_PER_FLOW or (drawn and routed + distinct > _LINKS_PER_ROW * height + 1):
            continue
        bundle = router.route(list(links.values()), _flow_label(flows[flow_index]))
        if bundle is None and placement.gaps:  # one side may be too narrow for the label, which the list also shows
            bundle = router.route(list(links.values()), "")
        if bundle is not None:
            drawn.append(DrawnFlow(flow_index, tuple(links), bundle))
            routed += distinct
        if len(drawn) == _MAX_DRAWN_FLOWS:
            break
    return drawn


def draw_flows(sheet: Sheet, view: NetworkView, flows: Sequence[Flow], drawn: Sequence[DrawnFlow]) -> None:
    """Draw the routed flows. A head is solid once the message is delivered, and a cross if it was dropped."""
    for drawn_flow in reversed(drawn):
        flow = flows[drawn_flow.flow_index]
        ink = "bad" if flow.dropped_count == len(flow.messages) else kind_ink(view, flow.kind)
        drawn_flow.bundle.draw(sheet, ink)
        for message, route in _messages_with_routes(flow, drawn_flow):
            if is_in_flight(message) and _is_line(sheet, point := _message_position(message, route, view.now)):
                sheet.put(*point, DOT, "title!")
            if message.fate in DROPPED:
                sheet.put(*route.tip, LOST, "bad!")
            else:
                sheet.put(*route.tip, route.head(hollow=message.fate != "arrived"), f"{ink}!")


def draw_causes(sheet: Sheet, causes: Sequence[Cause], placement: Placement) -> None:
    """Draw the numbered steps of a causal trace. If not all fit, draw the last ones."""
    router = _create_router(placement, sheet.width, sheet.height)
    positions = placement.positions
    for number, cause in reversed(list(enumerate(causes, 1))):
        hops = [(positions[a], positions[b]) for a, b in pairwise(cause.way) if a in positions and b in positions]
        for hop in [hop for hop in hops if hop[0] != hop[1]]:
            bundle = router.route([hop], str(number))
            if bundle is not None:
                bundle.draw(sheet, "chosen")
                sheet.put(*bundle.label_at, bundle.label, CAUSE_INK)
                sheet.put(*bundle.routes[0].tip, bundle.routes[0].head(), "chosen!")


def routed_messages(flows: Sequence[Flow], drawn: Sequence[DrawnFlow]) -> Iterator[tuple[Passage, Route]]:
    """Yield each drawn message with its route, the newest flow first."""
    for drawn_flow in drawn:
        yield from _messages_with_routes(flows[drawn_flow.flow_index], drawn_flow)


def is_near(point: Point, message: Passage, route: Route, now: int) -> bool:
    """Return whether a cell is at, or next to, the dot of a message in flight."""
    x, y = _message_position(message, route, now)
    return is_in_flight(message) and abs(x - point[0]) <= 1 and abs(y - point[1]) <= 1


def _messages_with_routes(flow: Flow, drawn: DrawnFlow) -> Iterator[tuple[Passage, Route]]:
    return zip([flow.messages[index] for index in drawn.message_indexes], drawn.bundle.routes, strict=True)


def _message_position(message: Passage, route: Route, now: int) -> Point:
    return route.at((now - message.sent) / max(1, message.due - message.sent))


def _is_line(sheet: Sheet, point: Point) -> bool:
    return "─" <= sheet.cells[point[1]][point[0]] <= "╰"


def _flow_label(flow: Flow) -> str:
    text = clip(clean(flow.label if cells(flow.label) <= _MAX_LABEL_WIDTH else flow.short_label), _MAX_LABEL_WIDTH)
    return f" {text} " if cells(text) == len(text) else " ? "


def _create_router(placement: Placement, width: int, height: int) -> Router:
    """Return a router that avoids names and agents. Clustered agents may be crossed, or most would be unreachable."""
    texts = [*placement.names.values(), *placement.cluster_labels]
    obstacles = [(x + offset, y) for x, y, text in texts for offset in range(cells(text))]
    if not placement.is_clustered:
        obstacles += placement.positions.values()
    return Router(width, height, obstacles, placement.gaps)


def _message_endpoints(flow: Flow, placement: Placement) -> dict[int, tuple[Point, Point]]:
    """Return where each message starts and ends, by its index in the flow. A partition ends a message at its gap."""
    links = {}
    for index, message in enumerate(flow.messages):
        start, end = placement.positions.get(message.source), placement.positions.get(message.target)
        if start is None or end is None or start == end:
            continue
        low, high = sorted((start[0], end[0]))
        gaps = [x for x in placement.gaps if low < x < high]
        if message.fate == "cut" and gaps:
            end = (min(gaps) if start[0] < end[0] else max(gaps)), start[1]
        links[index] = start, end
    return links
