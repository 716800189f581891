"""Looking ahead in a copy of a run."""

from engine.base.duration import MILLISECOND
from engine.runtime.liveness.follow_up import Conclusion
from engine.runtime.liveness.outlook import look_ahead
from tests.support.engine import puppet_run


def test_looking_ahead_finds_when_the_run_settles_and_does_not_change_the_run():
    sim = puppet_run()
    sim.agents[0].ctx.send(1, "fame")
    assert look_ahead(sim, 100)[:2] == (Conclusion.SETTLED, MILLISECOND)
    assert (sim.now, sim.agents[1].fame) == (0, 0)


def test_looking_ahead_ignores_scheduled_commands():
    sim = puppet_run()
    sim.schedule("at 1s tell p-1 fame")
    assert look_ahead(sim, 100).outcome is Conclusion.STUCK


def test_a_failure_ends_the_look_ahead_only_if_events_are_watched():
    sim = puppet_run()
    sim.agents[0].ctx.send(1, "stumble")
    outlook = look_ahead(sim, 100, watched_events=100)
    assert (outlook.outcome, outlook.time, outlook.failure) == (
        Conclusion.FAILED,
        MILLISECOND,
        "p-2 raises an exception",
    )
    assert look_ahead(sim, 100).outcome is Conclusion.STUCK
