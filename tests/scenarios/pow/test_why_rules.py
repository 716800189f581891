"""Each rule that a reason of proof of work states has the numbers that a run shows."""

import pytest

from scenarios.pow import notes
from tests.support.guilty_faults import history_of
from tests.support.moments import notes_of
from tests.support.stated_rules import assert_states, next_note, rule_of

pytestmark = pytest.mark.integration


def run_of(*script, **params):
    return history_of("pow", 1, list(script), 0, {"mining": "sampled", "miners": 4, "transactions": 0, **params})


@pytest.mark.parametrize("change", ["hashpower miner-1 0.99", "slow * 50x"])
def test_the_period_and_the_largest_factor_of_a_retarget(change):
    run = run_of(f"at 0s {change}", retarget=5)
    retarget = next_note(run, notes.Retarget)
    rule, ratio = rule_of(run.sim, retarget), retarget.data.after / retarget.data.before
    assert_states(rule, "Every {} blocks, the difficulty adjusts", retarget.data.height)
    assert_states(rule, "by a factor of at most {}", max(ratio, 1 / ratio))


@pytest.mark.parametrize("confirmations", [2, 3])
def test_the_confirmations_after_which_a_merchant_ships(confirmations):
    run = run_of("at 0s hashpower miner-4 0.01", f"at 1s double-spend miner-4 miner-1 {confirmations}", premined=0)
    shipped = next_note(run, notes.Shipped)
    paid = next(one for one in notes_of(run.sim, notes.Included) if shipped.data.transfer in one.data.transfers)
    depth = run.sim.agents[shipped.agent].tree.tip.height - paid.data.height + 1
    assert_states(rule_of(run.sim, shipped), "A merchant ships when the payment has {} confirmations", depth)
