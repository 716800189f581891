"""A miner's timers, restarts and changes of strategy."""

import pytest

from engine.base.duration import SECOND
from engine.declarations.misbehaviour import world_of
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.messages import GetData, GetHeaders, Inv
from tests.scenarios.pow.support import (
    PEER,
    child_of,
    idle_miner,
    quiet_run,
    receive_blocks,
)
from tests.support.handlers import (
    expire,
    notes_of,
    receive,
    restarted,
    sent_during,
    set_time,
    timer_delay,
    types_of,
)


def selfish_miner():
    """Return a selfish miner with two private blocks."""
    node = idle_miner()
    world_of(node).apply(f"byzantine {node.name} selfish")
    assert node.active_mode == "selfish"
    assert expire(node, "find") == expire(node, "find") == []
    return node


@pytest.mark.parametrize(("latency", "seconds"), [(0.1, 20), (2, 32)])
def test_nodes_announce_their_tips_periodically_and_not_in_step(latency: float, seconds: int) -> None:
    node = idle_miner(latency=latency, interval=10)
    delays = {timer_delay(miner, "sync") for miner in world_of(node).agents}
    assert len(delays) == 4 and max(delays) <= seconds * SECOND
    assert expire(node, "sync") == [Inv((node.tree.tip.id,))]
    assert timer_delay(node, "sync") == seconds * SECOND


def test_a_restarted_miner_keeps_its_chain_and_hashes_and_asks_for_headers() -> None:
    node = idle_miner()
    receive_blocks(node, tip := child_of(node, node.tree.tip))
    world_of(node).run(until=0.000001)
    hashes = node.hashes_done()
    assert types_of([message for _, message in sent_during(node, restarted, node)]) == [GetHeaders]
    node = world_of(node).agents[node.id]
    assert (node.tree.tip, node.hashes_done()) == (tip, hashes) and "find" in node.ctx.timers


def test_a_miner_that_turns_honest_stops_hiding_its_blocks() -> None:
    node = selfish_miner()
    assert expire(node, "sync") == [Inv((node.tree.root.id,))]
    world_of(node).apply(f"byzantine {node.name} honest")
    assert expire(node, "sync") == [Inv((node.tree.tip.id,))]
    assert receive(node, PEER, GetData((node.tree.tip.id,))) == [node.tree.tip.body]
    assert expire(node, "find")[:1] == expire(node, "sync")


def test_a_private_branch_is_settled_only_up_to_its_fork() -> None:
    node = selfish_miner()
    expire(node, "find")
    receive_blocks(node, child_of(node, node.tree.root))
    assert node.settled_height() == 0


def test_pruning_forgets_private_blocks_that_it_discards() -> None:
    node = selfish_miner()
    node.prune(node.tree.tip)
    assert node.hidden == [node.tree.tip.id]


def test_a_change_of_strategy_keeps_one_payment_scheduled() -> None:
    node = idle_miner(transactions=1)
    delay = timer_delay(node, "pay")
    world_of(node).apply(f"byzantine {node.name} selfish")
    assert timer_delay(node, "pay") == delay
    node.ctx.cancel_timer("pay")
    world_of(node).apply(f"byzantine {node.name} honest")
    assert "pay" in node.ctx.timers


@pytest.mark.parametrize(("intervals", "hashes"), [("all", 4096), ("minus-one", 8192)])
def test_a_retarget_is_reported_only_if_it_changes_the_difficulty(intervals: str, hashes: int) -> None:
    node = idle_miner(retarget=2, retarget_intervals=intervals, bits=12, interval=10)
    for seconds in (10, 20):
        set_time(node, seconds * SECOND)
        expire(node, "find")
    assert notes_of(node, notes.Retarget) == [notes.Retarget(2, 4096, hashes)] * (hashes != 4096)


def test_a_withholder_that_turns_honest_announces_and_serves_its_tip() -> None:
    node = idle_miner()
    world_of(node).apply(f"byzantine {node.name} withholder")
    expire(node, "find")
    world_of(node).apply(f"byzantine {node.name} honest")
    expire(node, "find")
    assert expire(node, "sync") == [Inv((node.tree.tip.id,))] and not node.hidden


def test_a_change_of_strategy_restarts_a_real_search() -> None:
    node = idle_miner(mining="real")
    set_time(node, 100)
    world_of(node).apply(f"byzantine {node.name} selfish")
    assert node.search.candidate.header.time == 100


def test_a_miner_that_turns_selfish_as_it_joins_has_the_genesis_block_as_its_public_tip() -> None:
    sim = quiet_run("join", "byzantine miner-5 selfish")
    sim.run(until=0)
    assert sim.agents[-1].visible_tip().id == sim.agents[0].tree.root.id


def test_a_reorg_to_a_branch_with_equal_work_does_not_claim_more_work() -> None:
    node = idle_miner()
    world_of(node).apply(f"byzantine {node.name} selfish")
    expire(node, "find")
    receive_blocks(node, child_of(node, node.tree.root))
    world_of(node).apply(f"byzantine {node.name} honest")
    (reorg,) = notes_of(node, notes.Reorg)
    assert reorg.get_event_text().endswith("depth {depth}.")
