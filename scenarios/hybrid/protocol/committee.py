"""Hybrid consensus (Pass & Shi 2017): the miners of recent blocks form a committee that orders transactions.

Each committee is one instance of the paper's DailyBFT. In the paper, each node reads the next committee from its own
chain, which assumes that partitions are short. Here, a stop request names the electing block, so PBFT agrees on it too.
"""

from collections import Counter
from typing import Any, ClassVar

from msgspec import Struct

from engine.declarations.display import AgentDisplay, Field, Formatter, MessageDisplay
from engine.protocols.authentication import AUTHENTICATOR
from engine.protocols.embedding import GuestTimer, Hosted, copy_durable_state, hosting
from engine.protocols.ledger import Ledger, Transfer
from engine.protocols.replicated import Batch, Request, digest_of, short_digest
from engine.protocols.wellformed import Number
from scenarios.hybrid.protocol import notes
from scenarios.hybrid.protocol.node import Node
from scenarios.hybrid.protocol.params import HybridParams
from scenarios.hybrid.protocol.statements import Statement
from scenarios.pbft.protocol.embedded import EmbeddedReplica, embedded_params
from scenarios.pbft.protocol.participant import Participant
from scenarios.pbft.protocol.replica import Replica
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.strategy import StrategyFactory
from scenarios.pow.protocol.wallet import Wallet

# Each node acts as two PBFT clients, so that payments and stop requests do not wait for each other.
PAYMENT_CLIENT, STOP_CLIENT = range(2)


class Entry(Statement):
    """A member's signed statement that PBFT ordered `batch` at position `seq` of the committee's log."""

    seq: Number
    batch: Batch

    display = MessageDisplay(
        "SignedLogEntry",
        Field("committee", "the number of the committee", "epoch"),
        Field("seq", "the position in the committee's log"),
        Field("requests", "the batch that PBFT ordered there", "batch", count=True),
        Field("signer", "the member that signed the entry", format="agent"),
        AUTHENTICATOR,
        short_label="LogEntry",
        rule="Store the entry if its signature is valid. Apply the next batch of the log once members with a "
        "third of the seats have signed it.",
        name=("signed log entry", "log entry"),
    )


class Committee(Struct):
    """A node's view of a committee. `number` is the epoch that elected it.

    In its PBFT instance, the seats have the first ids and the clients follow.
    """

    number: int = 0
    holders: tuple[int, ...] = ()  # the agent id for each seat
    seats: dict[int, EmbeddedReplica] = {}  # the replicas that this node runs
    logged: int = 0  # batches applied so far
    stops: dict[str, list[int]] = {}  # hex id of an electing block → members whose stop request is logged

    def host_of(self, guest: int) -> int:
        """Return the id of the node that runs the replica or client `guest`."""
        return self.holders[guest] if guest < len(self.holders) else (guest - len(self.holders)) // 2

    def role_of(self, guest: int) -> str:
        """Return the PBFT role of `guest`."""
        return "replica" if guest < len(self.holders) else "client"

    def holds_third_of_seats(self, members: list[int]) -> bool:
        """Return whether `members` hold at least a third of the seats, so that one of them is honest."""
        return 3 * sum(holder in members for holder in self.holders) >= len(self.holders)


def _format_guest_timer(timer: GuestTimer, _: Formatter) -> str:
    return f"{Replica.display.timers[timer.name]} of seat #{timer.guest}"


class CommitteeWallet(Wallet):
    """A wallet that submits its payments to the committee, and not to the mempool."""

    def pay(self, node: Miner, to: str, amount: int, fee: int) -> Transfer:
        assert isinstance(node, CommitteeNode)
        transfer = node.sign_transfer(to, amount, fee, node.ledger.nonce(node.address) + len(node.unpaid))
        node.unpaid.append(transfer)
        self.signed_at_height.put(transfer.nonce, node.tree.tip.height)
        node.submit_request(PAYMENT_CLIENT, node.unpaid[0])
        return transfer

    def spendable_balance(self, node: Miner) -> int:
        assert isinstance(node, CommitteeNode)
        return node.ledger.balance(node.address) - sum(transfer.amount + transfer.fee for transfer in node.unpaid)


class CommitteeNode(Node[Entry]):
    """A miner that runs a PBFT replica for each seat it wins, and applies committee logs to its ledger."""

    durable: ClassVar[tuple[str, ...]] = (*Node.durable, "committee", "signers", "ledger", "unpaid")
    wallet_class = CommitteeWallet
    display = AgentDisplay(
        Field("tip", "the head of the chain that it follows", "tree.tip"),
        Field("committee", "the number of the current committee", "committee.number"),
        Field("members", "the recent miners that hold its seats", "committee.holders"),
        Field(
            "seats",
            "the PBFT replicas that this node runs",
            lambda agent: [f"#{seat}" for seat in agent.committee.seats],
        ),
        Field("logged", "the committee's batches that it has applied", "committee.logged"),
        Field("finalized", "the block that elected the committee", "final"),
        Field("unpaid", "its payments that are not ordered yet", count=True),
        Field("hashPower", "its share of the initial hash rate", "power", "percent"),
        timers={"ask again": "request timeout", GuestTimer: _format_guest_timer},
    )

    def __init__(
        self, params: HybridParams, accounts: tuple[str, ...], power: float, strategy_for: StrategyFactory
    ) -> None:
        super().__init__(params, accounts, power, strategy_for)
        self.group = embedded_params(params.window, timeout=params.interval / 2, latency=params.latency)
        self.committee = Committee()
        self.ledger = Ledger()
        self.weights = {}
        self.signers: dict[tuple[int, int], dict[Batch, list[int]]] = {}  # by committee and sequence number
        self.unpaid: list[Transfer] = []
        self.requested_nonces: dict[int, int] = {}  # the nonce of each client's last request

    def init_chain(self) -> None:
        super().init_chain()
        if not self.ledger.balances:
            self.ledger = self.tree.ledger.copy()

    def on_start(self) -> None:
        super().on_start()
        if not self.committee.holders:
            self.elect_committee()
            self.update_finality()
            return
        committee = self.committee
        self.weights = Counter(committee.holders)
        for number, seat in committee.seats.items():
            committee.seats[number] = copy_durable_state(seat, EmbeddedReplica(self.group))
            self.run_seat(committee.number, number, EmbeddedReplica.on_restart)

    def elect_committee(self) -> None:
        """Give a seat to the miner of each of the last `window` finalized blocks. Initial miners fill any gaps."""
        miners = [record.body.miner for record in self.tree.ancestors(self.final, self.params.window)]
        holders = (*miners, *[seat % self.params.miners for seat in range(self.params.window - len(miners))])
        seats = {seat: EmbeddedReplica(self.group) for seat, holder in enumerate(holders) if holder == self.id}
        self.committee = Committee(self.epoch_of(self.final), holders, seats)
        self.weights = Counter(holders)
        self.requested_nonces = {}
        for number in seats:
            self.run_seat(self.committee.number, number, EmbeddedReplica.on_start)

    def run_seat(self, committee: int, number: int, handler: Any, *args: Any) -> None:
        """Call `handler` on the replica in seat `number`, then sign and broadcast each batch that it executes."""
        if committee == self.committee.number and number in self.committee.seats:
            with hosting(self, self.committee, number, self.committee.seats[number]) as seat:
                before = seat.last_executed
                handler(seat, *args)
            for executed in seat.chain[before:]:
                self.sign_and_broadcast(Entry(self.id, committee, executed.block.seq, executed.block.batch))
            if seat.last_executed > before:
                self.update_finality()

    def on_hosted(self, sender: int, message: Hosted) -> None:
        """Deliver a PBFT message to one of this node's replicas."""
        self.run_seat(message.instance, message.to, EmbeddedReplica.on_message, message.sender, message.content)

    def on_timer(self, name: Any) -> None:
        if isinstance(name, GuestTimer):
            self.run_seat(name.instance, name.guest, EmbeddedReplica.on_timer, name.name)
            return
        if name == "ask again":
            self.requested_nonces = {}
        super().on_timer(name)

    def on_entry(self, sender: int, entry: Entry) -> None:
        """Store a signed log entry, even for a committee that this node does not know yet."""
        if self.accept_statement(entry):
            self.update_finality()

    def count_statement(self, statement: Entry) -> str:
        versions = self.signers.setdefault((statement.epoch, statement.seq), {})
        is_conflict = any(statement.signer in members for members in versions.values())
        versions.setdefault(statement.batch, []).append(statement.signer)
        return f"signed two versions of batch {statement.seq} in committee {statement.epoch}" if is_conflict else ""

    def update_finality(self) -> None:
        while self.advance_log():
            pass
        super().update_finality()
        if self.unpaid:
            self.submit_request(PAYMENT_CLIENT, self.unpaid[0])
        epoch = (self.visible_tip().height - self.params.min_finality_lag) // self.params.checkpoint_every
        if (
            self.id in self.weights
            and epoch > self.committee.number
            and self.tree.descends_from(self.visible_tip(), self.final)
        ):
            block = self.checkpoint_of_epoch(epoch)
            # A stop request is a transfer of 0, addressed to the id of the electing block.
            self.submit_request(STOP_CLIENT, self.sign_transfer(block.id.hex(), 0, 0, block.height))

    def advance_log(self) -> bool:
        """Apply the next batch that a third of the seats signed, or elect the next committee (DailyBFT).

        A committee's log ends once it has stop requests from a third of the seats. Return False if signatures or the
        electing block are missing.
        """
        committee = self.committee
        if block_hex := next(
            (block_hex for block_hex, members in committee.stops.items() if committee.holds_third_of_seats(members)), ""
        ):
            block = next(
                (record for record in reversed(self.tree.records.values()) if record.id.hex() == block_hex), None
            )
            if (
                block is None
                or self.epoch_of(block) <= committee.number
                or not self.tree.descends_from(block, self.final)
            ):
                return False
            self.justified = block
            self.finalize_checkpoint(
                block, f"committee {committee.number} hands over to the miners of the latest finalized blocks"
            )
            self.elect_committee()
            return True
        for batch, members in self.signers.get((committee.number, committee.logged + 1), {}).items():
            if committee.holds_third_of_seats(members):
                committee.logged += 1
                paid = sum(map(self.execute_request, batch))
                self.ctx.note_once(
                    notes.Logged(committee.number, committee.logged, short_digest(digest_of(batch)), paid)
                )
                return True
        return False

    def execute_request(self, request: Request) -> bool:
        """Apply a logged stop request or payment. Return whether money was transferred."""
        transfer = request.transfer
        if not transfer.amount:
            self.committee.stops.setdefault(transfer.to, []).append(self.committee.host_of(request.client))
        if self.ledger.problem(transfer):
            return False
        self.ledger.apply((transfer,))
        self.unpaid = [unpaid for unpaid in self.unpaid if unpaid != transfer]
        return True

    def submit_request(self, client: int, transfer: Transfer) -> None:
        """Send a request to every seat unless it was just sent, and set a timer to resend it."""
        if self.committee.holders and self.requested_nonces.get(client) != transfer.nonce:
            self.requested_nonces[client] = transfer.nonce
            with hosting(
                self, self.committee, self.params.window + 2 * self.id + client, Participant(self.group)
            ) as guest:
                request = guest.with_authentication(Request(transfer, transfer.nonce, guest.id))
                for seat in range(self.params.window):
                    guest.ctx.send(seat, request)
            self.ctx.set_timer("ask again", 2 * self.group.timeout_us)

    def on_transfer(self, sender: int, transfer: Transfer) -> None:
        """Ignore relayed transactions, because the committee orders payments and blocks carry none."""
