"""Gossip in synchronous rounds, for either protocol."""

from typing import Any

from scenarios.common.periodic import PERIOD_TIMER
from scenarios.gossip.protocol.gossiper import EXPIRY_TIMER, Gossiper
from scenarios.gossip.protocol.messages import Entry
from scenarios.gossip.protocol.params import GossipParams


class Synchronous(Gossiper):
    """An agent that gossips in synchronous rounds, as in the published models.

    It acts on its state at the start of a round; updates that arrive during the round take effect in the next.
    """

    def __init__(self, params: GossipParams) -> None:
        super().__init__(params)
        self.round = 0  # counted from 1
        self.unnecessary: dict[str, bool] = {}  # key → whether every contact in this round was unnecessary
        self._next_round = 0  # the round that the timer will start

    def on_start(self) -> None:
        """Forget deferred updates, which a crash loses."""
        self.learned = {key: time for key, time in self.learned.items() if key in self.facts}
        super().on_start()

    def on_timer(self, name: Any) -> None:
        if name not in (PERIOD_TIMER, EXPIRY_TIMER):
            self.enter_round(max(self._next_round, self.ctx.now // self._interval + 1))
        super().on_timer(name)

    def on_message(self, sender: int, message: Any) -> None:
        now = self.ctx.now
        if now >= self.round * self._interval:
            self.enter_round(now // self._interval + 1)
        super().on_message(sender, message)

    def enter_round(self, number: int) -> None:
        """Apply the previous round's deferred updates and contact counts, and start round `number`.

        A skewed clock must neither skip a round's start nor repeat it.
        """
        if number <= self.round:
            return
        self.round = number
        for entry in self.deferred.values():
            if entry.newer_than(self.facts.get(entry.key)):
                self.apply_update(entry)
        self.deferred.clear()
        for key, unnecessary in self.unnecessary.items():
            super().count_contact(key, unnecessary=unnecessary)
        self.unnecessary.clear()

    def accept_entry(self, entry: Entry) -> None:
        """Record the receipt of `entry` now, and defer it to the next round."""
        if entry.newer_than(self.deferred.get(entry.key)):
            self.record_receipt(entry)
            self.deferred[entry.key] = entry
        self.ensure_timer()

    def count_contact(self, key: str, *, unnecessary: bool) -> None:
        """Count the round as unnecessary only if all of its contacts were."""
        if key in self.hot:
            self.unnecessary[key] = unnecessary and self.unnecessary.get(key, True)

    def next_exchange_delay(self) -> int:
        """Return the delay until the next round, in µs."""
        now = self.ctx.now
        started = max(self.round, -(-now // self._interval))
        self._next_round = started + 1
        return min(started * self._interval - now, self._interval)  # the clock may have been set back
