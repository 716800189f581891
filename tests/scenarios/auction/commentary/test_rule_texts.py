"""The texts that spell a rule out, and so cannot call its owner, agree with that owner."""

from functools import partial

import pytest

from scenarios.auction.commentary.tutorials import SLOW_CLOCKS, STANDBY, TWO_MANAGERS, WINNERS_CRASH
from scenarios.auction.protocol import leases, messages, voter
from scenarios.auction.protocol.manager import reputation
from scenarios.auction.protocol.params import AuctionParams
from scenarios.auction.protocol.ranking import PROCUREMENT, SALE
from tests.support.stated_rules import assert_states, in_digits, passage_of
from tests.support.told_stories import start_demo

TASK_LEASE, LEADERSHIP_LEASE = AuctionParams().task_lease, AuctionParams().leadership_lease
passage = partial(passage_of, "auction")


def test_the_manual_states_the_rules_of_trust():
    failure, success, lowest = reputation.FAILURE_TRUST_FACTOR, reputation.SUCCESS_TRUST_FACTOR, reputation.MIN_TRUST
    bar = reputation.BAR_LEASES * TASK_LEASE.length
    assert_states(passage("**Trust.**"), "from 100%; a failure {}, a success {}", failure, success)
    assert_states(passage("**Barring.**"), "below {} for {}; then {}", lowest, bar, reputation.TRUST_AFTER_BAR)
    example = "a failure {}; at 50%, 1.27 counts as {}; below {} for {} leases"
    assert_states(passage("`barred`"), example, failure, PROCUREMENT.weighted(1.27, 0.5), lowest, reputation.BAR_LEASES)


def test_the_manual_states_the_rules_of_the_leases():
    assert_states(
        passage("*lease*"), "c-01 for {}; c-01 reports every {}", TASK_LEASE.length, TASK_LEASE.report_interval
    )
    assert_states(passage("`RenewDeadline`"), "m-1 stops after {} leases", leases.RENEW_DEADLINE_LEASES)


def test_the_tutorials_spell_out_the_right_times():
    assert_states(in_digits(WINNERS_CRASH.watch), "the leases expire after {}", TASK_LEASE.length)
    for tutorial in (STANDBY, TWO_MANAGERS):
        assert_states(in_digits(tutorial.steps[0].seen), "a heartbeat every {}", LEADERSHIP_LEASE.heartbeat_interval)
    short_lease = AuctionParams(**SLOW_CLOCKS.params).task_lease
    assert_states(in_digits(SLOW_CLOCKS.steps[0].seen), "must stop after {}", short_lease.expiry(0))


def test_the_rule_of_a_vote_request_states_the_voters_limits():
    limits = voter.MAX_UNUSED_GRANTS, voter.UNUSED_GRANT_LEASES
    assert_states(in_digits(messages.Claim.display.rule), "after {} unused votes, it waits for {} leases", *limits)
    assert LEADERSHIP_LEASE.silence_before_vote == LEADERSHIP_LEASE.length, 'the rule says "a full lease"'


@pytest.mark.parametrize("ranking", [SALE, PROCUREMENT])
def test_the_words_of_a_ranking_describe_its_decisions(ranking):
    amounts = {"lowest": 1.0, "highest": 2.0}
    assert ranking.prefers(amounts[ranking.best], amounts[ranking.worst])
    results = {"×": 1.5, "multiplies": 1.5, "÷": 6.0, "divides": 6.0}
    assert ranking.weighted(3.0, 0.5) == results[ranking.weight_sign] == results[ranking.weight_verb]
    assert ranking.unweighted(3.0, 0.5) == results[ranking.unweight_sign]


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
