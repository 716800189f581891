"""The miner agent: a full node (`relay.py`) that passes each event to one of its parts."""

from typing import Any, ClassVar

from engine.base.duration import SECOND
from engine.declarations.display import AgentDisplay, Field
from engine.protocols.ledger import LazyLedger, Transfer, account_of
from engine.protocols.ledger import transfer as signed_transfer
from engine.protocols.mempool import Mempool
from engine.protocols.signing import secret_key
from scenarios.pow.protocol import chain, former_names, notes
from scenarios.pow.protocol.chain import Block, BlockRecord, short_id
from scenarios.pow.protocol.merchant import Merchant
from scenarios.pow.protocol.messages import GetData, Inv, Order
from scenarios.pow.protocol.mining import BlockSearch
from scenarios.pow.protocol.params import DEFAULT_FORK_CHOICE, PowParams
from scenarios.pow.protocol.relay import FullNode
from scenarios.pow.protocol.strategy import Strategy, StrategyFactory
from scenarios.pow.protocol.transactions import TransferRelay
from scenarios.pow.protocol.tree import BlockTree, TipChange
from scenarios.pow.protocol.wallet import Wallet


class Miner(FullNode):
    """A node that mines on its tip, relays transactions, pays from its `wallet` and sells through its `merchant`.

    Its `strategy` decides what to mine, publish and pay, so no other part contains attack code. The scenario
    passes `strategy_for`, which creates the strategy of each Byzantine mode.
    """

    durable: ClassVar[tuple[str, ...]] = (
        *FullNode.durable,
        "wallet",
        "merchant",
        "power",
        "hashes",
        "mined_blocks",
        "strategy",
        "active_mode",
    )
    wallet_class: ClassVar[type[Wallet]] = Wallet
    display = AgentDisplay(
        Field("tip", f"the end of its chain with the {DEFAULT_FORK_CHOICE.words.most}", "tree.tip"),
        Field("hashPower", "its share of the initial hash rate", "power", "percent"),
        Field("mempool", "valid transactions not in its chain yet", count=True),
        Field("balance", "its coins on the active chain", lambda agent: agent.tree.ledger.balance(agent.address)),
        Field(
            "staleBlocks",
            "stored blocks off its active chain",
            lambda agent: len(agent.tree.records) - len(agent.tree.active),
        ),
        Field("orphans", "blocks whose parent it lacks", count=True),
        Field("pendingHeaders", "valid headers whose blocks it lacks", "downloader.pending_headers", count=True),
        Field("withheld", "its mined blocks that are still private", "hidden", count=True),
        timers={
            "find": "block found",
            "tick": "nonce search",
            "sync": "tip announcement",
            "pay": "next payment",
            "retry": "download timeout",
        },
        timer_aliases={"tick": "find"},
    )

    def __init__(
        self, params: PowParams, accounts: tuple[str, ...], power: float, strategy_for: StrategyFactory
    ) -> None:
        super().__init__(params)
        self._strategy_for = strategy_for
        self._accounts = accounts
        self.mempool = Mempool()
        self.transfer_relay = TransferRelay()
        payment_interval = len(accounts) * SECOND / params.transactions if params.transactions else 0.0
        self.wallet = self.wallet_class(accounts, payment_interval)
        self.merchant = Merchant(params.confirmations)
        self.search = BlockSearch(1.0 / (chain.success_probability(self.rules.target) * self.rules.interval))
        self.power = power  # hash power, as a fraction of the network's initial total
        self.mined_blocks: dict[bytes, tuple[int, int]] = {}  # block id → (time in µs, height)
        self.hashes = 0.0  # hashes computed in completed searches
        self.strategy: Strategy = strategy_for("honest", params)
        self.active_mode = "honest"  # lags behind `mode`, which the engine also sets while the miner is down

    @property
    def address(self) -> str:
        """The address of this node's account."""
        return account_of(self.ctx.seed, self.name)

    def sign_transfer(self, to: str, amount: int, fee: int, nonce: int) -> Transfer:
        """Sign a transfer from this node's account to the address `to`."""
        return signed_transfer(secret_key(self.ctx.seed, self.name), to, amount, fee, nonce)

    # Lifecycle and timers

    def init_chain(self) -> None:
        """Create the block tree with the genesis block, unless it exists."""
        if not self.tree.tip.id:
            genesis, balances = chain.genesis(self.rules, self.ctx.seed, self._accounts)
            self.tree = BlockTree(genesis, {})
            self.tree.ledger = LazyLedger(dict(balances))

    def on_start(self) -> None:
        self.init_chain()
        if self.ctx.true_time > 0:
            self.downloader.request_headers(self, self.random_peer())
        self.ctx.set_timer("sync", int(self.rng.uniform() * self._sync_interval) + 1)
        self.wallet.schedule_payment(self)
        self.mine()

    def on_restart(self) -> None:
        self.wallet.on_restart(self)
        self.on_start()

    def on_crash(self) -> None:
        self.search.stop(self)

    def on_reseed(self) -> None:
        self.search.on_reseed(self)

    def on_timer(self, name: Any) -> None:
        self.apply_mode()
        match name:
            case "find" | "tick":
                if name == "tick" and self.ctx.is_timer_fired:
                    self.search.finish_with_block(self)
                else:
                    self.search.finish(self, found=name == "find")
            case "sync":
                self.sync()
                self.resume_mining()
            case "pay":
                self.wallet.make_scheduled_payment(self)
                self.wallet.schedule_payment(self)
            case "retry":
                self.downloader.retry_requests(self)

    def sync(self) -> None:
        """Recover from lost messages: retry transfer requests, and send a random peer the tip and the outbox."""
        self.ctx.set_timer("sync", self._sync_interval)
        self.transfer_relay.retry_requests(self)
        peer = self.random_peer()
        if peer is not None:
            self.send_tip(peer)
            if self.wallet.outbox:
                self.wallet.resend_outbox(self, peer)

    # Transactions and orders

    def on_inv(self, sender: int, inv: Inv) -> None:
        if inv.blocks:
            super().on_inv(sender, inv)
        if inv.transfers:
            self.transfer_relay.on_inv(self, sender, inv)

    def on_get_data(self, sender: int, request: GetData) -> None:
        super().on_get_data(sender, request)
        self.transfer_relay.on_get_data(self, sender, request)

    def on_transfer(self, sender: int, transfer: Transfer) -> None:
        self.transfer_relay.on_transfer(self, sender, transfer)

    def on_order(self, sender: int, order: Order) -> None:
        self.merchant.accept_order(self, order)

    # The chain

    def apply_fork_choice(self, record: BlockRecord, sender: int) -> None:
        self.strategy.consider_block(self, record, sender)

    def tip_changed(self, change: TipChange) -> None:
        for record in change.undone:
            self._note_transfers(notes.Reverted, record)
        for record in change.applied:
            if record.body.miner != self.id:
                self._note_transfers(notes.Confirmed, record)
        self.transfer_relay.tip_changed(self, change)
        self.wallet.tip_changed(self, change)
        self.merchant.tip_changed(self, change)

    def settled_height(self) -> int:
        return min([super().settled_height(), *self.merchant.confirming_heights(self)])

    def prune(self, root: BlockRecord) -> None:
        self.merchant.prune(self, root)
        super().prune(root)

    # Mining

    def mine(self) -> None:
        self.search.start(self)

    def resume_mining(self) -> None:
        """Mine again if it stopped at the block limit, and a double spend that must be decided has resumed since."""
        if self.params.blocks and not self.search.target and not self.ctx.is_enough:
            self.mine()

    def hashes_done(self) -> float:
        """Return the number of hashes computed so far, including those of the current search."""
        return self.search.hashes_done(self)

    def set_power(self, power: float) -> None:
        """Change the hash power and restart the search."""
        self.search.stop(self)
        self.power = power
        self.mine()

    def store_mined(self, block: Block) -> BlockRecord:
        """Validate and store a block that this miner found, and return its record."""
        record = chain.validate_block(self.rules, self.tree.tip, block)
        assert isinstance(record, BlockRecord), record
        self.mined_blocks[record.id] = self.ctx.true_time, record.height
        self.store_block(record)
        return record

    def forget_mined(self, height: int) -> None:
        """Remove the blocks below `height` from `mined_blocks`."""
        self.mined_blocks = {block_id: found for block_id, found in self.mined_blocks.items() if found[1] >= height}

    def note_mined(self, record: BlockRecord, *, hidden: bool = False) -> None:
        """Record a `Mined` note, and a `Retarget` note if the block changes the difficulty."""
        self.ctx.note(notes.Mined(short_id(record.id), record.height, short_id(record.parent), hidden))
        self._note_transfers(notes.Included, record)
        target = record.body.header.target
        if record.next_target != target:
            self.ctx.note(
                notes.Retarget(record.height, chain.expected_hashes(target), chain.expected_hashes(record.next_target))
            )

    def _note_transfers(self, kind: type[notes.Included], record: BlockRecord) -> None:
        """Record a note of `kind` for the histories of the payments in a block, if it has any."""
        if transfers := record.body.transfers:
            self.ctx.note(kind(short_id(record.id), record.height, tuple([transfer.id for transfer in transfers])))

    # Changing the strategy

    def on_misbehave(self, mode: str) -> None:
        self.apply_mode()

    def apply_mode(self) -> None:
        """Switch to the strategy for `mode` if the mode has changed."""
        if self.mode != self.active_mode:
            self.active_mode = self.mode
            self.set_strategy(self._strategy_for(self.mode, self.params))

    def set_strategy(self, strategy: Strategy) -> None:
        """Replace the current strategy and resume mining."""
        self.init_chain()
        self.strategy.deactivate(self)
        self.strategy = strategy
        strategy.activate(self)
        self.mine()
        if "pay" not in self.ctx.timers:
            self.wallet.schedule_payment(self)

    renamed_attributes = former_names.MINER
