"""Group the latest messages into exchanges. One broadcast is one exchange, and so are the replies to one agent."""

from collections import Counter
from collections.abc import Iterator, Sequence
from operator import attrgetter
from typing import NamedTuple

from engine.base.duration import NEVER
from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import DROPPED, Lane, Passage
from widgets.messages.traffic.readings import RECENT_BARS
from widgets.messages.traffic.window import RateWindow, between

OLD_BARS = 3
"""An exchange is old, and dimmed, after this many bars."""
_SENDINGS_PER_ROW = 8  # of one lane, that are examined
_GAPS_PER_BAR = 10  # messages without an item are joined only if they are sent at about the same time
_MIN_FOR_ALL = 3  # fewer receivers are named
_subject_of = attrgetter("item", "is_repeated", "is_to_all")


class ListedExchange(NamedTuple):
    """Some `messages` of one `lane` that are about the same `item`, and the `last` of them that has ended.

    `is_to_all` means that each sender has sent to all other agents of the receivers' role. An exchange `is_repeated` if
    it is a retry.
    """

    lane: Lane
    item: str
    messages: tuple[Passage, ...]
    last: Passage
    senders: frozenset[int]
    receivers: frozenset[int]
    is_to_all: bool = False
    is_repeated: bool = False

    @classmethod
    def of_one(cls, lane: Lane, message: Passage) -> ListedExchange:
        return cls(
            lane, _item_of(message), (message,), message, frozenset([message.source]), frozenset([message.target])
        )

    def has_loss(self, until: int) -> bool:
        """Return whether one of its messages was lost before the time `until` (µs)."""
        return any(one.fate in DROPPED and one.index and one.due < until for one in self.messages)


def latest_exchanges(
    view: NetworkView, lanes: Sequence[Lane], window: RateWindow, agent: int | None, rows: int, since: int
) -> list[ListedExchange]:
    """Return the last `rows` exchanges that ended from `since` (µs) on, oldest first; only those of `agent`, if given.

    Background traffic such as heartbeats gets only the rows that other recent messages leave. The type with the most
    losses keeps a row for its last one, unless there is only one row, because that shows what a fault does.
    """
    old_before = window.tick - OLD_BARS * window.bar
    has_faults = bool(view.faults.causes)
    exchanges: list[ListedExchange] = []
    for lane in sorted(lanes, key=attrgetter("is_background")):
        recent_steps = [one for one in exchanges if not one.lane.is_background and one.last.due >= old_before]
        if lane.is_background and len(recent_steps) >= rows and not has_faults:
            break
        if lane.ended and lane.ended[-1].due >= since:
            merged = _merged(list(_sendings(view, lane, window, agent, rows)), window.bar)
            exchanges += [one for one in merged if one.last.due >= since]
    exchanges.sort(key=lambda one: (one.last.due < old_before, one.lane.is_background, -one.last.index))
    chosen = exchanges[:rows]
    losing = [one for one in exchanges if one.last.due >= window.start and one.has_loss(window.tick)]
    if rows > 1 and losing:
        ((worst, _),) = Counter([one.lane.label for one in losing]).most_common(1)
        if not any(one.lane.label == worst and one.has_loss(window.tick) for one in chosen):
            chosen[-1] = next(one for one in losing if one.lane.label == worst)
    return sorted(chosen, key=lambda one: one.last.index)


def _sendings(
    view: NetworkView, lane: Lane, window: RateWindow, agent: int | None, rows: int
) -> Iterator[ListedExchange]:
    """Yield the messages that one event sent about one item, for the last events of `lane`, in the order of sending."""
    by_cause: dict[tuple[int, int], list[Passage]] = {}
    for message in (*between(lane.ended, window.tick - RECENT_BARS * window.bar, NEVER), *lane.moving):
        if not message.is_past and (agent is None or agent in (message.source, message.target)):
            by_cause.setdefault((message.cause, message.source), []).append(message)
    begun = [(cause, sent) for cause, sent in by_cause.items() if sent[0].index and sent[0].due < window.tick]
    role = {one for one in view.layout.positions if one < len(view.roles) and view.roles[one] == lane.receivers}
    earlier: dict[tuple[str, int, int], Passage] = {}  # by item, sender and receiver
    for (_, source), sent in sorted(begun[-_SENDINGS_PER_ROW * rows :], key=lambda pair: pair[0]):
        by_item: dict[str, list[Passage]] = {}
        for message in sent:
            by_item.setdefault(_item_of(message), []).append(message)
        for item, messages in by_item.items():
            ended = [one for one in messages if one.index and one.due < window.tick]
            senders, receivers = frozenset([source]), frozenset([one.target for one in messages])
            routes = {(item, source, one.target): one for one in messages if item and lane.is_resent}
            is_retry = any(route in earlier and _is_retry(lane, earlier[route], one) for route, one in routes.items())
            if ended:
                is_to_all = len(receivers) >= _MIN_FOR_ALL and receivers | senders == role | senders
                yield ListedExchange(lane, item, tuple(messages), ended[-1], senders, receivers, is_to_all, is_retry)
            earlier |= routes


def _is_retry(lane: Lane, earlier: Passage, message: Passage) -> bool:
    """Return whether `message` repeats an `earlier` one about its item. Peers also repeat themselves without a loss."""
    was_lost = earlier.fate in DROPPED and earlier.due < message.due
    return was_lost or (lane.senders != lane.receivers and earlier.summary == message.summary)


def _merged(sendings: Sequence[ListedExchange], bar: int) -> list[ListedExchange]:
    """Join the sendings about one item that began within a `bar` (µs), and have the same receivers or sender."""
    merged: list[ListedExchange] = []
    senders: set[int] = set()
    receivers: set[int] = set()
    for sending in sendings:
        shares_agents = sending.senders & senders or sending.receivers & receivers  # rare in a large run
        position = _position_to_join(merged, sending, bar) if shares_agents else None
        if position is None:
            merged.append(sending)
        else:
            earlier = merged[position]
            merged[position] = earlier._replace(
                messages=earlier.messages + sending.messages,
                last=max(earlier.last, sending.last, key=lambda one: one.index),
                senders=earlier.senders | sending.senders,
                receivers=earlier.receivers | sending.receivers,
            )
        senders |= sending.senders
        receivers |= sending.receivers
    return merged


def _position_to_join(exchanges: Sequence[ListedExchange], sending: ListedExchange, bar: int) -> int | None:
    """Return the position of the latest of the `exchanges` that `sending` belongs to, if any."""
    too_early = sending.messages[0].sent - (bar if sending.item else bar // _GAPS_PER_BAR)
    for position in reversed(range(len(exchanges))):
        if exchanges[position].messages[0].sent <= too_early:
            break
        if _can_join(exchanges[position], sending):
            return position
    return None


def _can_join(earlier: ListedExchange, sending: ListedExchange) -> bool:
    """Return whether each sender of both exchanges has sent once to each of their receivers."""
    if earlier.senders == sending.senders:
        is_new = earlier.receivers.isdisjoint(sending.receivers)
    elif sending.is_to_all or earlier.receivers == sending.receivers:
        is_new = earlier.senders.isdisjoint(sending.senders)
    else:
        return False
    return is_new and _subject_of(earlier) == _subject_of(sending)


def _item_of(message: Passage) -> str:
    return message.summary.item if message.summary else ""
