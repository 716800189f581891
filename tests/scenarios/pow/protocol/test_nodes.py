"""Proof-of-work nodes: mining, relay, payments, synchronization, crashes and partitions."""

import math
from typing import Any

import pytest
from msgspec.structs import replace

from engine.base.errors import CommandError, ParameterError
from engine.protocols.ledger import account_of
from engine.runtime.topology.topology import TOPOLOGIES
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pow.protocol.chain import (
    BLOCK_REWARD,
    INITIAL_BALANCE,
    Block,
    BlockRecord,
    Header,
    block_id_of,
    expected_hashes,
    merkle_root_of,
    sampled_nonce,
    validate_block,
)
from scenarios.pow.protocol.messages import MAX_HEADERS
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries.cluster import canonical_chain, found_blocks, miners
from scenarios.pow.scenario import ProofOfWork
from swarmscope import simulate

QUICK = {"bits": 6.0, "transactions": 0.0}


def play(until: float | None = None, seed: int = 1, script: str = "", **params: Any) -> Simulation:
    return simulate("pow", params={**QUICK, **params}, seed=seed, until=until, script=script)


def agent(sim: Simulation, name: str) -> Miner:
    found = sim.agent(sim.ids[name])
    assert isinstance(found, Miner)
    return found


def agreed(sim: Simulation) -> bool:
    """Return whether all live nodes have tips with equal work. A tie can remain once mining has stopped."""
    return len({node.tree.tip.work for node in miners(sim) if sim.lifecycle.is_alive(node.id)}) == 1


def is_safe(sim: Simulation) -> bool:
    failed = [note for note in sim.trace.notes if note.kind in ("failed", "broken")]
    return not failed and all(result["holds"] for result in sim.invariants() if result["kind"] == "safety")


def stop_mining(sim: Simulation, wait: float = 120) -> Simulation:
    """Stop all mining and run for `wait` seconds, so that existing blocks propagate."""
    for node in miners(sim):
        if sim.lifecycle.is_alive(node.id):
            node.set_power(0.0)
    sim.run(until=sim.seconds + wait)
    return sim


# --- mining -----------------------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("mining", ["real", "sampled"])
@pytest.mark.parametrize("relay", ["inventory", "direct"])
@pytest.mark.parametrize("topology", sorted(TOPOLOGIES))
@pytest.mark.filterwarnings("ignore:topology=.* has no effect")
def test_all_nodes_converge_on_every_topology(topology: str, relay: str, mining: str) -> None:
    sim = stop_mining(play(300, topology=topology, relay=relay, mining=mining, miners=9))
    assert canonical_chain(sim).tip.height > 10
    assert agreed(sim)
    assert is_safe(sim)


@pytest.mark.integration
def test_a_run_ends_with_as_many_blocks_as_were_asked_for() -> None:
    for mining in ("real", "sampled"):
        sim = play(mining=mining, blocks=12)
        assert sim.metrics()["blocks_mined"] == 12 == len(found_blocks(sim))
        assert sim.over.startswith("12 blocks were mined")


@pytest.mark.integration
def test_blocks_and_hashes_are_proportional_to_hash_power() -> None:
    sim = play(mining="real", miners=3, hashpower="zipf", blocks=400, latency=0, interval=1, retarget=0)
    made = [len(node.mined_blocks) for node in miners(sim)]
    assert made[0] > 1.4 * made[1] > 1.4 * made[2] > 0
    done = [node.hashes_done() for node in miners(sim)]
    assert done[0] == pytest.approx(3 * done[2], rel=0.05)
    assert sim.metrics()["hashes"] == pytest.approx(400 * 2**6, rel=0.25)
    sampled = play(mining="sampled", blocks=400, latency=0, interval=1, retarget=0).metrics()
    assert sampled["hashes"] == pytest.approx(400 * 2**6, rel=0.25)


@pytest.mark.integration
@pytest.mark.parametrize("mining", ["real", "sampled"])
@pytest.mark.parametrize(
    ("script", "share"),
    [
        ("at 1s skew miner-1 +900%", 1.0),
        ("at 1s skew * -90%", 1.0),
        ("at 0s slow * 10x", 0.1),
        ("at 500s slow miner-1 0.5x", 1.0 + 0.5 / 4),
        ("at 250s freeze miner-1\nat 750s thaw miner-1", 1.0 - 0.5 / 4),
        ("at 250s freeze miner-1\nat 500s hashpower miner-1 0.25", 1.0 - 0.75 / 4),
        ("at 250s crash miner-1\nat 750s restart miner-1", 1.0 - 0.5 / 4),
        ("at 500s leave miner-1", 1.0 - 0.5 / 4),
    ],
)
def test_the_hash_count_follows_machine_speed_and_ignores_clock_skew(script: str, share: float, mining: str) -> None:
    sim = play(1000, script=script, mining=mining, miners=4, bits=12)
    assert sim.metrics()["hashes"] == pytest.approx(share * 100 * 2**12, rel=0.01)


@pytest.mark.integration
def test_a_frozen_miner_finds_nothing_at_the_moment_it_thaws() -> None:
    for seed in range(4):
        sim = play(1005, seed, "at 500s freeze miner-1\nat 1000s thaw miner-1", mining="sampled", miners=4)
        assert not any(500e6 <= time <= 1000e6 for time, _ in agent(sim, "miner-1").mined_blocks.values())


@pytest.mark.integration
def test_the_block_interval_does_not_depend_on_the_difficulty() -> None:
    for bits in (2.0, 8.5):
        sim = play(bits=bits, mining="real", blocks=150, latency=0, retarget=0)
        assert sim.seconds == pytest.approx(1500, rel=0.35)


@pytest.mark.integration
@pytest.mark.parametrize(("miners", "bits"), [(8, 2.0), (20, 5.0)])
def test_no_work_is_lost_where_each_hash_takes_long(miners: int, bits: float) -> None:
    metrics = play(bits=bits, miners=miners, mining="real", blocks=300, latency=0.001, relay="direct").metrics()
    assert metrics["mean_block_interval"] == pytest.approx(10, rel=4 / math.sqrt(300))
    assert metrics["stale_rate"] < 0.01 and metrics["hashes"] == pytest.approx(300 * 2**bits, rel=4 / math.sqrt(300))


@pytest.mark.integration
def test_header_timestamps_come_from_the_miners_clock() -> None:
    sim = play(200, script="at 20s skew miner-1 +30s", miners=3, latency=0.01)
    for find in found_blocks(sim):
        block = agent(sim, sim.names[find.miner]).tree.records[find.id].block
        assert block is not None
        ahead = block.header.time - find.time
        late = 4_000_000  # a header is as old as the tick in which it was found
        assert -late <= ahead - (30_000_000 if find.miner == 0 and find.time > 21e6 else 0) <= 30_000_000


def test_a_block_with_a_future_timestamp_is_deferred() -> None:
    sim = play(300, script="at 1s skew miner-1 +600s\nat 200s skew miner-1 +0s", miners=4, mining="sampled")
    ahead = [name for name, (time, _) in agent(sim, "miner-1").mined_blocks.items() if time < 200e6]
    assert ahead and not any(name in agent(sim, "miner-2").tree.active for name in ahead)
    assert is_safe(sim)


# --- money ------------------------------------------------------------------------------------------


@pytest.mark.integration
def test_payments_are_mined_and_money_is_conserved() -> None:
    sim = stop_mining(play(400, transactions=1.0, miners=5))
    metrics = sim.metrics()
    assert metrics["tx_confirmed"] > 100
    for node in miners(sim):
        assert node.tree.ledger.total == 5 * INITIAL_BALANCE + node.tree.tip.height * BLOCK_REWARD
    assert metrics["tx_confirmed"] + metrics["tx_pending"] >= canonical_chain(sim).tip.transfers


@pytest.mark.integration
@pytest.mark.parametrize("relay", ["inventory", "direct"])
def test_mempools_drop_confirmed_and_conflicting_transactions(relay: str) -> None:
    script = "at 60s partition miner-1,miner-2 | miner-3,miner-4,miner-5\nat 160s heal"
    sim = play(script=script, until=20, transactions=2.0, miners=5, relay=relay)
    confirmed = 0
    while sim.seconds < 300:
        sim.run(until=sim.seconds + 5)
        for node in miners(sim):
            ledger, pool = node.tree.ledger, node.mempool
            assert sorted(pool.slots.values()) == sorted(pool.waiting)
            assert all(each.nonce >= ledger.nonce(each.sender) for each in pool.waiting.values())
            confirmed = max(confirmed, node.tree.tip.transfers)
    assert confirmed > 300 and sim.metrics()["max_reorg_depth"] >= 1


@pytest.mark.integration
def test_a_payment_by_command_arrives() -> None:
    sim = play(script="at 5s pay miner-1 miner-2 1000 7", until=200, confirmations=3)
    ledger = agent(sim, "miner-3").tree.ledger
    assert ledger.nonce(account_of(1, "miner-1")) == 1
    assert sim.metrics()["tx_confirmed"] == 1 and sim.metrics()["tx_pending"] == 0
    fresh = play(script="at 5s pay miner-1 miner-2 1000", until=6)
    assert fresh.metrics()["tx_pending"] == 1
    assert len(agent(fresh, "miner-8").mempool) == 1, "the transaction reached every node"


@pytest.mark.parametrize(
    ("command", "words"),
    [
        ("pay miner-1 miner-1 5", "cannot pay itself"),
        ("pay miner-1 miner-2 0", "the amount must be an integer from 1"),
        ("pay miner-1 miner-2 5 -1", "the fee from 0"),
        ("pay miner-1 miner-2 2000000", "insufficient funds: miner-1 has 1000000"),
        ("pay miner-9 miner-2 5", "no agent 'miner-9'"),
        ("double-spend miner-1 miner-1 2", "cannot be its own victim"),
        ("double-spend miner-1 miner-2 0", "must be from 1 to 1000"),
        ("eclipse miner-1 miner-1", "the victim cannot be one of them"),
        ("release miner-1", "cannot release miner-1: it is not eclipsed"),
        ("hashpower miner-1 1.5", "0 to 0.999"),
        ("byzantine miner-1 rude", "no misbehaviour 'rude'"),
    ],
)
def test_an_invalid_command_is_rejected_with_a_reason(command: str, words: str) -> None:
    sim = launch("pow", QUICK, 1)
    with pytest.raises(CommandError, match=words):
        sim.apply(command)


@pytest.mark.parametrize(
    ("before", "wanted", "share"),
    [
        ("crash miner-1,miner-2", 0.5, 0.5),
        ("leave miner-1,miner-2", 0.25, 0.25),
        ("freeze miner-1,miner-2\nat 2.5s thaw miner-1,miner-2", 0.9, 0.9),
        ("crash miner-1,miner-2,miner-3", 0.5, 1.0),
        ("crash miner-1,miner-2,miner-3", 0.999, 1.0),
        ("crash miner-1,miner-2,miner-3", 0, 0.0),
    ],
)
def test_hashpower_sets_the_share_among_live_miners(before: str, wanted: float, share: float) -> None:
    sim = play(3, script=f"at 1s {before}\nat 2s hashpower miner-4 {wanted}", miners=4)
    row = sim.scenario.agent_row(sim, agent(sim, "miner-4"))
    assert row is not None and row.cells[0] == f"{100 * share:.0f}%"
    assert [note.data["share"] for note in sim.trace.notes if note.kind == "hashpower"] == [share]


def test_a_crashed_node_cannot_pay() -> None:
    sim = play(3, script="at 2s crash miner-1")
    with pytest.raises(CommandError, match="miner-1 is down"):
        sim.apply("pay miner-1 miner-2 5")


# --- faults -----------------------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("relay", ["inventory", "direct"])
def test_a_partition_forks_the_chain_and_a_heal_joins_it(relay: str) -> None:
    script = "at 50s partition miner-1,miner-2,miner-3,miner-4,miner-5 | miner-6,miner-7,miner-8\nat 250s heal"
    for seed in range(3):
        sim = play(249, seed, script, relay=relay, transactions=0.5)
        assert agent(sim, "miner-1").tree.tip.id != agent(sim, "miner-8").tree.tip.id
        assert not sim.scenario.one_chain(sim), "within each side all agree"  # type: ignore[attr-defined]
        sim.run(until=251)
        assert agreed(stop_mining(sim))
        assert sim.metrics()["max_reorg_depth"] > 1
        assert is_safe(sim)


@pytest.mark.integration
@pytest.mark.parametrize("relay", ["inventory", "direct"])
def test_a_branch_longer_than_one_headers_reply_wins_even_if_it_leads_late(relay: str) -> None:
    script = "at 1s partition 2 | *\nat 1s loss 20%\nat 600s heal"
    sim = play(600, 8, script, relay=relay, mining="sampled", miners=4, interval=1)
    assert min(node.tree.tip.height for node in miners(sim)) > MAX_HEADERS, (
        "the first reply has less work than the own chain"
    )
    assert agreed(stop_mining(sim))
    assert is_safe(sim)


@pytest.mark.integration
def test_latency_above_the_block_interval_causes_no_message_storm() -> None:
    sim = play(100, script="at 1s duplicate 50%", miners=3, mining="sampled", interval=1, latency=5, relay="direct")
    early = sim.network.sent
    sim.run(until=300)
    assert sim.network.sent < 4 * early


@pytest.mark.integration
def test_one_chain_is_violated_while_nodes_disagree() -> None:
    sim = play(249, script="at 50s partition miner-1,miner-2,miner-3,miner-4 | miner-5,miner-6,miner-7,miner-8")
    sim.apply("heal")
    [liveness] = [result for result in sim.invariants() if result["name"] == "one-chain"]
    assert not liveness["holds"] and "tips" in liveness["detail"]


@pytest.mark.integration
@pytest.mark.parametrize("relay", ["inventory", "direct"])
def test_half_of_the_messages_may_be_lost(relay: str) -> None:
    sim = play(300, relay=relay, loss=0.5, transactions=0.2)
    sim.apply("loss 0%")
    assert agreed(stop_mining(sim))
    assert is_safe(sim)


@pytest.mark.integration
def test_a_restarted_agent_catches_up_by_headers_from_any_peer() -> None:
    script = "at 20s crash miner-2\nat 400s crash miner-3,miner-4\nat 410s restart miner-2"
    sim = play(409, script=script, interval=1, mining="sampled", retarget=0, topology="ring")
    behind = canonical_chain(sim).tip.height - agent(sim, "miner-2").tree.tip.height
    assert behind > 250, "more headers than fit in one reply"
    assert agent(sim, "miner-2").tree.tip.height > 5, "the chain survives a crash"
    sim.run(until=418)
    back = agent(sim, "miner-2")
    assert canonical_chain(sim).tip.height - back.tree.tip.height <= 2, "its other neighbour on the ring has helped"
    assert not back.downloader.pending_headers and is_safe(sim)


@pytest.mark.integration
def test_a_newcomer_learns_the_whole_chain_and_mines() -> None:
    sim = play(600, script="at 200s join 2", mining="sampled")
    for name in ("miner-9", "miner-10"):
        assert agent(sim, name).tree.tip.height >= canonical_chain(sim).tip.height - 1
        assert agent(sim, name).power == 1 / 8
    assert any(agent(sim, name).mined_blocks for name in ("miner-9", "miner-10"))
    assert is_safe(sim)


@pytest.mark.integration
def test_a_newcomer_catches_up_although_messages_are_lost() -> None:
    sim = play(670, script="at 600s join\nat 600s loss 20%", mining="sampled", miners=3, interval=1)
    assert agent(sim, "miner-4").tree.tip.height >= canonical_chain(sim).tip.height - 10 > 500


def test_a_crash_loses_the_mempool_and_not_the_own_payments() -> None:
    sim = play(10, script="at 4s pay miner-1 miner-2 5\nat 5s crash miner-1\nat 6s restart miner-1", interval=1000)
    assert len(agent(sim, "miner-1").mempool) == 1 and len(agent(sim, "miner-2").mempool) == 1


@pytest.mark.integration
def test_frozen_slow_and_leaving_agents_do_no_harm() -> None:
    script = (
        "at 20s freeze miner-1\nat 30s slow miner-2 10x\nat 40s leave miner-3\nat 100s thaw miner-1\n"
        "at 120s duplicate 30%\nat 140s reorder 30%\nat 160s bandwidth 2kB/s"
    )
    sim = play(300, script=script, transactions=1)
    sim.apply("bandwidth off")
    assert agreed(stop_mining(sim))
    assert is_safe(sim)


@pytest.mark.integration
def test_a_restored_checkpoint_continues_identically() -> None:
    for params in ({"mining": "real"}, {"mining": "sampled", "relay": "direct", "attacker": "selfish", "gamma": 0.5}):
        script = (
            "at 60s partition miner-1,miner-2 | miner-3,miner-4\nat 90s heal\nat 95s double-spend miner-3 miner-2 1"
        )
        whole = play(300, script=script, transactions=1, **params)
        sim = play(80, script=script, transactions=1, **params)
        moment = sim.checkpoint()
        sim.run(until=130)
        sim.restore(moment)
        sim.run(until=300)
        assert sim.digest == whole.digest
        assert sim.metrics() == whole.metrics()


@pytest.mark.integration
def test_a_network_of_eight_hundred_miners_works() -> None:
    sim = play(miners=800, mining="sampled", interval=60, blocks=3, topology="small-world", latency=0.2)
    assert sim.metrics()["propagation_p90"] > sim.metrics()["propagation_p50"] > 1.0
    assert is_safe(sim)


def test_a_subclass_can_rename_the_miners_of_a_two_node_network() -> None:
    class Nodes(ProofOfWork):
        def name_of(self, number: int) -> str:
            return f"node-{number}"

    sim = simulate(Nodes, params={**QUICK, "miners": 2}, seed=1, until=100)
    assert sim.names == ["node-1", "node-2"]
    assert sim.metrics()["revenue_share"].keys() == {"node-1", "node-2"}


# --- metrics ----------------------------------------------------------------------------------------


def test_metrics_have_the_names_and_order_that_scripts_rely_on() -> None:
    names = [spec.name for spec in ProofOfWork.metrics]
    assert names[:17] == [
        "blocks_mined",
        "height",
        "stale_rate",
        "heights_forked",
        "reorgs",
        "max_reorg_depth",
        "mean_block_interval",
        "difficulty",
        "propagation_p50",
        "propagation_p90",
        "tx_confirmed",
        "tx_pending",
        "hashes",
        "revenue_share",
        "attacker_revenue",
        "double_spends_tried",
        "double_spends_won",
    ]
    assert list(play(1).metrics()) == names


@pytest.mark.integration
def test_metrics_before_and_after_the_first_block() -> None:
    sim = launch("pow", QUICK, 1)
    empty = sim.metrics()
    assert empty["height"] == 0 and empty["stale_rate"] is None and empty["mean_block_interval"] is None
    assert empty["attacker_revenue"] is None and set(empty["revenue_share"].values()) == {0.0}
    sim.run(until=300)
    full = sim.metrics()
    assert sum(full["revenue_share"].values()) == pytest.approx(1.0)
    assert full["difficulty"] == expected_hashes(canonical_chain(sim).tip.next_target)
    assert 0.025 < full["propagation_p50"] <= full["propagation_p90"] < 1.0


@pytest.mark.integration
def test_direct_relay_takes_exactly_the_constant_latency() -> None:
    metrics = play(blocks=20, relay="direct", latency=0.25, latency_model="constant").metrics()
    assert metrics["propagation_p50"] == metrics["propagation_p90"] == 0.25


# --- choosing a branch ------------------------------------------------------------------------------


def branch(node: Miner, count: int, apart: int) -> list[Block]:
    """Return a chain of `count` blocks on genesis, `apart` µs apart, that is valid with sampled mining."""
    parent, blocks = node.tree.records[node.tree.active[0]], []
    for height in range(1, count + 1):
        contents = (height, 1, node.address, ())
        header = Header(parent.id, merkle_root_of(*contents), parent.times[-1] + apart, parent.next_target, 0)
        blocks.append(Block(replace(header, nonce=sampled_nonce(header)), *contents))
        record = validate_block(node.rules, parent, blocks[-1])
        assert isinstance(record, BlockRecord), record
        parent = record
    return blocks


def test_the_branch_with_the_most_work_wins_and_not_the_longest() -> None:
    sim = play(1, mining="sampled", interval=1000, retarget=1)
    node = agent(sim, "miner-1")
    long = branch(node, 4, 1_000_000_000)
    short = branch(node, 2, 1_000_000)
    for block in long:
        node.on_block(1, block)
    assert node.tree.tip.height == 4
    node.on_block(1, short[0])
    assert node.tree.tip.height == 4, "the long branch still has more work"
    node.on_block(1, short[1])
    assert node.tree.tip.height == 2 and node.reorgs[-1].depth == 4


def test_the_first_block_seen_wins_a_tie() -> None:
    sim = play(1, mining="sampled", interval=1000)
    node = agent(sim, "miner-1")
    [first], [second] = branch(node, 1, 5_000_000), branch(node, 1, 6_000_000)
    node.on_block(1, first)
    node.on_block(2, second)
    assert node.tree.active[1] == block_id_of(first.header)
    assert block_id_of(second.header) in node.tree.records


def test_orphans_wait_for_their_parents() -> None:
    sim = play(1, mining="sampled", interval=1000)
    node = agent(sim, "miner-1")
    blocks = branch(node, 5, 5_000_000)
    for block in reversed(blocks[1:]):
        node.on_block(1, block)
    assert node.tree.tip.height == 0 and len(node.orphans) == 4
    node.on_block(1, blocks[0])
    assert node.tree.tip.height == 5 and not node.orphans


@pytest.mark.integration
def test_a_node_with_many_neighbours_samples_twelve_peers() -> None:
    sim = stop_mining(play(100, miners=80, mining="sampled", transactions=0.1))
    assert all(len(node.chosen_peers) == 12 for node in miners(sim))
    assert agreed(sim) and is_safe(sim)
    for peer in agent(sim, "miner-1").chosen_peers[:3]:
        sim.apply(f"leave {sim.names[peer]}")
    agent(sim, "miner-1").peers()
    assert not set(agent(sim, "miner-1").chosen_peers) & sim.lifecycle.left


@pytest.mark.integration
def test_a_node_without_funds_sends_no_payments() -> None:
    powerless = [f"at 1s hashpower miner-{number} 0" for number in range(5, 9)]
    sim = play(60, script="\n".join(["at 1s join 4", *powerless]), transactions=5, miners=4)
    assert all(not agent(sim, f"miner-{number}").wallet.outbox for number in range(5, 9))
    assert not [note for note in sim.trace.notes if note.kind == "refused-transfer"]


def test_a_search_that_would_never_end_is_refused() -> None:
    with pytest.raises(ParameterError, match="bits=39 is too slow with mining=real"):
        launch("pow", {"bits": 39}, 1)
    launch("pow", {"bits": 39, "mining": "sampled"}, 1).run(until=30)


@pytest.mark.parametrize(("params", "script"), [({"topology": "ring"}, ""), ({}, "partition miner-4 | *\nat 90s heal")])
def test_a_run_does_not_end_before_the_last_block_has_reached_every_node(params: dict[str, str], script: str) -> None:
    sim = launch("pow", {"mining": "sampled", "blocks": 1, "transactions": 0, **params}, 1, script)
    sim.finish()
    assert sim.over == "1 block was mined"
    assert {node.tree.tip.height for node in sim.agents} == {1}


@pytest.mark.integration
def test_orphans_do_not_stop_the_download_on_a_network_that_is_slower_than_mining() -> None:
    network = {"latency": 1, "latency_model": "lognormal", "loss": 0.2}
    chain = {"miners": 4, "interval": 0.851, "mining": "sampled", "bits": 1.67, "transactions": 0.059}
    sim = launch("pow", {**network, **chain}, 1613)
    sim.run(until=600)
    assert len({node.tree.id_at(20) for node in sim.agents}) == 1
