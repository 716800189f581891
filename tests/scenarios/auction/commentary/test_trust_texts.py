"""The texts about trust agree with the manager's constants."""

from pathlib import Path

import pytest

from scenarios.auction.protocol.manager import reputation
from scenarios.auction.protocol.params import AuctionParams
from tests.support.told_stories import start_demo

MANUAL = Path(__file__).parents[4] / "docs" / "scenarios" / "auction.md"


@pytest.mark.parametrize(
    "claim",
    [
        f"returned task multiplies the trust by {reputation.FAILURE_TRUST_FACTOR:g}.",
        f"trust in the contractor by {reputation.FAILURE_TRUST_FACTOR:g}.",
        f"Each completed task multiplies it by {reputation.SUCCESS_TRUST_FACTOR:g},",
        f"A contractor below {reputation.MIN_TRUST:.0%} is barred",
        f"barred for {reputation.BAR_LEASES * AuctionParams().lease:g} seconds",
        f"returns with {reputation.TRUST_AFTER_BAR:.0%} trust",
    ],
)
def test_the_manual_states_the_rules_of_trust(claim):
    assert claim in " ".join(MANUAL.read_text(encoding="utf-8").split())


@pytest.mark.integration
def test_the_trust_after_a_bar_does_not_depend_on_the_factor_of_a_failure(monkeypatch):
    monkeypatch.setattr(reputation, "FAILURE_TRUST_FACTOR", 0.1)
    sim = start_demo("auction", 1, "at 5s crash state:working; at 10s restart *").sim
    leader = sim.agents[sim.ids["m-1"]]
    sim.run(until=10)
    barred = next(iter(leader.reputation.barred))
    assert leader.reputation.trust[barred] == 0.1
    while barred in leader.reputation.barred:
        sim.step()
    assert leader.reputation.trust[barred] == reputation.TRUST_AFTER_BAR
