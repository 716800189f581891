"""Each invariant fails when the protocol is broken."""

import pytest

from scenarios.interop.protocol.client import Client
from scenarios.launch import launch
from tests.scenarios.interop.planted import KeepsDeadSession, NewKeyPerAttempt, SkipsArtifact
from tests.scenarios.interop.support import IDLE, run
from tests.support.invariants import violated
from tests.support.planted import Planted, with_fault


@pytest.mark.parametrize(
    ("bug", "script", "invariant"),
    [
        (NewKeyPerAttempt, "at 0s byzantine tools drops-results", "at-most-once"),
        (SkipsArtifact, "at 0s byzantine agent-1 drops-artifacts", "results-match"),
        (KeepsDeadSession, "at 0.5s crash tools\nat 0.6s restart tools", "tasks-complete"),
    ],
)
def test_a_bug_violates_its_invariant(bug, script, invariant):
    script += "\nat 1s submit book-flight 2"
    assert not violated(run(script, until=10, **IDLE))
    assert violated(run(script, until=10, scenario=with_fault(Planted("interop", bug)), **IDLE)) == [invariant]


def test_a_client_that_skips_verification_believes_an_altered_description(monkeypatch):
    script = "at 0s byzantine agent-2 tampered"
    assert not violated(run(script, until=2, **IDLE))
    monkeypatch.setattr(Client, "trusts", lambda *_: True)
    assert violated(run(script, until=2, **IDLE)) == ["authentic-descriptions"]


def test_without_deduplication_a_repeated_execution_is_reported_but_is_not_a_violation():
    sim = run("at 0s byzantine tools drops-results", tasks=1, calls=1, deduplicate=False)
    [report] = [report for report in sim.invariants() if report["name"] == "at-most-once"]
    assert "reserve_seat ran twice for step 1 of order 1" in report["detail"]
    assert not violated(sim)


def test_an_endless_run_reports_only_overdue_orders():
    sim = run("at 1s crash tools", until=10, tasks=0, calls=1)
    assert not violated(sim)
    sim.run(until=25)
    assert "overdue" in sim.scenario.tasks_complete(sim)


def test_an_endless_run_reports_a_skill_without_an_agent():
    sim = run("at 0s crash agent-3", until=3, tasks=0)
    assert sim.scenario.tasks_complete(sim) == "no known agent offers pay-invoice"


@pytest.mark.parametrize("seed", [0, 1])
def test_repeated_acp_runs_count_as_repeated_executions(seed):
    sim = launch("interop", {"loss": 0.3, "tasks": 30}, seed)
    sim.finish()
    metrics = sim.metrics()
    assert metrics["repeated_executions"] == metrics["acp_runs"] - 10 > 0  # every third task is a translation
    assert all(report["holds"] for report in sim.invariants())
