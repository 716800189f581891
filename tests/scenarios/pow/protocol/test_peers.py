"""Peer selection and the eclipse filter."""

import pytest

from engine.declarations.misbehaviour import world_of
from scenarios.pow.protocol.messages import GetHeaders, Inv
from scenarios.pow.protocol.relay import MAX_PEERS, SAMPLED_PEERS
from tests.scenarios.pow.support import (
    PEER,
    child_of,
    idle_miner,
    receive_blocks,
)
from tests.support.handlers import (
    expire,
    receive,
    restarted,
    sent_during,
)


@pytest.mark.parametrize(("attribute", "peers"), [("eclipsed_by", [2]), ("eclipse_victims", [0, 3])])
def test_an_eclipse_limits_both_directions_and_survives_a_crash(attribute: str, peers: list[int]) -> None:
    node = idle_miner(topology="mesh")
    setattr(node, attribute, (2,))
    node = restarted(node)
    assert list(node.peers()) == peers
    assert [peer for peer in (0, 2, 3) if receive(node, peer, GetHeaders(()))] == peers


def test_a_node_with_many_neighbours_keeps_one_sample() -> None:
    node = idle_miner(topology="mesh", miners=MAX_PEERS + 2)
    sample = list(node.peers())
    assert len(sample) == SAMPLED_PEERS and list(node.peers()) == sample


def test_a_node_at_the_limit_uses_all_neighbours_and_a_sample_loses_a_departed_peer(monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pow.protocol.relay.MAX_PEERS", 3)
    monkeypatch.setattr("scenarios.pow.protocol.relay.SAMPLED_PEERS", 2)
    assert len(idle_miner(topology="mesh").peers()) == 3
    node = idle_miner(topology="mesh", miners=6)
    departed = node.peers()[0]
    world_of(node).apply(f"leave {node.ctx.name_of(departed)}")
    assert departed not in node.peers()


@pytest.mark.parametrize(("relay", "peers"), [("inventory", [0, 2]), ("direct", [0, 2, 3])])
def test_a_mined_block_is_announced_to_neighbours_or_sent_to_all(relay: str, peers: list[int]) -> None:
    node = idle_miner(topology="ring", relay=relay)
    sent = sent_during(node, expire, node, "find")
    message = node.tree.tip.body if relay == "direct" else Inv((node.tree.tip.id,))
    assert sent == [(peer, message) for peer in peers]
    assert bool(receive_blocks(node, child_of(node, node.tree.tip))) == (relay == "inventory")


def test_a_malformed_message_is_dropped() -> None:
    assert receive(idle_miner(), PEER, Inv((b"short",))) == []
