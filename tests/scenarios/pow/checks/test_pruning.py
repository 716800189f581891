"""Pruning with `retain`: it bounds the state of proof of work and of the hybrid, and changes no result."""

import pickle
from types import SimpleNamespace

import pytest

from engine.base.duration import SECOND
from engine.declarations.misbehaviour import world_of
from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.pow.checks.pruning import _common_height, _cut_points
from scenarios.pow.protocol.messages import Order
from scenarios.pow.queries import cluster
from tests.scenarios.pow.support import (
    PEER,
    child_of,
    idle_miner,
    mine_blocks,
    payment_to,
    quiet_run,
    receive_blocks,
)
from tests.support.demos import assert_safe
from tests.support.handlers import (
    expire,
    receive,
    set_time,
)

each_chain = pytest.mark.parametrize("name", ["pow", "hybrid"])

RETAIN = 8
CHAIN = {"miners": 3, "mining": "sampled", "interval": 1.0, "latency": 0.1, "transactions": 0.1}


def run(name, until, script="", retain=RETAIN, **params):
    sim = launch(name, {**CHAIN, "retain": retain, **params}, 1, script.replace("; ", "\n"))
    sim.run(until=until)
    return sim


def trees(sim):
    return [sim.agents[agent].tree for agent in sim.present()]


def assert_in_sync_and_pruned(sim):
    heights = [tree.tip.height for tree in trees(sim)]
    assert max(heights) - min(heights) <= 2
    assert all(tree.root.height and len(tree.records) < 5 * RETAIN for tree in trees(sim))
    assert_safe(sim)
    Framer(sim).frame()


@pytest.mark.integration
@each_chain
def test_state_stops_growing(name):
    def peak_size(sim):
        sizes = []
        for _ in range(10):
            sim.run(until=sim.seconds + 10)
            # These tables have their own limits, which are higher than the number of blocks in this test.
            limited = ("arrivals", "wallet", "transfer_relay")
            agents = [{key: value for key, value in one.state().items() if key not in limited} for one in sim.agents]
            agents += [(one.wallet.outbox, one.transfer_relay.requests) for one in sim.agents]
            sizes.append(len(pickle.dumps((agents, sim.meters.counters, sim.invariant_checker.memory))))
        return max(sizes)

    sim = run(name, 0)
    first, _, third = peak_size(sim), peak_size(sim), peak_size(sim)
    assert third < 1.3 * first


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "params", "script"),
    [
        ("pow", {"latency": 0.3}, ""),
        ("pow", {"attacker": "selfish"}, ""),
        ("pow", {"attacker": "double-spend", "attacker_share": 0.6, "confirmations": 2}, ""),
        ("pow", {"confirmations": 30}, "at 5s byzantine miner-3 withholder"),
        ("pow", {}, "at 30s leave miner-1"),
        ("hybrid", {}, ""),
        ("hybrid", {}, "at 20s leave v1; at 30s leave miner-1"),
    ],
)
def test_pruning_changes_no_event_and_no_metric(name, params, script):
    kept = max(RETAIN, params.get("confirmations", 0))
    whole, pruned = (run(name, 0, script, retain, **params) for retain in (0, kept))
    for second in range(15, 121, 15):
        whole.run(until=second)
        pruned.run(until=second)
        assert pruned.metrics() == whole.metrics()
    assert trees(pruned)[0].root.height > 10
    assert (pruned.digest, pruned.invariants()) == (whole.digest, whole.invariants())
    assert [cluster.mined_count(pruned, node) for node in pruned.agents] == [
        len(node.mined_blocks) for node in whole.agents
    ]


@pytest.mark.integration
def test_metrics_are_right_after_every_event():
    whole, pruned = (run("pow", 10, retain=retain) for retain in (0, 6))
    root = trees(pruned)[0].root
    for _ in range(300):
        whole.step()
        pruned.step()
        assert cluster.block_counts(pruned) == cluster.block_counts(whole)
    assert trees(pruned)[0].root.height > root.height


@pytest.mark.integration
@each_chain
@pytest.mark.parametrize(("fault", "remedy"), [("partition miner-1 | *", "heal"), ("crash miner-1", "restart miner-1")])
def test_a_node_catches_up_after_an_outage_much_longer_than_the_window(name, fault, remedy):
    sim = run(name, 130, f"at 30s {fault}; at 130s {remedy}")
    assert max(len(tree.records) for tree in trees(sim)) > 5 * RETAIN
    sim.run(until=170)
    assert_in_sync_and_pruned(sim)


@pytest.mark.integration
@each_chain
def test_a_new_node_starts_from_a_snapshot(name):
    sim = run(name, 90, "at 50s join")
    assert_in_sync_and_pruned(sim)
    old, new = sim.agents[0], sim.agents[-1]
    assert new.tree.snapshot().ledger == old.tree.snapshot().ledger
    assert name == "pow" or new.final.height >= old.final.height - sim.params.checkpoint_every


@pytest.mark.integration
def test_a_merchant_keeps_the_blocks_that_confirm_a_sale():
    script = "at 20s hashpower miner-3 0.7; at 20s double-spend miner-3 miner-1 20"
    whole, pruned = (run("pow", 90, script, retain, confirmations=1) for retain in (0, 1))
    assert pruned.metrics() == whole.metrics()
    assert pruned.metrics()["double_spends_won"] == 1


@pytest.mark.integration
def test_a_committee_keeps_all_blocks_and_says_so():
    sim = run("hybrid", 30, mode="committee", retain=1)
    assert not trees(sim)[0].root.height
    assert "retain=1 has no effect with mode=committee; it needs mode=gadget" in sim.warnings


def test_no_fork_spans_a_cut_point() -> None:
    assert _cut_points([SimpleNamespace(height=height) for height in (1, 2, 3, 3, 4, 5, 6, 5, 7)]) == [1, 4]
    assert _cut_points([SimpleNamespace(height=height) for height in (1, 2, 3)]) == [1]


def test_the_common_height_ends_below_a_fork_or_a_payment_that_is_not_confirmed() -> None:
    node, other = world_of(idle_miner()).agents[1:3]
    payment = payment_to(node)
    paid = child_of(node, node.tree.tip, payment)
    shared = child_of(node, paid)
    for miner in (node, other):
        receive_blocks(miner, paid, shared, child_of(node, shared, miner=miner.id))
    assert _common_height([node, other]) == 2
    receive(node, PEER, Order(payment.id))
    assert _common_height([node, other]) == 1


@pytest.mark.parametrize(
    ("retain", "confirmations", "roots"),
    [(0, 1, [0] * 5), (2, 1, [0, 0, 0, 0, 2, 3]), (3, 3, [0, 0, 0, 0, 0, 2]), (9, 1, [0] * 12 + [3, 3, 5])],
)
def test_nodes_keep_the_retained_blocks_below_the_common_one(retain, confirmations, roots):
    sim = quiet_run(retain=retain, confirmations=confirmations)
    for root in roots:
        mine_blocks(sim, 1)
        assert {tree.root.height for tree in trees(sim)} == {root}
    assert min(height for _, height in sim.agents[0].mined_blocks.values()) == max(1, roots[-1])
    assert cluster.mined_count(sim, sim.agents[0]) == len(roots)


@pytest.mark.parametrize(("age", "root"), [(SECOND - 1, 0), (SECOND, 3)])
def test_blocks_are_kept_for_one_message_delay(age, root):
    sim = quiet_run(retain=1, confirmations=1, latency=1)
    node, *others = sim.agents
    for _ in range(4):
        expire(node, "find")
        for other in others:
            receive_blocks(other, node.tree.tip)
    set_time(node, age)
    expire(node, "find")
    assert node.tree.root.height == root


def test_a_subclass_can_forbid_a_root(monkeypatch):
    monkeypatch.setattr(
        "scenarios.pow.checks.pruning.PowPruning.can_be_root", lambda self, sim, record: record.height == 2
    )
    sim = quiet_run(retain=1, confirmations=1)
    mine_blocks(sim, *[1] * 6)
    assert trees(sim)[0].root.height == 2


def test_a_node_that_joins_after_pruning_catches_up_from_the_root():
    sim = quiet_run(retain=1, confirmations=1)
    mine_blocks(sim, *[1] * 4)
    sim.apply("join")
    sim.run(until=sim.seconds + 0.01)
    old, *_, new = trees(sim)
    assert (new.root.height, new.tip, new.ledger.digest()) == (2, old.tip, old.ledger.digest())
