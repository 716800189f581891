"""Consumers keep up on a network that loses messages, because they then flush less often."""

import pytest

from scenarios.streams.protocol.consumer import LOSSY_FLUSH_TICKS, Consumer
from tests.support.demos import assert_safe, demo
from tests.support.handlers import agent_named, started_run


@pytest.mark.integration
def test_the_demo_keeps_up_at_10_percent_loss():
    sim = demo("streams", loss=0.1)
    sim.run(until=120)
    metrics = sim.metrics()
    assert metrics["consumed"] >= 0.97 * metrics["produced"]
    assert metrics["latency_p95"] < 4
    assert metrics["lag"] < 40
    assert_safe(sim)


@pytest.mark.parametrize(("lossy_ticks", "ticks"), [(0, 1), (1, LOSSY_FLUSH_TICKS)])
def test_a_consumer_pauses_for_unacknowledged_results_later_after_a_loss(lossy_ticks, ticks):
    consumer = agent_named(started_run("streams"), "c-01")
    consumer.producer.buffered, consumer.producer.lossy_ticks = 1, lossy_ticks
    for _ in range(ticks):
        assert not consumer.is_flushing
        consumer.flush_if_due()
    assert consumer.is_flushing


@pytest.mark.integration
def test_consumers_return_to_the_usual_commit_interval_after_the_loss():
    sim = demo("streams", loss=0.1)
    sim.run(until=10)
    assert all(consumer.producer.lossy_ticks for consumer in sim.alive(Consumer))
    sim.apply("loss 0%")
    sim.run(until=45)
    assert not any(consumer.producer.lossy_ticks for consumer in sim.alive(Consumer))
