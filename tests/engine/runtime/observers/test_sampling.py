"""Exceptions in scenario code while metrics are sampled."""

import pytest

from swarmscope import Ratio, Simulation, metric
from tests.support.slow_and_stuck import Copy


def fail(*arguments):
    raise ValueError("no data")


class FailingSample(Copy):
    def sample(self, sim):
        return fail()


class FailingTheory(Copy):
    def theories(self, sim, metrics):
        return fail()


class FailingRatio(Copy):
    @metric(recent=Ratio(fail))
    def load(self, sim):
        """A constant load."""
        return 1


class FailingTail(Copy):
    def begin(self, sim):
        sim.sampler.keep_tail(fail)


@pytest.mark.parametrize("kind", [FailingSample, FailingTheory, FailingRatio, FailingTail])
def test_an_exception_in_a_sample_is_kept_and_does_not_change_the_run(kind):
    sampled, plain = Simulation(kind(), record=True), Simulation(kind())
    sampled.run(until=3)
    plain.run(until=3)
    assert str(sampled.sample_error) == "no data"
    assert not sampled.failures and sampled.digest == plain.digest
