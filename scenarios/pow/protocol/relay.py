"""A full node: peer selection, block relay and reorgs (Nakamoto 2008, section 5)."""

from collections.abc import Sequence
from functools import partial
from itertools import takewhile
from typing import Any, ClassVar, Self

from msgspec import Struct

from engine.base.bounded import Recent
from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay
from engine.protocols.wellformed import is_well_formed
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.chain import (
    Block,
    BlockRecord,
    Header,
    block_id_of,
    mutation_error,
    short_id,
    validate_block,
)
from scenarios.pow.protocol.fork_choice import ForkChoice
from scenarios.pow.protocol.headers import MAX_ORPHANS, Downloader
from scenarios.pow.protocol.messages import GetData, GetHeaders, Headers, Inv, NotFound
from scenarios.pow.protocol.params import PowParams
from scenarios.pow.protocol.tree import BlockTree, TipChange

MAX_FUTURE_INTERVALS = 12  # how far ahead a timestamp may be; Bitcoin allows 2 hours, or 12 intervals
MAX_PEERS = 48  # a node with more neighbours connects to a random sample
SAMPLED_PEERS = 12
RECENT_BLOCKS = 256  # rejected blocks and arrival times to remember
RECENT_REORGS = 8  # remembered per node
SYNC_INTERVALS = 2  # block intervals between a node's periodic tip announcements


def max_timestamp_lead(node: FullNode) -> int:
    """Return by how many µs the timestamp of a block may be ahead of the clock of `node`."""
    return MAX_FUTURE_INTERVALS * node.rules.interval


def sync_interval(params: PowParams) -> int:
    """Return the time (µs) between a node's periodic tip announcements."""
    return max(SYNC_INTERVALS * round(params.interval * SECOND), round(16 * params.latency * SECOND))


class PastReorg(Struct, frozen=True):
    """A reorg from the tip `left` to the tip `joined` that reverted `depth` blocks. `time` is in µs."""

    time: int
    left: bytes
    joined: bytes
    depth: int


class FullNode(Agent):
    """A node that validates, stores and announces blocks, and follows the branch that its `fork_choice` prefers."""

    durable: ClassVar[tuple[str, ...]] = (
        "eclipsed_by",
        "eclipse_victims",
        "tree",
        "hidden",
        "public_tip",
        "arrivals",
        "reorgs",
    )

    def __init__(self, params: PowParams) -> None:
        self.params = params
        self.eclipsed_by: tuple[int, ...] = ()  # during an eclipse, its only peers
        self.eclipse_victims: tuple[int, ...] = ()  # nodes that it helps to eclipse, and so ignores
        self.chosen_peers: list[int] = []  # the sample used when it has more than MAX_PEERS neighbours
        self.rules = params.consensus_rules
        self.tree = BlockTree(BlockRecord(b"", b"", 0, 0, self.rules.target, 0, (0,)), {})  # replaced by `init_chain`
        self.hidden: list[bytes] = []  # ids of its unpublished blocks, oldest first
        self.public_tip: BlockRecord | None = None  # the best public tip, while it mines a private branch
        self.orphans: Recent[bytes, Block] = Recent(MAX_ORPHANS)  # blocks whose parent is missing
        self.invalid_blocks: Recent[bytes, tuple[Block, str]] = Recent(RECENT_BLOCKS)  # with the reason
        self.arrivals: Recent[bytes, int] = Recent(RECENT_BLOCKS)  # arrival times in µs
        self.mutated_blocks: Recent[bytes, tuple[Block, str]] = Recent(RECENT_BLOCKS)  # with the reason
        self.reorgs: list[PastReorg] = []
        self.next_tip_notice: dict[int, int] = {}  # earliest time (µs) to send a lagging peer the tip again
        self._sync_interval = sync_interval(params)
        self.downloader = Downloader(timeout=round(max(1.0, 8.0 * params.latency) * SECOND))

    @property
    def fork_choice(self) -> ForkChoice:
        """The rule by which this node chooses among branches."""
        return self.params.fork_choice

    def visible_tip(self) -> BlockRecord:
        """Return the best tip that is not private."""
        return self.tree.tip if self.public_tip is None else self.public_tip

    def settled_height(self) -> int:
        """Return the height up to which this node does not need the blocks of its active chain for work in progress."""
        public = self.visible_tip()
        return public.height - len(self.tree.branch_to(public))

    def prune(self, root: BlockRecord) -> None:
        """Discard the blocks that do not descend from the active block `root`, and the state that refers to them."""
        self.tree.prune(root)
        self.hidden = [block_id for block_id in self.hidden if block_id in self.tree.records]

    def start_from_snapshot(self, peer: Self) -> None:
        """Start from the root block and its ledger, trusting `peer` for the pruned blocks."""
        self.tree = peer.tree.snapshot()

    # Peers

    def on_message(self, sender: int, message: Any) -> None:
        """Drop malformed messages and those that an eclipse blocks, and dispatch the rest."""
        if is_well_formed(message) and (not (self.eclipsed_by or self.eclipse_victims) or self.may_contact(sender)):
            super().on_message(sender, message)

    def may_contact(self, peer: int) -> bool:
        """Return whether no eclipse separates this node from `peer`."""
        return (not self.eclipsed_by or peer in self.eclipsed_by) and peer not in self.eclipse_victims

    def peers(self) -> Sequence[int]:
        """Return the nodes to which this node sends announcements."""
        if self.eclipsed_by:
            return self.eclipsed_by
        peers = self.ctx.peers() if self.params.relay == "direct" else self._peers_among(self.ctx.neighbours)
        return [peer for peer in peers if peer not in self.eclipse_victims] if self.eclipse_victims else peers

    def _peers_among(self, neighbours: Sequence[int]) -> Sequence[int]:
        """Return `neighbours`, or a stable random sample if there are many, as Bitcoin limits its connections."""
        if len(neighbours) <= MAX_PEERS:
            return neighbours
        if not self.chosen_peers or any(peer not in neighbours for peer in self.chosen_peers):
            self.chosen_peers = self.rng.sample(neighbours, SAMPLED_PEERS)
        return self.chosen_peers

    def random_peer(self) -> int | None:
        """Return a random peer, or None if there is none."""
        peers = self.peers()
        return self.rng.choice(peers) if peers else None

    def send_to_peers(self, message: Any, exclude: int = -1) -> None:
        """Send `message` to every peer except `exclude`."""
        for peer in self.peers():
            if peer != exclude:
                self.ctx.send(peer, message)

    # Sending

    def publish_block(self, record: BlockRecord) -> None:
        """Send a block to all peers, or announce it if `relay` is "inventory"."""
        self.send_to_peers(record.body if self.params.relay == "direct" else Inv(blocks=(record.id,)))

    def relay_tip(self, record: BlockRecord, sender: int) -> None:
        """Announce a new tip received from `sender`, unless this node is still catching up."""
        if self.params.relay != "direct" and not self.downloader.pending_headers.has_child(record.id):
            self.send_to_peers(Inv(blocks=(record.id,)), sender)

    def send_tip(self, peer: int) -> None:
        """Announce the best public tip to `peer`."""
        self.ctx.send(peer, Inv(blocks=(self.visible_tip().id,)))

    def on_inv(self, sender: int, inv: Inv) -> None:
        """Request unknown blocks, and send the tip to a peer that is behind."""
        behind = False
        for block_id in inv.blocks:
            record = self.tree.records.get(block_id)
            if record is not None:
                tip = self.visible_tip()
                behind |= block_id != tip.id and self.fork_choice.beats(tip, record)
            elif block_id in self.orphans:
                self.downloader.request_headers(self, sender)
            elif block_id not in self.invalid_blocks:
                self.downloader.want_block(self, block_id, sender)
        if behind and (now := self.ctx.steady) >= self.next_tip_notice.get(sender, 0):
            # Rate-limited: if latency exceeds the block interval, two nodes would correct each other forever.
            self.next_tip_notice[sender] = now + self._sync_interval
            self.send_tip(sender)

    def on_get_data(self, sender: int, request: GetData) -> None:
        """Send the requested blocks, and `NotFound` for those that are unknown or private."""
        missing = []
        for block_id in dict.fromkeys(request.blocks):
            record = self.tree.records.get(block_id)
            if record is not None and record.height and block_id not in self.hidden:
                self.ctx.send(sender, record.body)
            else:
                missing.append(block_id)
        if missing:
            self.ctx.send(sender, NotFound(tuple(missing)))

    def on_get_headers(self, sender: int, request: GetHeaders) -> None:
        """Reply with the headers after the locator, up to the first private block."""
        headers = self.tree.headers_after(request.locator)
        if self.hidden:
            headers = list(takewhile(lambda header: block_id_of(header) not in self.hidden, headers))
        self.ctx.send(sender, Headers(tuple(headers)))

    # Receiving

    def on_headers(self, sender: int, reply: Headers) -> None:
        self.downloader.on_headers(self, sender, reply)

    def on_not_found(self, sender: int, missing: NotFound) -> None:
        self.downloader.on_not_found(self, sender, missing)

    def on_block(self, sender: int, block: Block) -> None:
        """Validate and store a block, apply the fork choice rule, and process orphans that were waiting for it."""
        block_id = block_id_of(block.header)
        if block_id in self.tree.records or block_id in self.invalid_blocks:
            return
        error = mutation_error(block)
        if error:
            self._reject_body(sender, block_id, block, error)
            return
        self.downloader.block_requests.forget_item(block_id)
        parent = self.tree.records.get(block.header.parent)
        if parent is None:
            self._keep_orphan(sender, block_id, block)
            self.downloader.request_pending_blocks(self)  # a lost block must not stall the download of its descendants
            return
        if self.is_from_future(block.header):
            return
        record = validate_block(self.rules, parent, block)
        if isinstance(record, str):
            self._reject_block(block_id, block, record)
            return
        self.store_block(record)
        self.apply_fork_choice(record, sender)
        if block_id in self.tree.records and not self.tree.is_active(record):
            self.ctx.note(notes.Aside(short_id(block_id), record.height))
        if self.downloader.pending_headers:
            self.downloader.pending_headers.pop(block_id, None)
            self.downloader.request_pending_blocks(self)
        for child in self._take_orphans(block_id):
            self.on_block(sender, child)

    def is_from_future(self, header: Header) -> bool:
        """Return whether the timestamp is too far ahead of the local clock. Such a block may be accepted later."""
        return header.time > self.ctx.now + max_timestamp_lead(self)

    def store_block(self, record: BlockRecord) -> None:
        """Store a valid block and its arrival time, without changing the tip."""
        self.tree.add(record)
        self.arrivals.put(record.id, self.ctx.true_time)

    def _keep_orphan(self, sender: int, block_id: bytes, block: Block) -> None:
        missing = block.header.parent
        if missing in self.invalid_blocks:
            self._reject_block(block_id, block, "it builds on an invalid block")
            return
        self.orphans.is_new(block_id, block)
        if missing not in self.downloader.pending_headers:
            self.downloader.request_headers(self, sender)

    def _take_orphans(self, parent: bytes) -> list[Block]:
        """Remove and return the orphans that are children of `parent`."""
        children = [block_id for block_id, orphan in self.orphans.items() if orphan.header.parent == parent]
        return [self.orphans.pop(block_id) for block_id in children]

    def _reject_body(self, sender: int, block_id: bytes, block: Block, reason: str) -> None:
        """Reject a body that does not match its header, and request the block from another peer.

        The block id is not marked invalid, because the original block may be valid.
        """
        self.mutated_blocks.put(block_id, (block, reason))
        self.ctx.note(notes.RefusedBlock(short_id(block_id), reason, block.miner))
        if self.downloader.block_requests.mark_failed(block_id, sender):
            self.downloader.request_block(self, block_id)
        elif (
            block_id not in self.downloader.block_requests
            and self.downloader.check_header(self, block_id, block.header) is not None
        ):
            # The block was unsolicited.
            peer = self.random_peer()
            if peer is not None:
                self.downloader.want_block(self, block_id, peer)

    def _reject_block(self, block_id: bytes, block: Block, reason: str) -> None:
        """Mark a block as invalid, and drop the pending headers and orphans that build on it."""
        self.invalid_blocks.put(block_id, (block, reason))
        self.downloader.block_requests.forget_item(block_id)
        self.downloader.abandon_download(block_id)
        self._take_orphans(block_id)
        self.ctx.note(notes.RefusedBlock(short_id(block_id), reason, block.miner))

    # Fork choice

    def apply_fork_choice(self, record: BlockRecord, sender: int) -> None:
        """Switch to a received block if the fork choice prefers it to the tip."""
        if self.fork_choice.prefers(self, record, self.tree.tip):
            self.switch_to_tip(record, sender)

    def switch_to_tip(self, record: BlockRecord, sender: int) -> None:
        """Adopt a received block, relay it, and mine on it."""
        if self.adopt_tip(record):
            self.relay_tip(record, sender)
        self.mine()

    def follow_best_chain(self) -> None:
        """Switch to the highest-ranked valid public block. Call this when ranks have changed."""
        while True:
            best = max(
                [record for record in self.tree.records.values() if record.id not in self.hidden],
                key=partial(self.fork_choice.rank_at, self),
            )
            if not self.fork_choice.prefers(self, best, self.tree.tip):
                return
            if self.adopt_tip(best):
                self.relay_tip(best, self.id)
                self.mine()
                return

    def mine(self) -> None:
        """Start or continue mining on the current tip. `Miner` implements this."""

    def adopt_tip(self, record: BlockRecord) -> bool:
        """Make `record` the tip. Return False if its branch contains a transfer that cannot be applied."""
        old_tip = self.tree.tip
        change = self.tree.switch_tip(record)
        if change.invalid is not None:
            self._invalidate_branch(change.invalid, change.reason)
            return False
        if change.undone:
            depth = len(change.undone)
            self.reorgs = [*self.reorgs, PastReorg(self.ctx.true_time, old_tip.id, record.id, depth)][-RECENT_REORGS:]
            self.ctx.note(notes.LeftBranch(short_id(old_tip.id), short_id(record.id), depth, record.height))
        self.tip_changed(change)
        self.ctx.note(notes.Adopted(short_id(record.id), record.height))
        return True

    def tip_changed(self, change: TipChange) -> None:
        """Update state that depends on the active chain. Subclasses extend this."""

    def _invalidate_branch(self, invalid: BlockRecord, reason: str) -> None:
        """Remove and reject a block whose transfers cannot be applied, and all its descendants."""
        records = dict(self.tree.records)
        for block_id in self.tree.remove_subtree(invalid):
            self._reject_block(
                block_id, records[block_id].body, reason if block_id == invalid.id else "it builds on an invalid block"
            )

    display = AgentDisplay(
        formats={
            "agent": "eclipsed_by eclipse_victims chosen_peers header_peer asked announcers untried "
            "peers miner merchant",
            "agent: _": "counts_by_peer",
            "agent: time": "next_tip_notice",
            "time": "time times anchor since arrivals",
            "time, _": "mined_blocks",
            "duration": "interval duration payment_interval timeout",
        }
    )
