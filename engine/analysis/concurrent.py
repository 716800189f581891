"""Compares slow messages with those that other agents sent at the same time.

The delays of a whole window are not a safe reference, because the network may have changed within it. The first
messages after such a change look slow against the earlier ones, and the slowest are still in flight.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from itertools import islice
from operator import itemgetter
from statistics import median_low
from typing import NamedTuple

from engine.analysis.outliers import z_score
from engine.analysis.window import Window
from engine.base.quantiles import quantile
from engine.runtime.events import NUMBER, SENT, SOURCE, TIME, Event

SLOW_RATIO = 1.7  # a sender or link is slow if its delays are this multiple of the others'
OUTLIER_RATIO = 4  # delays above this multiple of the typical one are left out of the comparison group
MIN_COMPARED = 4  # messages in the comparison group
NEIGHBOURS = 24  # messages on each side of a slow one that show the state of the network at that time
MIN_NEIGHBOURS = 10  # to judge a side by itself
MIN_CONFIRMING_Z_SCORE = 3.5


class Delay(NamedTuple):
    """The time at which `sender` sent a message, and its `delay`, both in µs.

    Unless it `has_arrived`, the delay is its age.
    """

    sent: int
    sender: int
    delay: int
    has_arrived: bool


class Reference(NamedTuple):
    """The `typical` delay of some senders, and their `usual` delays in ascending order, without likely culprits."""

    typical: int
    usual: list[int]


def reference_of(senders: Collection[Sequence[int]]) -> Reference:
    """Return the reference that the delays of each of `senders` give. There must be at least one."""
    typical = max(1, median_low(map(median_low, senders)))
    prompt = [own for own in senders if len(own) < MIN_COMPARED or median_low(own) <= SLOW_RATIO * typical]
    usual = sorted([delay for own in prompt for delay in own if delay <= OUTLIER_RATIO * typical])
    return Reference(typical, usual)


def delays_in_order(arrived: Iterable[Event], in_flight: Iterable[Event], now: int) -> list[Delay]:
    """Return the delays of the messages at the time `now`, in order of sending.

    The messages of one broadcast are ordered by number, because the order of arrival would put the fastest first.
    """
    delays = [(event[NUMBER], Delay(event[SENT], event[SOURCE], event[TIME] - event[SENT], True)) for event in arrived]
    delays += [(event[NUMBER], Delay(event[SENT], event[SOURCE], now - event[SENT], False)) for event in in_flight]
    return [delay for _, delay in sorted(delays, key=lambda item: (item[1].sent, item[0]))]


class ConcurrentTraffic:
    """The messages around some `suspects` of a window, including earlier ones and those in flight."""

    def __init__(self, window: Window, suspects: Iterable[Event]) -> None:
        earlier, self._complete_from = window.earlier_messages(min(map(itemgetter(SENT), suspects)))
        self._now = window.sim.now
        self._window = window
        self._senders = len(window.sent_by)
        self._delays = delays_in_order([*earlier, *window.timed_messages], window.in_flight, self._now)

    def delay_of_others(self, messages: Sequence[Event]) -> int | None:
        """Return the typical delay in µs of the other senders at the time of `messages`.

        `messages` have one sender and are in order of sending. Return None unless they are clearly slower than both the
        messages before and those after them. If the network changed, one of these sides is as slow as they are.
        """
        delays = [min(event[TIME], self._now) - event[SENT] for event in messages]
        delay, middle = median_low(delays), messages[len(messages) // 2]
        if self._were_others_slow(messages, delay):
            return None
        before, after = self._before(middle, delay), self._after(middle, delay)
        if len(after) >= MIN_NEIGHBOURS:
            sides = [before, after] if len(before) >= MIN_NEIGHBOURS else [after]
        elif self._is_unchanged(before, after, middle):
            sides = [before + after]
        else:
            return None
        references = list(map(_reference, sides))
        stands_out = all(
            delay >= SLOW_RATIO * typical and z_score(delays, usual) >= MIN_CONFIRMING_Z_SCORE
            for typical, usual in references
        )
        return max([reference.typical for reference in references]) if stands_out else None

    def _were_others_slow(self, messages: Sequence[Event], delay: int) -> bool:
        """Return whether the other senders were slow while `messages` were sent, as in a brief slowdown.

        If they sent little in that time, the message just before and the one just after count too.
        """
        sender = messages[0][SOURCE]
        start = bisect_left(self._delays, max(messages[0][SENT], self._complete_from), key=itemgetter(0))
        end = bisect_right(self._delays, messages[-1][SENT], lo=start, key=itemgetter(0))
        during = self._neighbours(range(start, end), sender, 0)
        if len(during) >= MIN_NEIGHBOURS:
            return SLOW_RATIO * _reference(during).typical > delay
        previous, following = self._before(messages[0], delay)[:1], self._after(messages[-1], delay)[:1]
        senders = delays_by_sender([*previous, *during, *following])
        slow = sum([SLOW_RATIO * median_low(own) > delay for own in senders])
        return slow > 0 and 2 * slow >= len(senders)

    def _is_unchanged(self, before: Sequence[Delay], after: Sequence[Delay], message: Event) -> bool:
        """Return whether the few messages `after` `message` show that the network is as fast as `before`."""
        if not after:
            return len(before) >= MIN_COMPARED and self._is_last_word(message)
        return not before or _reference(after).typical <= quantile(_reference(before).usual, 0.95)

    def _is_last_word(self, message: Event) -> bool:
        """Return whether `message` has arrived and its sender's peers have finished, so no evidence will follow."""
        window, sender = self._window, message[SOURCE]
        peers = [peer for peer in window.members.get(window.roles[sender], ()) if peer != sender]
        is_alone = all(event[SOURCE] == sender for event in window.in_flight)
        return bool(peers) and all(map(window.is_idle, peers)) and is_alone and message[TIME] <= self._now

    def _before(self, message: Event, delay: int) -> list[Delay]:
        end = bisect_right(self._delays, message[SENT], key=itemgetter(0))
        side = self._neighbours(range(end - 1, -1, -1), message[SOURCE], delay)
        # Of older messages, the trace has only the slow ones. They speak for the network if they have many senders.
        if 2 * len({one.sender for one in side}) >= min(self._senders, NEIGHBOURS):
            return side
        return [one for one in side if one.sent >= self._complete_from]

    def _after(self, message: Event, delay: int) -> list[Delay]:
        start = bisect_left(self._delays, max(message[SENT], self._complete_from), key=itemgetter(0))
        # A message that is in flight and still young tells nothing. Of those after it, only the fastest have arrived.
        young = bisect_right(self._delays, self._now - delay / SLOW_RATIO, lo=start, key=itemgetter(0))
        end = next(
            (at for at in range(young, len(self._delays)) if self._is_awaited(at, message[SOURCE])), len(self._delays)
        )
        return self._neighbours(range(start, end), message[SOURCE], delay)

    def _is_awaited(self, position: int, sender: int) -> bool:
        return not self._delays[position].has_arrived and self._delays[position].sender != sender

    def _neighbours(self, positions: range, sender: int, delay: int) -> list[Delay]:
        """Return the first messages at `positions` from others than `sender`. Those in flight count as `delay`."""
        others = (one for position in positions if (one := self._delays[position]).sender != sender)
        return [
            one if one.has_arrived else one._replace(delay=max(one.delay, delay)) for one in islice(others, NEIGHBOURS)
        ]


def delays_by_sender(delays: Iterable[Delay]) -> list[list[int]]:
    """Return the delays of each sender."""
    groups = defaultdict(list)
    for one in delays:
        groups[one.sender].append(one.delay)
    return list(groups.values())


def _reference(side: Iterable[Delay]) -> Reference:
    return reference_of(delays_by_sender(side))
