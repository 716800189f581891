"""Block download: one announcer is asked at a time, and a failed download does not invalidate the block."""

from typing import Any

import pytest
from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.runtime.events import IN_FLIGHT
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pow.protocol import chain, notes
from scenarios.pow.protocol.chain import (
    Block,
    BlockRecord,
    Header,
    block_id_of,
    merkle_root_of,
    sampled_nonce,
    short_id,
    validate_block,
)
from scenarios.pow.protocol.headers import MAX_ORPHANS, PendingHeaders
from scenarios.pow.protocol.messages import GetData, GetHeaders, Headers, Inv, NotFound
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.params import DEFAULT_FORK_CHOICE
from scenarios.pow.queries.cluster import miners
from tests.scenarios.pow.support import (
    PEER,
    branch_on,
    child_of,
    idle_miner,
    payment_to,
    quiet_run,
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

# --- pending headers --------------------------------------------------------------------------------


def test_abandoning_a_header_removes_its_descendants() -> None:
    ahead = PendingHeaders()
    for number, parent in ((1, 0), (2, 1), (3, 1), (4, 3), (5, 0)):
        assert ahead.add(BlockRecord(bytes([number]), bytes([parent]), 1, number, 0, 0, (0,)), 7)
    assert ahead.has_child(b"\x01") and not ahead.has_child(b"\x02")
    assert sorted(ahead.remove_with_descendants(b"\x03")) == [b"\x03", b"\x04"]
    assert len(ahead) == 3 and ahead.remove_with_descendants(b"\x09") == []
    best = ahead.best_header(DEFAULT_FORK_CHOICE)
    assert best is not None and best.id == b"\x05"


def test_a_block_is_announced_if_the_download_of_its_child_was_abandoned() -> None:
    node = idle_miner(topology="mesh")
    parent, child = branch_on(node, node.tree.tip, 2)
    for record in (parent, child):
        node.downloader.pending_headers.add(record, PEER)
    node.downloader.abandon_download(child.id)
    assert receive_blocks(node, parent) == [Inv((parent.id,))] * 2


# --- download requests ------------------------------------------------------------------------------


def listener(**params: Any) -> tuple[Simulation, Miner]:
    sim = launch("pow", {"miners": 4, "mining": "sampled", "interval": 1000, "transactions": 0, **params}, 1)
    sim.run(until=0.5)
    found = sim.agent(1)
    assert isinstance(found, Miner)
    return sim, found


def branch(node: Miner, count: int) -> list[Block]:
    parent, blocks = node.tree.tip, []
    for _ in range(count):
        contents = (parent.height + 1, 0, "", ())
        header = Header(parent.id, merkle_root_of(*contents), parent.times[-1] + 1, parent.next_target, 0)
        blocks.append(Block(replace(header, nonce=sampled_nonce(header)), *contents))
        record = validate_block(node.rules, parent, blocks[-1])
        assert isinstance(record, BlockRecord)
        parent = record
    return blocks


def asked(sim: Simulation, name: bytes) -> list[int]:
    """Return the recipients of the in-flight requests for a block, in sending order."""
    return [
        event[2]
        for event in sorted(sim.calendar, key=lambda event: event[1])
        if event[4] in IN_FLIGHT and isinstance(event[5], GetData) and name in event[5].blocks
    ]


def test_after_not_found_another_peer_is_asked() -> None:
    sim, node = listener()
    [block] = branch(node, 1)
    name = block_id_of(block.header)
    for peer in (3, 0):
        node.on_message(peer, Inv((name,)))
    assert asked(sim, name) == [3]
    node.on_message(0, NotFound((name,)))
    assert asked(sim, name) == [3], "peer 0 had no pending request"
    node.on_message(3, NotFound((name,)))
    [_, next_one] = asked(sim, name)
    assert next_one in (0, 2, 3)


def test_blocks_are_requested_from_the_peer_that_sent_their_headers() -> None:
    sim, node = listener()
    blocks = branch(node, 40)
    node.on_message(3, Headers(tuple([block.header for block in blocks])))
    first = [peer for block in blocks for peer in asked(sim, block_id_of(block.header))]
    assert first == [3] * 32, "one download window"
    node.on_message(0, blocks[0])
    assert asked(sim, block_id_of(blocks[32].header)) == [3]


def test_after_a_mutated_body_the_block_is_fetched_from_the_next_peer() -> None:
    sim, node = listener()
    [block] = branch(node, 1)
    name = block_id_of(block.header)
    for peer in (3, 0):
        node.on_message(peer, Inv((name,)))
    node.on_message(3, replace(block, reward_to=node.address))
    assert asked(sim, name) == [3, 0]
    assert name not in node.invalid_blocks and name not in node.orphans and name not in node.tree.records
    node.on_message(0, block)
    assert node.tree.tip.id == name


@pytest.mark.parametrize("changes", [{"height": 7}, {"miner": -9}, {"reward_to": "x" * 99}, {"reward_to": "\ud800"}])
def test_a_mutated_body_does_not_invalidate_the_block(changes: dict[str, Any]) -> None:
    _, node = listener()
    parent, child = branch(node, 2)
    node.on_message(0, replace(child, **changes))  # an orphan, as it seems
    node.on_message(0, replace(parent, **changes))
    node.on_message(2, child)
    assert len(node.orphans) == 1
    node.on_message(2, parent)
    assert node.tree.tip.height == 2 and not node.invalid_blocks


def test_a_transfer_that_one_peer_never_delivers_is_asked_of_another() -> None:
    sim, node = listener(interval=2)
    for peer in (3, 0):
        node.on_message(peer, Inv((), ("0" * 16,)))

    def requested_from() -> list[int]:
        return [event[2] for event in sim.calendar if isinstance(event[5], GetData) and event[5].transfers]

    assert requested_from() == [3]
    seen = []
    while sim.seconds < 30:
        sim.run(events=1)
        seen.extend(requested_from())
    assert set(seen) == {0} and "0" * 16 not in node.transfer_relay.requests


def test_the_oldest_orphans_are_evicted_and_can_be_received_again() -> None:
    _, node = listener()
    blocks = branch(node, MAX_ORPHANS + 8)
    for block in blocks[1:]:
        node.on_block(0, block)
    gone, kept = block_id_of(blocks[7].header), block_id_of(blocks[8].header)
    assert len(node.orphans) == MAX_ORPHANS and gone not in node.orphans and kept in node.orphans
    for block in blocks[:8]:
        node.on_block(0, block)
    assert node.tree.tip.height == len(blocks) and not node.orphans


# --- edited bodies in a run -------------------------------------------------------------------------


@pytest.mark.parametrize("relay", ["inventory", "direct"])
@pytest.mark.parametrize("seed", range(3))
def test_edited_bodies_poison_no_block(seed: int, relay: str) -> None:
    sim = launch("pow", {"mining": "sampled", "relay": relay, "transactions": 0.2}, seed)
    sim.run(until=40)
    for _ in range(5):
        while not (there := [e for e in sim.calendar if e[4] in IN_FLIGHT and type(e[5]) is Block]):
            sim.run(events=1)
        sim.apply(f'edit m{there[0][1]} reward_to="57c1244cea7edc9679a4282a2b2a6718df82f3490"')
        sim.run(until=sim.seconds + 30)
    assert sim.metrics()["refused_blocks"] == 5
    for node in miners(sim):
        node.set_power(0.0)
    sim.run(until=sim.seconds + 100)
    assert len({node.tree.tip.work for node in miners(sim)}) == 1


def test_a_timestamp_may_be_twelve_intervals_ahead_and_a_later_one_is_not_invalid() -> None:
    node = idle_miner()
    record = child_of(node, node.tree.tip, time=12 * node.rules.interval + 1)
    receive_blocks(node, record)
    assert node.tree.tip.height == 0
    set_time(node, 1)
    receive_blocks(node, record)
    assert node.tree.tip == record


def test_a_new_tip_is_announced_to_all_peers_but_its_sender() -> None:
    node = idle_miner(topology="mesh")
    record = child_of(node, node.tree.tip)
    assert sent_during(node, node.on_message, PEER, record.body) == [(2, Inv((record.id,))), (3, Inv((record.id,)))]


def test_a_node_that_catches_up_announces_only_the_last_block() -> None:
    node = idle_miner()
    first, last = branch_on(node, node.tree.tip, 2)
    receive(node, PEER, Headers((first.body.header, last.body.header)))
    assert set(receive_blocks(node, first, last)) == {Inv((last.id,))}


def test_a_peer_that_is_behind_gets_the_tip_once_per_sync_interval() -> None:
    node = idle_miner()
    old, tip = branch_on(node, node.tree.tip, 2)
    receive_blocks(node, old, tip)
    assert receive(node, PEER, Inv((tip.id,))) == []
    for time, count in ((0, 1), (2 * node.rules.interval - 1, 0), (2 * node.rules.interval, 1)):
        set_time(node, time)
        assert receive(node, PEER, Inv((old.id,))) == [Inv((tip.id,))] * count


def test_private_blocks_are_neither_sent_nor_named() -> None:
    node = idle_miner()
    public, private = branch_on(node, node.tree.tip, 2)
    receive_blocks(node, public, private)
    node.hidden, node.public_tip = [private.id], public
    assert receive(node, PEER, GetData((public.id, public.id, private.id))) == [public.body, NotFound((private.id,))]
    assert receive(node, PEER, GetHeaders(())) == [Headers((public.body.header,))]
    assert sent_during(node, node.send_tip, PEER) == [(PEER, Inv((public.id,)))]
    ((_, request),) = sent_during(node, node.downloader.request_headers, node, PEER)
    assert request.locator == (public.id, public.parent)


def test_the_descendants_of_an_invalid_block_are_invalid_and_not_requested() -> None:
    node = idle_miner()
    invalid = child_of(node, node.tree.tip, payment_to(node, nonce=3))
    child = child_of(node, invalid)
    receive_blocks(node, invalid, child)
    assert list(node.invalid_blocks) == [invalid.id, child.id] and not node.orphans and len(node.tree.records) == 1
    assert receive(node, PEER, Inv((invalid.id,))) == receive(node, PEER, Headers((invalid.body.header,))) == []


def test_an_invalid_block_ends_the_download_of_its_descendants_and_is_rejected_once() -> None:
    node = idle_miner()
    invalid = child_of(node, node.tree.tip, payment_to(node, nonce=3))
    receive(node, PEER, Headers((invalid.body.header, child_of(node, invalid).body.header)))
    receive_blocks(node, invalid, invalid)
    assert not node.downloader.pending_headers and not node.downloader.block_requests
    assert len(notes_of(node, notes.RefusedBlock)) == 1


def test_an_unsolicited_mutated_body_makes_the_node_request_the_original() -> None:
    node = idle_miner()
    record = child_of(node, node.tree.tip)
    assert receive(node, PEER, replace(record.body, miner=2)) == [GetData((record.id,))]
    receive_blocks(node, record)
    assert node.tree.tip == record and not node.downloader.block_requests


def test_following_the_best_chain_skips_a_branch_with_an_overdraft() -> None:
    node = idle_miner()
    valid = child_of(node, node.tree.tip)
    overdraft = child_of(node, valid, payment_to(node, amount=10**6))
    node.store_block(valid)
    node.store_block(overdraft)
    node.follow_best_chain()
    assert node.tree.tip == valid and overdraft.id in node.invalid_blocks
    assert sent_during(node, node.follow_best_chain) == []


def test_a_node_without_peers_sends_no_tip_and_requests_no_replacement_block() -> None:
    [node, _] = miners(quiet_run("leave miner-2", miners=2))
    assert expire(node, "sync") == [] and "sync" in node.ctx.timers
    record = child_of(node, node.tree.tip)
    assert receive(node, 1, replace(record.body, miner=1)) == []
    assert record.id in node.mutated_blocks


def test_each_requested_block_is_sent_once_and_the_others_are_not_found() -> None:
    node = idle_miner()
    record = child_of(node, node.tree.tip)
    receive_blocks(node, record)
    assert receive(node, PEER, GetData((record.id, record.id))) == [record.body]
    missing = (node.tree.root.id, bytes(32))
    assert receive(node, PEER, GetData(missing)) == [NotFound(missing)]


def test_a_block_that_loses_a_tie_is_set_aside_once() -> None:
    node = idle_miner()
    first, rival = (child_of(node, node.tree.tip, miner=miner) for miner in (PEER, 2))
    receive_blocks(node, first, rival, child_of(node, first, payment_to(node, 10**7)))
    set_time(node, 100)
    assert receive_blocks(node, rival) == sent_during(node, node.follow_best_chain) == []
    assert notes_of(node, notes.Aside) == [notes.Aside(short_id(rival.id), 1)]
    assert node.arrivals[rival.id] == 0 and not node.reorgs


def test_orphans_are_connected_when_their_own_parent_arrives() -> None:
    node = idle_miner()
    first, second, _, fourth = branch_on(node, node.tree.tip, 4)
    receive_blocks(node, fourth, second)
    receive(node, PEER, Headers(()))
    assert GetHeaders not in types_of(receive_blocks(node, first))
    assert (node.tree.tip, list(node.orphans)) == (second, [fourth.id])


def test_only_the_latest_reorgs_are_remembered(monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pow.protocol.relay.RECENT_REORGS", 2)
    node = idle_miner()
    for miner in range(4):
        receive_blocks(node, *branch_on(node, node.tree.root, miner + 1, miner))
    assert [reorg.depth for reorg in node.reorgs] == [2, 3]
    assert [note.depth for note in notes_of(node, notes.LeftBranch)] == [1, 2, 3]


def test_a_block_with_an_invalid_header_is_rejected_with_its_orphans() -> None:
    node = idle_miner()
    invalid = child_of(node, replace(node.tree.tip, next_target=chain.target_for_bits(1)))
    receive_blocks(node, child_of(node, invalid), invalid)
    assert list(node.invalid_blocks) == [invalid.id] and not node.orphans


def test_a_branch_with_an_overdraft_is_not_relayed_and_each_block_has_its_reason() -> None:
    node = idle_miner()
    invalid = child_of(node, node.tree.tip, payment_to(node, 10**7))
    receive_blocks(node, child_of(node, node.tree.tip))
    assert receive_blocks(node, invalid, child_of(node, invalid)) == []
    assert ["builds on" in reason for _, reason in node.invalid_blocks.values()] == [False, True]
    assert receive(node, PEER, Headers((invalid.body.header,))) == []


def test_a_mutated_block_with_an_invalid_header_is_not_requested() -> None:
    node = idle_miner()
    block = child_of(node, node.tree.tip).body
    assert receive(node, PEER, replace(block, header=replace(block.header, root=bytes(32)))) == []
    assert len(node.mutated_blocks) == 1


def test_following_the_best_chain_announces_and_extends_the_best_public_block() -> None:
    node = idle_miner(topology="mesh", retarget=1)
    public, private = branch_on(node, node.tree.tip, 2)
    for record in (public, private):
        node.store_block(record)
    node.hidden = [private.id]
    assert sent_during(node, node.follow_best_chain) == [(peer, Inv((public.id,))) for peer in (0, 2, 3)]
    assert node.search.target == public.next_target


def test_any_old_block_in_an_announcement_gets_the_tip_and_the_rate_limit_counts_from_then() -> None:
    node = idle_miner()
    receive_blocks(node, tip := child_of(node, node.tree.tip))
    set_time(node, 100 * SECOND)
    assert [receive(node, 2, Inv((node.tree.root.id, tip.id))) for _ in range(2)] == [[Inv((tip.id,))], []]
