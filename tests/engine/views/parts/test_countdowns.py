"""Timers and deadlines as countdowns in true time."""

import pytest

from engine.base.duration import SECOND
from engine.base.viewdata.main_view import Countdown
from engine.views.parts.countdowns import deadline_countdown, timeout_countdown, timer_countdown
from tests.support.engine import puppet_run


def agent_with_timer():
    """Return an agent at 2 s, whose timer `lease` runs from 0 s to 5 s."""
    sim = puppet_run()
    sim.agents[0].ctx.set_timer("lease", 5 * SECOND)
    sim.run(until=2)
    return sim.agents[0]


def test_only_a_running_timer_has_a_countdown():
    agent = agent_with_timer()
    assert timer_countdown(agent, "lease") == Countdown(3 * SECOND, 5 * SECOND)
    assert timer_countdown(agent, "other") is None and timeout_countdown(agent, "other", 0, SECOND) is None


@pytest.mark.parametrize(("end", "remaining"), [(5, 4), (0, 0)])
def test_a_fast_clock_reaches_a_deadline_sooner_and_a_past_deadline_has_no_time_left(end, remaining):
    agent = puppet_run().agents[0]
    agent.ctx.drift = 250_000
    assert deadline_countdown(agent, (end - 10) * SECOND, end * SECOND) == Countdown(remaining * SECOND, 8 * SECOND)


def test_a_heartbeat_moves_the_timeout_beyond_its_timer():
    assert timeout_countdown(agent_with_timer(), "lease", SECOND, 5 * SECOND) == Countdown(4 * SECOND, 5 * SECOND)


def test_after_the_timeout_the_countdown_is_that_of_the_retry_timer():
    assert timeout_countdown(agent_with_timer(), "lease", SECOND, SECOND // 2) == Countdown(3 * SECOND, 5 * SECOND)
