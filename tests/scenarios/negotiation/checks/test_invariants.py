"""Each invariant fails when the protocol or its assumptions are broken."""

import pytest

from scenarios.negotiation.protocol.bargaining import Bargainer
from tests.scenarios.negotiation.planted import DropsProbes, ForgetsTable, SkipsSafetyCheck
from tests.scenarios.negotiation.support import TABLE, not_holding, run
from tests.support.planted import Planted, with_fault

ONE_UNIT = {"policy": "first-come", "capacity": "1", "demands": "1,0"}


def planted(agent):
    return with_fault(Planted("negotiation", agent))


@pytest.mark.parametrize(("drift", "violated"), [("+30%", set()), ("+200%", {"no-over-allocation"})])
def test_an_owner_whose_clock_is_far_too_fast_over_allocates(drift, violated):
    script = f"at 0s skew A {drift}\nat 1s request p1 1\nat 2s partition p0 | *"
    assert not_holding(run(script, until=10, **ONE_UNIT)) == violated


def test_an_owner_that_forgets_its_table_over_allocates():
    script = "at 1s crash A\nat 1.1s restart A\nat 1.2s request p1 1"
    assert not_holding(run(script, until=2, scenario=planted(ForgetsTable), **ONE_UNIT)) == {"no-over-allocation"}


def test_a_banker_without_the_safety_check_becomes_unsafe_and_deadlocks():
    sim = run(until=5, scenario=planted(SkipsSafetyCheck), **TABLE, policy="banker")
    assert not_holding(sim) == {"safe-state", "deadlocks-end", "jobs-finish"}
    assert sim.metrics()["deadlocks"] == 1


def test_a_deadlock_remains_if_probes_are_dropped():
    assert "deadlocks-end" in not_holding(run(until=10, scenario=planted(DropsProbes), **TABLE))


def test_a_hoarder_keeps_the_others_from_finishing_until_it_is_honest():
    sim = run("at 0s byzantine p0 hoarder", until=30, agents=2, jobs=2, capacity="1")
    assert not_holding(sim) == {"jobs-finish"}
    sim.apply("byzantine p0 honest")
    sim.finish()
    assert not not_holding(sim)


def test_an_endless_run_reports_only_overdue_jobs():
    sim = run("at 0s byzantine p0 hoarder", until=5, agents=2, jobs=0, capacity="1", hold=0.1, lease=1)
    assert not not_holding(sim)
    sim.run(until=20)
    assert not_holding(sim) == {"jobs-finish"}


@pytest.mark.parametrize("jobs", [0, 1])
def test_two_greedy_bargainers_never_agree(jobs):
    assert not_holding(run("at 0s byzantine * greedy", until=20, mode="bargaining", jobs=jobs)) == {"bargainers-agree"}


def test_an_altered_offer_makes_the_bargainers_disagree_on_the_division(monkeypatch):
    respond = Bargainer.respond
    monkeypatch.setattr(Bargainer, "respond", lambda self, sender, offer: respond(self, sender, offer.but(share=0.5)))
    assert not_holding(run(mode="bargaining")) == {"same-division"}
