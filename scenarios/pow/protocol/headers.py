"""Headers-first synchronization, as in Bitcoin since version 0.10.

A node that is behind requests the headers after its tip, validates them, and downloads their blocks from the peers that
sent them.
"""

from __future__ import annotations

from itertools import islice
from typing import TYPE_CHECKING

from msgspec import Struct, field

from scenarios.pow.protocol.chain import BlockRecord, Header, block_id_of, validate_header
from scenarios.pow.protocol.fork_choice import ForkChoice
from scenarios.pow.protocol.messages import MAX_HEADERS, GetData, GetHeaders, Headers, NotFound
from scenarios.pow.protocol.requests import MAX_ATTEMPTS, Requests
from scenarios.pow.protocol.tree import subtree

if TYPE_CHECKING:
    from scenarios.pow.protocol.relay import FullNode

MAX_PENDING_HEADERS = 20_000
MAX_HEADER_SENDERS = 8  # peers remembered per header
MAX_ORPHANS = 100
DOWNLOAD_WINDOW = 32  # blocks requested at a time


class PendingHeader(Struct):
    """A header whose block has not arrived, and the peers that sent it and so have the block."""

    record: BlockRecord
    peers: list[int]


class PendingHeaders(dict[bytes, PendingHeader]):
    """Valid headers whose blocks have not arrived, by id. Parents precede their children."""

    def add(self, record: BlockRecord, peer: int) -> bool:
        """Record that `peer` sent a valid header. Return False if the table is full."""
        pending = self.get(record.id)
        if pending is not None:
            if peer not in pending.peers and len(pending.peers) < MAX_HEADER_SENDERS:
                pending.peers.append(peer)
            return True
        if len(self) >= MAX_PENDING_HEADERS:
            return False
        self[record.id] = PendingHeader(record, [peer])
        return True

    def has_child(self, block_id: bytes) -> bool:
        """Return whether another pending header builds on `block_id`."""
        return block_id in self and any(pending.record.parent == block_id for pending in self.values())

    def best_header(self, rule: ForkChoice) -> BlockRecord | None:
        """Return the header that `rule` ranks highest, or the earliest of several."""
        return max((pending.record for pending in self.values()), key=rule.rank, default=None)

    def remove_with_descendants(self, block_id: bytes) -> list[bytes]:
        """Remove a header and its descendants, and return their ids."""
        removed = subtree(block_id, [pending.record for pending in self.values()]) if block_id in self else []
        for removed_id in removed:
            del self[removed_id]
        return removed


class Downloader(Struct):
    """The part of a node that downloads the headers and blocks that it lacks. A crash discards its state."""

    timeout: int  # of a request, in µs
    block_requests: Requests[bytes] = field(default_factory=Requests)
    pending_headers: PendingHeaders = field(default_factory=PendingHeaders)
    header_attempts: int = 0  # unanswered header requests
    header_peer: int = -1  # the peer that was asked last
    header_start_height: int = 0  # where a follow-up request starts; 0 for a first request

    def request_headers(self, node: FullNode, peer: int | None) -> None:
        """Request missing headers from `peer`, unless a request is already pending."""
        if peer is not None and not self.header_attempts:
            self._send_get_headers(node, peer)

    def _send_get_headers(self, node: FullNode, peer: int, after: BlockRecord | None = None) -> None:
        """Request the headers after the last common block, or after `after`, a block on the peer's branch."""
        self.header_attempts += 1
        self.header_peer = peer
        self.header_start_height = 0 if after is None else after.height
        best = self.pending_headers.best_header(node.fork_choice)
        ahead = [record.id for record in (after, best) if record is not None]
        known = [block_id for block_id in node.tree.locator() if block_id not in node.hidden]
        node.ctx.send(peer, GetHeaders((*ahead, *known)))
        self.start_retry_timer(node)

    def on_headers(self, node: FullNode, sender: int, reply: Headers) -> None:
        """Validate the headers in order, request more if the reply was full, and download their blocks."""
        if sender == self.header_peer:
            self.header_attempts = 0
            self.header_peer = -1
        last: BlockRecord | None = None
        more = len(reply.headers) >= MAX_HEADERS
        for header in reply.headers:
            block_id = block_id_of(header)
            record = node.tree.records.get(block_id)
            if record is None:
                record = self.check_header(node, block_id, header)
                if record is None or not self.pending_headers.add(record, sender):
                    more = False
                    break
            last = record
        if last is None:
            return
        rule = node.fork_choice
        if more and last.height > self.header_start_height:
            # Continue even if all were known: a long branch that is worse so far may end up better.
            self._send_get_headers(node, sender, last)
        elif (
            not rule.fetches_lighter
            and (best := self.pending_headers.best_header(rule))
            and not rule.beats(best, node.visible_tip())
        ):
            self.pending_headers = PendingHeaders()  # no pending branch beats the best public chain
        self.request_pending_blocks(node)

    def check_header(self, node: FullNode, block_id: bytes, header: Header) -> BlockRecord | None:
        """Return the record for `header`, or None if it is invalid, too far in the future, or has no known parent."""
        parent = node.tree.records.get(header.parent)
        if parent is None and header.parent in self.pending_headers:
            parent = self.pending_headers[header.parent].record
        if parent is None or block_id in node.invalid_blocks or node.is_from_future(header):
            return None
        record = validate_header(node.rules, parent, header)
        return None if isinstance(record, str) else record

    # Block download: each block is requested from one peer at a time

    def request_pending_blocks(self, node: FullNode) -> None:
        """Request the blocks of pending headers from the peers that sent them, up to the download window."""
        self._make_room_for_download(node)
        room = max(1, min(DOWNLOAD_WINDOW, MAX_ORPHANS - len(node.orphans))) - len(self.block_requests)
        if room <= 0 or not self.pending_headers:
            return
        missing = (
            block_id
            for block_id in self.pending_headers
            if block_id not in self.block_requests and block_id not in node.orphans
        )
        for block_id, pending in [(block_id, self.pending_headers[block_id]) for block_id in islice(missing, room)]:
            for peer in pending.peers:
                self.want_block(node, block_id, peer)

    def _make_room_for_download(self, node: FullNode) -> None:
        """Discard the orphans that are far ahead of the download, if they fill the table and so have stopped it."""
        if len(node.orphans) < MAX_ORPHANS or not self.pending_headers:
            return
        is_downloading = any(block_id in self.pending_headers for block_id in self.block_requests.items)
        if self.block_requests and not is_downloading:
            needed_next = set(islice(self.pending_headers, DOWNLOAD_WINDOW))
            for block_id in [block_id for block_id in node.orphans if block_id not in needed_next]:
                del node.orphans[block_id]

    def want_block(self, node: FullNode, block_id: bytes, peer: int) -> None:
        """Record that `peer` has a missing block, and request it if no request is pending."""
        if self.block_requests.add_announcement(block_id, peer):
            self.request_block(node, block_id)

    def request_block(self, node: FullNode, block_id: bytes) -> None:
        """Request a block from the next peer, unless a request is pending. Abandon it if no peer is left."""
        peer = self.block_requests.next_peer(block_id, node.ctx.steady, node.may_contact, node.random_peer)
        if peer is not None:
            node.ctx.send(peer, GetData(blocks=(block_id,)))
            self.start_retry_timer(node)
        elif block_id not in self.block_requests:
            self.abandon_download(block_id)

    def on_not_found(self, node: FullNode, sender: int, missing: NotFound) -> None:
        """Request the missing blocks from other peers."""
        for block_id in missing.blocks:
            if self.block_requests.mark_failed(block_id, sender):
                self.request_block(node, block_id)

    def start_retry_timer(self, node: FullNode) -> None:
        """Start the retry timer unless it is running."""
        if "retry" not in node.ctx.timers:
            node.ctx.set_timer("retry", self.timeout)

    def retry_requests(self, node: FullNode) -> None:
        """Repeat timed-out block and header requests with other peers."""
        for block_id in list(self.block_requests.items_to_request(node.ctx.steady - self.timeout)):
            self.request_block(node, block_id)
        if self.header_attempts:
            peer = node.random_peer()
            if self.header_attempts >= MAX_ATTEMPTS or peer is None:
                self.header_attempts = 0
            else:
                self._send_get_headers(node, peer)
        self.request_pending_blocks(node)
        if self.block_requests or self.header_attempts:
            self.start_retry_timer(node)

    def abandon_download(self, block_id: bytes) -> None:
        """Stop downloading an unavailable or invalid block and its descendants."""
        for removed_id in self.pending_headers.remove_with_descendants(block_id):
            self.block_requests.forget_item(removed_id)
