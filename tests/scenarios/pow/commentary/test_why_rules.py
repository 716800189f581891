"""Each rule that a reason states about mining, fork choice or payments has the numbers that a run shows."""

import pytest

from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.pow.commentary.why.agents import explain_stopped_miner
from scenarios.pow.commentary.why.branches import describe_lag, explain_reorg
from scenarios.pow.protocol import notes
from tests.scenarios.pow.support import branch_on, mine_blocks, quiet_run, receive_blocks
from tests.support.guilty_faults import history_of
from tests.support.handlers import timer_delay
from tests.support.moments import notes_of
from tests.support.stated_rules import assert_states, next_note, rule_of

pytestmark = pytest.mark.integration


def run_of(*script, **params):
    return history_of("pow", 1, list(script), 0, {"mining": "sampled", "miners": 4, "transactions": 0, **params})


def block_rate(node):
    """Return the blocks per µs of `node`, from the durations of many searches."""
    durations = []
    for _ in range(2_000):
        node.search.stop(node)
        node.mine()
        durations.append(timer_delay(node, "find"))
    return len(durations) / sum(durations)


def test_the_hashes_that_a_block_takes():
    sim = quiet_run(mining="real", bits=4, miners=2)  # sampled mining computes no hashes
    sim.run(until=100 * sim.params.interval)
    hashes = sum(node.hashes_done() for node in sim.agents) / len(notes_of(sim, notes.Mined))
    assert_states(rule_of(sim, notes_of(sim, notes.Found)[-1]), "One in {} hashes", hashes, within=4)


@pytest.mark.parametrize("share", [0.45, 0.55])
def test_a_miner_with_a_majority_finds_blocks_faster_than_the_rest(share):
    sim = quiet_run(f"hashpower miner-1 {share}", miners=2)
    rule = rule_of(sim, notes_of(sim, notes.Hashpower)[-1])
    own, other = map(block_rate, sim.agents)
    assert_states(rule, "{} of the total", own / (own + other), within=0.03)
    assert (share > 0.5) == (own > other), rule


def test_the_block_rate_after_a_crash_and_a_slowdown():
    sim = quiet_run(miners=2)
    initial = sum(map(block_rate, sim.agents))
    sim.apply("crash miner-2")
    sim.apply("slow miner-1 2x")
    rate, *_ = explain_stopped_miner(RunEvidence(sim), sim.agents[1])
    assert_states(rate.text, "{} of the initial total", block_rate(sim.agents[0]) / initial, within=0.03)


@pytest.mark.parametrize("gamma", [0, 0.5])
def test_a_switch_in_a_tie_by_an_unknown_rule_gets_only_the_facts(gamma):
    sim = quiet_run(gamma=gamma)
    node, peer = sim.agents[1:3]
    [first], [second] = branch_on(node, node.tree.tip, 1), branch_on(node, node.tree.tip, 1, miner=peer.id)
    receive_blocks(node, first)
    receive_blocks(peer, first)
    sim.run(until=sim.seconds + 0.01)
    receive_blocks(node, second)
    node.switch_to_tip(node.tree.records[second.id], peer.id)
    [switch] = explain_reorg(RunEvidence(sim), node, node.reorgs[-1])
    assert switch.facts and not switch.rule
    assert describe_lag(node, peer.tree, peer.tree.tip).rule == ""


@pytest.mark.parametrize("has_lower_id", [False, True])
def test_a_node_keeps_its_branch_in_a_tie_and_switches_to_more_work(has_lower_id):
    sim = quiet_run()
    node, peer = sim.agents[1:3]
    branches = [branch_on(node, node.tree.tip, 3), branch_on(node, node.tree.tip, 3, miner=peer.id)]
    (*own, _), rival = sorted(branches, key=lambda branch: branch[1].id, reverse=not has_lower_id)
    receive_blocks(node, *own)
    receive_blocks(peer, *rival[:2])
    rule = describe_lag(node, peer.tree, peer.tree.tip).text
    assert sim.params.fork_choice.describe_tie() in rule
    receive_blocks(node, *rival[:2])
    assert node.tree.tip == own[-1], rule

    receive_blocks(peer, rival[-1])
    rule = describe_lag(node, peer.tree, peer.tree.tip).text
    assert sim.params.fork_choice.describe_tie() not in rule
    receive_blocks(node, rival[-1])
    assert node.tree.tip == rival[-1], rule


@pytest.mark.parametrize(("intervals", "untimed"), [("all", 0), ("minus-one", 1)])
def test_the_duration_at_which_a_retarget_aims(intervals, untimed):
    run = run_of(retarget=6, retarget_intervals=intervals, latency=0.001)
    retarget = next_note(run, notes.Retarget)
    times = [0, *[one.time for one in notes_of(run.sim, notes.Mined)]]
    rule, took = rule_of(run.sim, retarget), times[-1] - times[untimed]
    assert_states(rule, "the last period took {}", took)
    assert_states(rule, "so that they take {}", took * retarget.data.after / retarget.data.before)


@pytest.mark.parametrize("change", ["hashpower miner-1 0.99", "slow * 50x"])
def test_the_period_and_the_largest_factor_of_a_retarget(change):
    run = run_of(f"at 0s {change}", retarget=5)
    retarget = next_note(run, notes.Retarget)
    rule, ratio = rule_of(run.sim, retarget), retarget.data.after / retarget.data.before
    assert_states(rule, "Every {} blocks, the difficulty adjusts", retarget.data.height)
    assert_states(rule, "by a factor of at most {}", max(ratio, 1 / ratio))


@pytest.mark.parametrize("confirmations", [2, 3])
def test_the_blocks_after_which_a_payment_counts_as_confirmed(confirmations):
    sim = quiet_run("pay miner-1 miner-2 5", confirmations=confirmations)
    rule, tree = rule_of(sim, notes_of(sim, notes.Pays)[-1]), sim.agents[0].tree
    while not sim.scenario.tx_confirmed(sim) and tree.tip.height < 10:
        mine_blocks(sim, 1)
    assert_states(rule, "confirmed after {} blocks, counting that one", tree.tip.height)


@pytest.mark.parametrize("confirmations", [2, 3])
def test_the_confirmations_after_which_a_merchant_ships(confirmations):
    run = run_of("at 0s hashpower miner-4 0.01", f"at 1s double-spend miner-4 miner-1 {confirmations}", premined=0)
    shipped = next_note(run, notes.Shipped)
    paid = next(one for one in notes_of(run.sim, notes.Included) if shipped.data.transfer in one.data.transfers)
    depth = run.sim.agents[shipped.agent].tree.tip.height - paid.data.height + 1
    assert_states(rule_of(run.sim, shipped), "ships at {} confirmations; paid at height {}", depth, paid.data.height)
