"""A single run says what its goal or its horizon has cut off, and does not pass if that matters."""

import pytest

from engine.runtime.liveness.endings import work_in_flight
from engine.runtime.observers.evidence import evidence_of_run
from swarmscope import Role, Scenario, liveness, safety, simulate
from tests.support.deposits import Deposits
from tests.support.slow_and_stuck import Copied, Copy, LateReply, Poller, PollParams, Reconcile, Searching


def problem(kind, script="", until=None, **params):
    return simulate(kind, params, 0, until, script=script).evidence()["inconclusive"]


def test_a_run_that_the_horizon_cuts_names_the_time_that_it_needs():
    assert problem(Copy, size=60).endswith("still working at the horizon of 60s; raise horizon, or add --until 126s")
    assert problem(Copy, until=126, size=60) is None


def test_a_run_that_only_polls_is_stuck():
    assert "so the run is stuck" in problem(Copy, size=5, bug="last-page", backoff=2)


def test_a_stuck_run_without_a_safety_invariant_gets_one_short_piece_of_advice():
    class Unfinished(Scenario):
        """Nothing is ever copied."""

        name = title = "unfinished"
        Params = PollParams
        roles = (Role("mirror", Poller, 1), Role("origin", Searching, 1))

        @liveness
        def complete(self, sim):
            """Every page is eventually copied."""
            return ", ".join(f"page {page}" for page in range(500))

    text = problem(Unfinished)
    assert "(page 0, page 1," in text and "page 99" not in text
    assert text.endswith("does not help, so the run is stuck")


def test_a_violation_after_the_goal_prevents_a_pass_and_leaves_the_run_as_it_is():
    sim = simulate(LateReply)
    before = sim.events, sim.digest
    assert sim.evidence()["inconclusive"].endswith("one-outcome is violated at 2.08s; add --until 3s to see that")
    assert (sim.events, sim.digest) == before and not sim.invariant_checker.broken


def test_work_in_flight_at_the_goal_is_named():
    assert work_in_flight(simulate(LateReply)).endswith("(1 job); add --until 3s to continue it")
    assert work_in_flight(simulate(Copy)) == ""


@pytest.mark.integration
@pytest.mark.parametrize("until", [60, 67.5])  # the invariant holds at the first time, and is pending at the second
def test_a_run_that_never_settles_does_not_pass(until):
    script = "at 3s crash device\nat 4s restart device"
    assert "keeps failing again" in problem(Reconcile, script, until, bug="restart")
    assert problem(Reconcile, script, until) is None


def test_a_run_without_events_is_stuck_and_mentions_a_fault_only_if_one_is_active():
    partition = "at 0s partition bank | *"
    assert problem(Deposits, partition).endswith("no event is left, so the run is stuck, and a fault is still active")
    assert problem(Deposits, f"{partition}\nat 1s heal").endswith("no event is left, so the run is stuck")


def test_a_violation_after_the_horizon_is_reported_with_the_time_that_shows_it():
    class Short(Copy):
        horizon = 3.0

        @safety(Copied)
        def in_range(self, sim, noted, memory):
            """Only the first page is copied."""
            return "no such page" if noted.data.page else ""

    text = problem(Short)
    assert "the horizon of 3s, and in-range is violated at 4." in text and text.endswith("add --until 5s to see that")


@pytest.mark.parametrize("bug", ["none", "last-page"])
def test_a_run_that_its_scenario_ends_early_passes_unless_it_is_stuck(bug):
    class Early(Copy):
        def finished(self, sim):
            return "one page is copied" if sim.agents[0].page else ""

    text = problem(Early, bug=bug, backoff=2)
    assert text is None if bug == "none" else text.endswith("so the run is stuck")


def test_an_invariant_that_fails_permanently_after_the_goal_prevents_a_pass():
    class OnePage(Copy):
        @liveness
        def complete(self, sim):
            """Exactly one page is eventually copied."""
            return "" if sim.agents[0].page == 1 else "wrong number of pages"

    assert problem(OnePage).startswith("the run stopped at its goal, but complete is pending again at ")


def test_a_run_that_cannot_be_copied_is_not_called_stuck():
    sim = simulate(Copy, {"size": 60})
    sim.agents[0].callback = lambda: None
    assert sim.evidence()["inconclusive"].endswith("it is stuck or needs a longer --until")


def test_a_run_that_exercised_no_invariant_also_reports_its_horizon():
    sim = simulate(Copy, {"size": 1, "unit": 100})
    report = evidence_of_run(sim, sim.invariants()).report()
    assert "no safety invariant was exercised" in report and report.endswith("raise horizon, or add --until 101s")
