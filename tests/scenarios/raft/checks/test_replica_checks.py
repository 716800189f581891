"""The invariants that compare servers fail before those of Figure 3."""

import pytest

from scenarios.launch import launch
from tests.scenarios.raft import reported
from tests.support.planted import with_fault


@pytest.mark.parametrize(
    ("agent", "invariant"),
    [
        (reported.SnapshotOmitsSessions, "replicas-agree"),
        (reported.KeepsTruncatedConfiguration, "replicas-agree"),
        (reported.CommitsEarlierTerms, "commits-are-durable"),
        (reported.ChangesBeforeNoOp, "quorums-intersect"),
        (reported.KeepsMatchIndex, "followers-match"),
        (reported.ForgetsOnlyItsVote, "votes-are-durable"),
        (reported.KeepsLeaseDuringTransfer, "responses-are-current"),
    ],
)
def test_a_bug_is_exposed_no_later_than_by_its_consequence(agent: type, invariant: str) -> None:
    [report] = [report for report in reported.REPORTS if report.bug.agent is agent]
    sim = launch(with_fault(report.bug), report.params, report.seed, report.script)
    sim.run(until=3)
    broken = sim.invariant_checker.broken
    assert broken[invariant].index <= broken[report.invariant].index


def test_a_faulty_disk_is_outside_the_fault_model() -> None:
    script = "at 0s byzantine s1 forgets-vote\nat 1s crash s1\nat 1.1s restart s1\nat 1.1s crash s1"
    sim = launch("raft", {}, 0, script)
    sim.run(until=1.2)
    assert sim.agents[0].term == 0 and not sim.invariant_checker.broken
