"""The status line during a view change that cannot succeed, and while a request is late."""

from engine.declarations.stories import obstacle_of
from scenarios.pbft.commentary.why.hooks import REASONS
from tests.support.demos import recorded_demo
from tests.support.handlers import expire, started_run
from tests.support.stop_facts import names_in


def test_a_silent_next_primary_is_named() -> None:
    sim = started_run("pbft", rate=0)
    sim.apply("byzantine r1 silent")
    for backup in sim.agents[2:4]:
        expire(backup, "progress")
    assert names_in(obstacle_of(sim).texts()[0]) == ["r1"]


def test_a_client_with_one_of_two_replies_is_named() -> None:
    (sim,) = recorded_demo("pbft", 17361, "at 1.65s loss 50%")
    sim.run(until=2.09)
    [headline] = REASONS.plain_headlines(sim)
    assert len(sim.agents[sim.ids["c-1"]].results) == 1 and names_in(headline.texts[-1]) == ["c-1"]
