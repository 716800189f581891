"""Each rule that a reason states about an attack agrees with what the miners do. The attacker is miner-4."""

import pytest

from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.pow.commentary.why.agents import explain_miner
from scenarios.pow.commentary.why.attacks import explain_attack
from scenarios.pow.commentary.why.hooks import REASONS
from scenarios.pow.protocol import notes
from tests.scenarios.pow.support import branch_on, child_of, mine_blocks, quiet_run, receive_blocks
from tests.support.moments import notes_of
from tests.support.stated_rules import assert_states, rule_of, text_of

pytestmark = pytest.mark.integration

ATTACKER = 3
MAX_BLOCKS = 100


def attack_rule(sim):
    points = explain_attack(RunEvidence(sim), sim.agents[ATTACKER])
    return text_of(points)


def latest_rule(sim, kind):
    assert notes_of(sim, kind), f"The run has no {kind.__name__} note, but a reason says “{attack_rule(sim)}”"
    return rule_of(sim, notes_of(sim, kind)[-1])


def first_rule(sim, kind):
    """Return the first rule that explains the latest note of this `kind`, without its facts."""
    return next(iter(REASONS.rules[kind](RunEvidence(sim), notes_of(sim, kind)[-1]))).rule


def mine_until(sim, number, kind):
    """Make the miner with `number` find blocks until the run has a note of `kind`, and return how many it found."""
    for count in range(1, MAX_BLOCKS):
        mine_blocks(sim, number)
        if notes_of(sim, kind):
            return count
    raise AssertionError(f"The run has no {kind.__name__} note, but a reason says “{attack_rule(sim)}”")


def count_published(sim):
    """Return the number of the attacker's blocks that miner-1 has received."""
    return len(sim.agents[ATTACKER].mined_blocks.keys() & sim.agents[0].tree.records.keys())


def test_each_lead_of_a_selfish_miner_has_its_own_rule_and_its_published_blocks():
    def outcome(*finders):
        sim = quiet_run(attacker="selfish")
        mine_blocks(sim, *finders)
        return count_published(sim), first_rule(sim, notes.Revealed)

    tie, shrunk, grown, ahead = outcome(4, 1), outcome(4, 4, 1), outcome(4, 1, 4), outcome(4, 4, 4, 1)
    assert [published for published, _ in (tie, shrunk, grown, ahead)] == [1, 2, 2, 1]
    assert shrunk == grown and len({rule for _, rule in (tie, shrunk, ahead)}) == 3


def test_the_share_of_ties_in_which_a_node_switches_to_a_selfish_block():
    sim = quiet_run(attacker="selfish", gamma=0.8)
    node, ties = sim.agents[1], 200
    for _ in range(ties):
        parent = node.tree.tip
        receive_blocks(node, child_of(node, parent), child_of(node, parent, miner=ATTACKER))
    share = len(notes_of(sim, notes.LeftBranch)) / ties
    assert_states(latest_rule(sim, notes.Reorg), "with the probability gamma={}", share, within=0.09)


def test_a_switch_in_a_tie_keeps_its_reason_after_the_attack_ends():
    sim = quiet_run(attacker="selfish", gamma=1)
    mine_blocks(sim, 4, 1)
    during, *_ = explain_miner(RunEvidence(sim), sim.agents[1])
    sim.apply("byzantine miner-4 honest")
    after, *_ = explain_miner(RunEvidence(sim), sim.agents[1])
    assert after.rule == during.rule != ""


@pytest.mark.parametrize(("finders", "published"), [((4, 4, 1), 2), ((4, 1), 0)], ids=["ahead", "tied"])
def test_an_attacker_that_turns_honest_publishes_only_a_branch_with_more_work(finders, published):
    sim = quiet_run("double-spend miner-4 miner-1 6", gamma=0.5)
    mine_blocks(sim, *finders)
    sim.apply("byzantine miner-4 honest")
    sim.run(until=sim.seconds + 0.01)
    rule = latest_rule(sim, notes.Revealed if count_published(sim) else notes.Reorg)
    assert count_published(sim) == published, rule


def test_a_double_spender_pays_after_one_private_block():
    sim = quiet_run("double-spend miner-4 miner-1 2")
    rule = attack_rule(sim)
    assert mine_until(sim, 4, notes.DoubleSpend) == 1, rule


@pytest.mark.parametrize("confirmations", [2, 3])
def test_the_confirmations_after_which_a_leading_double_spender_publishes(confirmations):
    sim = quiet_run(f"double-spend miner-4 miner-1 {confirmations}")
    mine_blocks(sim, *[4] * 6)
    rules = [latest_rule(sim, notes.DoubleSpend), attack_rule(sim)]
    blocks = mine_until(sim, 1, notes.Revealed)
    for rule in [*rules, first_rule(sim, notes.DoubleSpendWins)]:
        assert_states(rule, "at {} confirmations", blocks)


def test_a_double_spender_with_a_confirmed_payment_publishes_at_a_lead_of_one_block():
    sim = quiet_run("double-spend miner-4 miner-1 2")
    mine_blocks(sim, 4, 1, 1, 1)
    rule = attack_rule(sim)
    assert_states(rule, "It is {} blocks behind, and sees {} confirmations", 2, 3)
    assert mine_until(sim, 4, notes.Revealed) == 3, rule


@pytest.mark.parametrize(("share", "confirmations"), [(0.1, 2), (0.25, 2), (0.1, 9)])
def test_the_deficit_at_which_a_double_spender_gives_up(share, confirmations):
    sim = quiet_run(f"hashpower miner-4 {share}", f"double-spend miner-4 miner-1 {confirmations}", premined=0)
    rules = [latest_rule(sim, notes.DoubleSpend), attack_rule(sim)]
    deficit = mine_until(sim, 1, notes.DoubleSpendEnds)
    for rule in [*rules, latest_rule(sim, notes.DoubleSpendEnds)]:
        assert_states(rule, "With {} of the hash power, miner-4 gives up when it is {} blocks behind", share, deficit)


def test_a_double_spender_with_half_of_the_hash_power_does_not_give_up():
    sim = quiet_run("hashpower miner-4 0.5", "double-spend miner-4 miner-1 2", premined=0)
    node, rule = sim.agents[ATTACKER], attack_rule(sim)
    receive_blocks(node, *branch_on(node, node.tree.tip, MAX_BLOCKS))
    assert not notes_of(sim, notes.DoubleSpendEnds), rule
