"""When a breakpoint is hit."""

import pytest

from swarmscope import CommandError, ScenarioError, metric, simulate
from tests.support.engine import puppet_run
from tests.support.slow_and_stuck import Copy


def test_a_breakpoint_is_hit_only_when_its_condition_becomes_true() -> None:
    sim, hits = puppet_run(), []
    sim.apply("crash p-1")
    sim.stops.wait_for("p-1 crashed", lambda hit: True)
    for command in ("heal", "restart p-1", "crash p-1", "heal"):
        sim.apply(command)
        hits.append(sim.stops.check())
    assert hits == [False, False, True, False]


def test_notes_count_from_the_last_hit() -> None:
    sim, hits = puppet_run(4), []
    sim.stops.wait_for("crash 2 times", lambda hit: True)
    for name in sim.names:
        sim.apply(f"crash {name}")
        hits.append(sim.stops.check())
    assert hits == [False, True, False, True]


def test_a_rewind_keeps_a_later_breakpoint_and_does_not_hit_it() -> None:
    sim = puppet_run()
    sim.apply("crash p-1")
    checkpoint = sim.checkpoint()
    sim.apply("restart p-1")
    sim.apply("stop when p-1 crashed")
    sim.restore(checkpoint)
    assert sim.stops.conditions == ["p-1 crashed"] and not sim.stops.check()


class FailingMetric(Copy):
    @metric
    def ratio(self, sim):
        """Raises while exactly one page has been copied."""
        return 1 / (1 - sim.agents[0].page)


METRIC_ERROR = "'ratio > 5' cannot be evaluated: copy: the metric ratio raised ZeroDivisionError"


def test_a_metric_that_raises_in_a_breakpoint_is_reported_and_does_not_change_the_run() -> None:
    sim = simulate(FailingMetric, script="stop when ratio > 5", until=1)
    with pytest.raises(ScenarioError, match=METRIC_ERROR):
        sim.finish()
    sim.apply("stop never")
    sim.finish()
    assert not sim.failures and sim.digest == simulate(FailingMetric).digest


@pytest.mark.parametrize("command", ["stop when ratio > 5", "when ratio > 5 crash origin"])
def test_a_condition_whose_metric_raises_is_refused(command: str) -> None:
    sim = simulate(FailingMetric, until=1)
    sim.run(until=3)
    with pytest.raises(CommandError, match=METRIC_ERROR):
        sim.apply(command)
    assert not (sim.stops or sim.pending or sim.failures)
