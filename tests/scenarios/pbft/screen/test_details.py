"""The details of a sequence number count the votes that do not match a replica's pre-prepare."""

from scenarios.pbft.checks.faults import wrong_digest
from scenarios.pbft.protocol.messages import Prepare
from scenarios.pbft.screen.details import detail
from tests.scenarios.pbft.support import pre_prepare
from tests.support.handlers import receive, started_run


def test_a_vote_for_another_version_is_distinguished_from_a_false_vote() -> None:
    sim = started_run("pbft", rate=0, authentication="none")
    first, second = pre_prepare(), pre_prepare(timestamp=2)
    receive(sim.agents[1], 0, first)
    receive(sim.agents[2], 0, second)
    receive(sim.agents[1], 2, Prepare(0, 1, second.digest, 2))
    receive(sim.agents[1], 3, Prepare(0, 1, wrong_digest(first.digest), 3))
    details = detail(sim, "seq 1")
    assert details is not None
    [(text, tone)] = [line for line in details.lines if line[0].startswith("r1:")]
    assert text.endswith("; 1 vote for another version; 1 false vote") and tone == "warn"
