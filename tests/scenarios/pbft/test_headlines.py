"""The status line during a view change that cannot succeed."""

from __future__ import annotations

from scenarios.pbft.headlines import headlines
from tests.support.handlers import expire, started_run


def test_a_silent_next_primary_is_named() -> None:
    sim = started_run("pbft", rate=0)
    sim.apply("byzantine r1 silent")
    for backup in sim.agents[2:4]:
        expire(backup, "progress")
    [headline] = headlines(sim)
    assert headline.texts[0].startswith("Next primary r1 is silent")
