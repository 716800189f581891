"""The texts that spell a rule out, and so cannot call its owner, agree with that owner."""

from pathlib import Path

import pytest

from engine.base.duration import SECOND
from scenarios.auction.commentary.tutorials import SLOW_CLOCKS, STANDBY, TWO_MANAGERS, WINNERS_CRASH
from scenarios.auction.protocol import leases, messages, voter
from scenarios.auction.protocol.manager import reputation
from scenarios.auction.protocol.params import AuctionParams
from scenarios.auction.protocol.ranking import PROCUREMENT, SALE
from tests.support.told_stories import start_demo

MANUAL = Path(__file__).parents[4] / "docs" / "scenarios" / "auction.md"
NUMBERS = {1: "one", 2: "two", 3: "three", 4: "four"}
TIMES_A_SECOND = {SECOND: "every second", SECOND // 2: "twice a second"}
TASK_LEASE, LEADERSHIP_LEASE = AuctionParams().task_lease, AuctionParams().leadership_lease


def manual():
    return " ".join(MANUAL.read_text(encoding="utf-8").split())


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
    assert claim in manual()


def test_the_manual_states_the_rules_of_the_leases_and_the_weighting():
    assert f"belongs to c-01 for {NUMBERS[TASK_LEASE.length / SECOND]} seconds" in manual()
    assert f"reports its progress {TIMES_A_SECOND[TASK_LEASE.report_interval]}" in manual()
    assert f"After {NUMBERS[leases.RENEW_DEADLINE_LEASES]} leadership leases without an ack" in manual()
    assert f"at 50% a bid of 1.27 counts as {PROCUREMENT.weighted(1.27, 0.5):.2f}" in manual()


def test_the_tutorials_spell_out_the_right_times():
    assert f"{NUMBERS[TASK_LEASE.length / SECOND]} seconds later the leases expire" in WINNERS_CRASH.watch.lower()
    for tutorial in (STANDBY, TWO_MANAGERS):
        assert TIMES_A_SECOND[LEADERSHIP_LEASE.heartbeat_interval] in tutorial.steps[0].seen.lower()
    short_lease = AuctionParams(**SLOW_CLOCKS.params).task_lease
    assert f"must stop after {short_lease.expiry(0) / SECOND:g} s without a renewal" in SLOW_CLOCKS.steps[0].seen


def test_the_rule_of_a_vote_request_states_the_voters_limits():
    grants, wait = NUMBERS[voter.MAX_UNUSED_GRANTS], NUMBERS[voter.UNUSED_GRANT_LEASES]
    assert f"left {grants} votes in a row unused must wait for {wait} leases" in messages.Claim.display.rule
    assert LEADERSHIP_LEASE.silence_before_vote == LEADERSHIP_LEASE.length, 'the rule says "a full lease"'


@pytest.mark.parametrize("ranking", [SALE, PROCUREMENT])
def test_the_words_of_a_ranking_describe_its_decisions(ranking):
    amounts = {"lowest": 1.0, "highest": 2.0}
    assert ranking.prefers(amounts[ranking.best], amounts[ranking.worst])
    results = {"×": 1.5, "multiplies": 1.5, "÷": 6.0, "divides": 6.0}
    assert ranking.weighted(3.0, 0.5) == results[ranking.weight_sign] == results[ranking.weight_verb]
    assert ranking.unweighted(3.0, 0.5) == results[ranking.unweight_sign]
    winners = {"the lower id wins": 3, "the higher id wins": 5}
    assert ranking.rank({5: 1.0, 3: 1.0}, {})[0] == winners[ranking.describe_tie()]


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
