"""How a node relays transfers, and follows them through a reorg."""

import pytest
from msgspec.structs import replace

from scenarios.pow.protocol import notes
from scenarios.pow.protocol.messages import GetData, Inv
from tests.scenarios.pow.support import (
    PEER,
    child_of,
    idle_miner,
    payment_to,
    receive_blocks,
)
from tests.support.handlers import (
    expire,
    notes_of,
    receive,
    sent_during,
    set_time,
    types_of,
)


def test_a_transfer_is_relayed_once_and_not_to_its_sender() -> None:
    node = idle_miner(topology="mesh")
    payment = payment_to(node)
    assert [to for to, _ in sent_during(node, node.on_message, PEER, payment)] == [2, 3]
    assert receive(node, 2, payment) == receive(node, 2, Inv(transfers=(payment.id,))) == []


def test_with_direct_relay_only_the_payer_sends_a_transfer() -> None:
    node = idle_miner(relay="direct")
    assert receive(node, PEER, payment_to(node)) == []
    assert len(sent_during(node, node.wallet.pay, node, node.address, 1, 1)) == 3


def test_a_rejection_lasts_until_the_tip_changes() -> None:
    node = idle_miner()
    overdraft = payment_to(node, 10**7)
    receive(node, PEER, overdraft)
    assert receive(node, PEER, Inv(transfers=(overdraft.id,))) == []
    receive_blocks(node, child_of(node, node.tree.tip))
    assert receive(node, PEER, Inv(transfers=(overdraft.id,))) == [GetData(transfers=(overdraft.id,))]


@pytest.mark.parametrize("is_replaced", [False, True])
def test_a_reverted_transfer_returns_to_the_mempool_if_it_is_still_valid(is_replaced: bool) -> None:
    node = idle_miner()
    genesis, payment = node.tree.tip, payment_to(node)
    receive(node, PEER, payment)
    receive_blocks(node, child_of(node, genesis, payment))
    assert not node.mempool.waiting and receive(node, PEER, Inv(transfers=(payment.id,))) == []
    rival = child_of(node, genesis, *[payment_to(node, 6)] * is_replaced)
    receive_blocks(node, rival, child_of(node, rival))
    assert (payment.id in node.mempool.waiting) != is_replaced


def test_a_transfer_request_goes_to_the_next_announcer_after_the_timeout() -> None:
    node = idle_miner()
    ids = (payment_to(node).id,)
    assert [len(receive(node, peer, Inv(transfers=ids))) for peer in (PEER, 2)] == [1, 0]
    set_time(node, node.downloader.timeout)
    assert sent_during(node, node.transfer_relay.retry_requests, node) == [(2, GetData(transfers=ids))]


def test_a_pending_transfer_is_sent_once_and_an_unknown_one_gets_no_reply() -> None:
    node = idle_miner()
    payment = payment_to(node)
    receive(node, PEER, payment)
    assert receive(node, 2, GetData(transfers=(payment.id, payment.id, payment_to(node, 6).id))) == [payment]


def test_a_transfer_that_has_arrived_is_neither_requested_again_nor_refused_as_a_duplicate() -> None:
    node = idle_miner()
    payment = payment_to(node)
    for message in (Inv(transfers=(payment.id,)), payment):
        for peer in (PEER, 2):
            receive(node, peer, message)
    set_time(node, node.downloader.timeout)
    assert types_of(expire(node, "sync")) == [Inv] and not notes_of(node, notes.RefusedTransfer)


def test_the_sync_timer_repeats_only_overdue_transfer_requests() -> None:
    node = idle_miner()
    for peer in (PEER, 2):
        receive(node, peer, Inv(transfers=(payment_to(node).id,)))
    for delay, sent in ((-1, [Inv]), (0, [GetData, Inv])):
        set_time(node, node.downloader.timeout + delay)
        assert types_of(expire(node, "sync")) == sent


def test_a_reverted_transfer_no_longer_counts_as_confirmed() -> None:
    node = idle_miner()
    payment, rival = payment_to(node), child_of(node, node.tree.tip, payment_to(node, 6))
    receive_blocks(node, child_of(node, node.tree.tip, payment), rival, child_of(node, rival))
    assert receive(node, PEER, Inv(transfers=(payment.id,))) == [GetData(transfers=(payment.id,))]
    assert not node.wallet.outbox, "only the payer resends it"


def test_a_malformed_transfer_is_refused_without_being_hashed() -> None:
    node = idle_miner()
    node.on_transfer(PEER, replace(payment_to(node), amount=0))
    assert [note.transfer for note in notes_of(node, notes.RefusedTransfer)] == [""]


def test_a_transfer_in_both_branches_of_a_reorg_stays_confirmed() -> None:
    node = idle_miner()
    genesis, payment = node.tree.tip, payment_to(node)
    rival = child_of(node, genesis, payment, miner=2)
    receive_blocks(node, child_of(node, genesis, payment), rival, child_of(node, rival))
    assert node.tree.is_active(rival) and not node.mempool.waiting
    assert receive(node, PEER, Inv(transfers=(payment.id,))) == []
