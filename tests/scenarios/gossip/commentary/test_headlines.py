"""The status line of a gossip run with warnings about a peer."""

from itertools import groupby

import pytest

from engine.base.duration import SECOND
from engine.base.viewdata.status_text import RoutineHeadline
from scenarios.gossip.commentary.headlines import WARNINGS_RANK
from scenarios.gossip.commentary.why.hooks import REASONS
from swarmscope import simulate
from tests.support.stop_facts import names_in, numbers_in
from tests.support.told_stories import start_demo


@pytest.mark.integration
@pytest.mark.parametrize(
    ("command", "until", "expected"),
    [("crash a-0[6-9],a-1*", 21, [4]), ("freeze a-0[6-9],a-1*", 21, [4]), ("leave a-05", 90, [])],
)
def test_only_running_agents_whose_distrust_has_not_expired_avoid_a_peer(command, until, expected) -> None:
    params = {"agents": 12, "fanout": 2, "update_interval": 6, "share_reputation": True}
    sim = simulate("gossip", params, 1, until, script=f"at 1s byzantine a-05 silent\nat 20s {command}")
    texts = [line.texts[-1] for line in REASONS.plain_headlines(sim) if line.rank == WARNINGS_RANK]
    assert [count for text in texts if names_in(text) == ["a-05"] for count in numbers_in(text)] == expected


@pytest.mark.integration
@pytest.mark.parametrize(("params", "phases"), [({}, 2), ({"mode": "pull"}, 2), ({"protocol": "rumour", "k": 5}, 3)])
def test_the_line_of_a_healthy_run_changes_only_with_the_phase_of_the_update(params, phases) -> None:
    driver, lines = start_demo("gossip", 7, update_interval=600.0, **params), []
    for step in range(1, 60):
        driver.go_to_time(step * SECOND // 4)
        lines += REASONS.plain_headlines(driver.sim)
    assert all(isinstance(line, RoutineHeadline) for line in lines) and len(list(groupby(lines))) == phases
