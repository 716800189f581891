"""Transaction relay: a node keeps valid transfers in its mempool until a block includes them."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from msgspec import Struct, field

from engine.base.bounded import Recent
from engine.protocols.ledger import Transfer, structure_error
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.messages import GetData, Inv
from scenarios.pow.protocol.requests import Requests
from scenarios.pow.protocol.tree import TipChange

if TYPE_CHECKING:
    from scenarios.pow.protocol.miner import Miner

RECENT_TRANSFERS = 1_024


class TransferRelay(Struct):
    """The part of a node that exchanges transfers with its peers. A crash discards its state."""

    requests: Requests[str] = field(default_factory=Requests)
    _confirmed: Recent[str, None] = field(default_factory=lambda: Recent(RECENT_TRANSFERS))  # recently confirmed ids
    _rejected: Recent[str, None] = field(default_factory=lambda: Recent(RECENT_TRANSFERS))  # since the last tip change

    def accept(self, node: Miner, transfer: Transfer, sender: int = -1) -> str:
        """Add a transfer to the mempool and relay it. Return the reason if it is rejected, or ""."""
        error = node.mempool.problem(transfer, node.tree.ledger)
        if not error:
            node.mempool.add(transfer)
            if node.params.relay != "direct":
                node.send_to_peers(Inv(transfers=(transfer.id,)), sender)
            elif sender < 0:
                node.send_to_peers(transfer)
        return error

    def on_transfer(self, node: Miner, sender: int, transfer: Transfer) -> None:
        """Accept or reject a transfer. A rejection lasts only until the tip changes, which may make it valid."""
        error = structure_error(transfer)
        if error:
            node.ctx.note(notes.RefusedTransfer("", error))
            return
        transfer_id = transfer.id
        self.requests.forget_item(transfer_id)
        if self._is_known(node, transfer_id):
            return
        error = self.accept(node, transfer, sender)
        if error:
            self._rejected.put(transfer_id, None)
            node.ctx.note(notes.RefusedTransfer(transfer_id, error))

    def on_inv(self, node: Miner, sender: int, inv: Inv) -> None:
        """Request unknown transfers."""
        fresh = [
            transfer_id
            for transfer_id in inv.transfers
            if not self._is_known(node, transfer_id) and self.requests.add_announcement(transfer_id, sender)
        ]
        if fresh:
            self._request_transfers(node, fresh)

    def on_get_data(self, node: Miner, sender: int, request: GetData) -> None:
        """Send requested transfers. Missing ones are usually confirmed, so they get no reply."""
        for transfer_id in dict.fromkeys(request.transfers):
            if transfer_id in node.mempool.waiting:
                node.ctx.send(sender, node.mempool.waiting[transfer_id])

    def retry_requests(self, node: Miner) -> None:
        """Repeat timed-out transfer requests with other peers."""
        self._request_transfers(node, list(self.requests.items_to_request(node.ctx.steady - node.downloader.timeout)))

    def _request_transfers(self, node: Miner, transfer_ids: Sequence[str]) -> None:
        ids_by_peer: dict[int, list[str]] = {}
        for transfer_id in transfer_ids:
            peer = self.requests.next_peer(transfer_id, node.ctx.steady, node.may_contact)
            if peer is not None:
                ids_by_peer.setdefault(peer, []).append(transfer_id)
        for peer, requested in ids_by_peer.items():
            node.ctx.send(peer, GetData(transfers=tuple(requested)))

    def _is_known(self, node: Miner, transfer_id: str) -> bool:
        """Return whether a transfer is pending, recently confirmed, or rejected at the current tip."""
        return transfer_id in node.mempool.waiting or transfer_id in self._confirmed or transfer_id in self._rejected

    def tip_changed(self, node: Miner, change: TipChange) -> None:
        """Remove confirmed transfers from the mempool, and put back reverted ones that are still valid.

        A transfer that is in both branches of a reorg stays confirmed.
        """
        self._rejected.clear()
        reverted = [transfer for record in reversed(change.undone) for transfer in record.body.transfers]
        for transfer in reverted:
            self._confirmed.pop(transfer.id, None)
        for record in change.applied:
            node.mempool.confirmed(record.body.transfers)
            for transfer in record.body.transfers:
                self._confirmed.put(transfer.id, None)
        for transfer in reverted:
            if not node.mempool.problem(transfer, node.tree.ledger):
                node.mempool.add(transfer)
