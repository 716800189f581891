"""Choose the flows that the message list shows, and keep them on screen long enough to be read."""

from __future__ import annotations

from operator import attrgetter

from msgspec.structs import replace

from engine.base.tone import Health
from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import DROPPED, Passage
from widgets.messages.traffic.flows import Flow, group_into_phases, is_in_flight

HOLD_PER_ROW_S = 0.25
"""The wall-clock time for which the list is held for each row that has changed."""
MAX_HOLD_S = 1.0
"""The longest wall-clock time for which the list is held."""


class Feed:
    """The latest flows. A busy run sends far more than anyone can read, so the list advances a page at a time."""

    def __init__(self) -> None:
        self.flows: tuple[Flow, ...] = ()
        self._held_until = 0.0
        self._situation: object = None
        self._now = 0

    def update(self, view: NetworkView, rows: int, play_time_s: float | None) -> None:
        """Choose at most `rows` flows from `view`.

        `play_time_s` is the wall-clock time for which the run has been playing, or None while it is paused. A fault, a
        repair or a rewind updates the list at once.
        """
        faulty = [node.id for node in view.nodes if node.health != Health.UP]
        situation = rows, view.layout.version, view.cuts, view.loss_rates, len(view.nodes), faulty
        is_held = play_time_s is not None and play_time_s < self._held_until
        if is_held and situation == self._situation and view.now >= self._now:
            self.flows = _with_current_fates(self.flows, view)
        else:
            shown = {flow.messages[0].number for flow in self.flows}
            self.flows = latest_flows(view, rows)
            changed = sum([flow.messages[0].number not in shown for flow in self.flows])
            self._held_until = 0.0 if play_time_s is None else play_time_s + min(MAX_HOLD_S, HOLD_PER_ROW_S * changed)
        self._situation = situation
        self._now = view.now


def latest_flows(view: NetworkView, rows: int) -> tuple[Flow, ...]:
    """Return at most `rows` of the newest flows that involve an agent of the view, oldest first.

    Background traffic such as heartbeats takes a third of the rows unless nothing else was sent. The newest flow with a
    recently dropped message always has a row.
    """
    agents = {node.id for node in view.nodes}
    messages = [message for message in _all_messages(view) if message.source in agents or message.target in agents]
    flows = sorted([flow for phase in group_into_phases(messages) for flow in phase.flows], key=attrgetter("sent"))
    if len(flows) <= rows:
        return tuple(flows)
    quiet = {kind.kind for kind in view.kinds if kind.quiet}
    newest_first = range(len(flows) - 1, -1, -1)
    dropped = [index for index in newest_first if _has_drop_since(flows[index], view.recent_since)][:1]
    notable = [index for index in newest_first if flows[index].kind not in quiet][: rows - rows // 3]
    chosen = list(dict.fromkeys([*dropped, *notable, *newest_first]))[:rows]
    return tuple([flows[index] for index in sorted(chosen)])


def _has_drop_since(flow: Flow, time: int) -> bool:
    return any(message.fate in DROPPED and message.due >= time for message in flow.messages)


def _all_messages(view: NetworkView) -> list[Passage]:
    return [*view.ended, *view.moving]


def _with_current_fates(flows: tuple[Flow, ...], view: NetworkView) -> tuple[Flow, ...]:
    """Update the messages that were in flight when the flows were chosen."""
    if not any(is_in_flight(message) for flow in flows for message in flow.messages):
        return flows
    current = {message.number: message for message in _all_messages(view)}

    def current_version(message: Passage) -> Passage:
        if message.index:  # it has ended, and its summary is already formatted
            return message
        if message.number in current:
            return current[message.number]
        if is_in_flight(message) and message.due <= view.now:  # it has left the view's window between two frames
            return replace(message, fate="arrived")
        return message

    return tuple([flow._replace(messages=tuple(map(current_version, flow.messages))) for flow in flows])
