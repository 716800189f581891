"""Tracks which peers announced an item and which to ask next, like Bitcoin Core's `txrequest.h`.

An item is requested from one announcer at a time, and from the next after a refusal or timeout. A failed download is
not remembered: after `MAX_ATTEMPTS` the item is dropped, and a new announcement starts over.
"""

from collections.abc import Callable, Hashable, Iterator

from msgspec import Struct

MAX_ATTEMPTS = 6  # requests for an item before it is dropped
MAX_ITEMS_PER_PEER = 256  # bounds the memory that one peer can use
MAX_ANNOUNCERS = 8  # remembered per item


class WantedItem(Struct):
    """The download state of one block or transfer."""

    announcers: list[int]
    untried: list[int]
    asked: int = -1  # the peer with the pending request, or −1
    since: int = 0  # when that request was sent, in µs
    tries: int = 0


class Requests[T: Hashable]:
    """The items that a node wants to download, by id."""

    __slots__ = ("counts_by_peer", "items")

    def __init__(self) -> None:
        self.items: dict[T, WantedItem] = {}
        self.counts_by_peer: dict[int, int] = {}  # the number of wanted items that each peer announced

    def __repr__(self) -> str:
        return f"{len(self.items)} requested"

    def __len__(self) -> int:
        return len(self.items)

    def __contains__(self, item_id: object) -> bool:
        return item_id in self.items

    def add_announcement(self, item_id: T, peer: int) -> bool:
        """Record that `peer` has an item. Return False if the peer has too many outstanding announcements."""
        item = self.items.get(item_id)
        if item is not None and (peer in item.announcers or len(item.announcers) >= MAX_ANNOUNCERS):
            return True
        count = self.counts_by_peer.get(peer, 0)
        if count >= MAX_ITEMS_PER_PEER:
            return False
        self.counts_by_peer[peer] = count + 1
        if item is None:
            self.items[item_id] = WantedItem([peer], [peer])
        else:
            item.announcers.append(peer)
            item.untried.append(peer)
        return True

    def forget_item(self, item_id: T) -> None:
        """Stop tracking an item that has arrived or is not needed."""
        item = self.items.pop(item_id, None)
        for peer in item.announcers if item is not None else ():
            remaining = self.counts_by_peer[peer] - 1
            if remaining:
                self.counts_by_peer[peer] = remaining
            else:
                del self.counts_by_peer[peer]

    def mark_failed(self, item_id: T, peer: int) -> bool:
        """Record that `peer` cannot supply an item. Return whether it had the pending request."""
        item = self.items.get(item_id)
        if item is None:
            return False
        if peer in item.untried:
            item.untried.remove(peer)
        if item.asked != peer:
            return False
        item.asked = -1
        return True

    def items_to_request(self, before: int) -> Iterator[T]:
        """Yield the items with no pending request, cancelling requests sent at or before `before` (µs)."""
        for item_id, item in list(self.items.items()):
            if item.asked < 0 or item.since <= before:
                item.asked = -1
                yield item_id

    def next_peer(
        self, item_id: T, now: int, may_contact: Callable[[int], bool], fallback: Callable[[], int | None] | None = None
    ) -> int | None:
        """Choose the peer to ask for an item, and record the request at time `now` (µs).

        Untried announcers come first, in order, then the peer that `fallback` returns. Return None while a request is
        pending. If the attempts or peers are exhausted, drop the item and return None.
        """
        item = self.items.get(item_id)
        if item is None or item.asked >= 0:
            return None
        while item.untried and not may_contact(item.untried[0]):
            del item.untried[0]
        peer = None
        if item.tries < MAX_ATTEMPTS:
            if item.untried:
                peer = item.untried.pop(0)
            elif fallback is not None:
                peer = fallback()
        if peer is None:
            self.forget_item(item_id)
            return None
        item.asked = peer
        item.since = now
        item.tries += 1
        return peer

    def __getstate__(self) -> tuple[dict[T, WantedItem], dict[int, int]]:
        return self.items, self.counts_by_peer

    def __setstate__(self, state: tuple[dict[T, WantedItem], dict[int, int]]) -> None:
        self.items, self.counts_by_peer = state
