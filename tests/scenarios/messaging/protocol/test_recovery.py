"""Recovery from lost messages: the broker's polls, late workers, and expired requests."""

import pytest

from engine.base.duration import SECOND
from engine.runtime.events import MESSAGE
from engine.simulation import Simulation
from scenarios.messaging.protocol import messages
from scenarios.messaging.protocol.broker import POLLING_PERIOD, Broker
from scenarios.messaging.protocol.endpoint import Endpoint
from tests.scenarios.messaging.support import play
from tests.support.demos import demo
from tests.support.handlers import agent_named, expire, receive, started_run, types_of
from tests.support.invariants import violations


def count_polls(sim: Simulation, seconds: float) -> int:
    """Run for `seconds`, and return the number of polls in that time."""
    first = sim.events
    sim.run(until=sim.seconds + seconds)
    assert sim.events - first < sim.trace_capacity
    return sum(isinstance(event[MESSAGE], messages.Poll) for event in sim.trace.ring.after(first))


def broker_with_tasks(count: int) -> tuple[Broker, list[messages.Id]]:
    """Return a broker with two workers, and the ids of `count` tasks that it has received."""
    sim = started_run("messaging", pattern="queue", agents=2, rate=0)
    broker, producer = agent_named(sim, "b-1"), agent_named(sim, "a-01")
    tasks = [producer.new_message(messages.ANY_RECEIVER, "a task") for _ in range(count)]
    for task in tasks:
        receive(broker, producer.id, task)
    return broker, [task.id for task in tasks]


@pytest.mark.integration
@pytest.mark.parametrize("seed", [1, 2])
def test_the_queue_keeps_up_at_the_loss_of_the_demo(seed: int) -> None:
    sim = demo("messaging", seed, pattern="queue")
    sim.run(until=240)
    metrics = sim.metrics()
    assert metrics["delivered"] >= 0.98 * metrics["sent"]
    assert metrics["latency_p50"] < 1
    assert metrics["duplicates"] > 0  # A lost report still makes its task run again.
    assert not violations(sim)


@pytest.mark.parametrize("script", ["at 5s crash a-01\nat 20s restart a-01", "at 5s partition b-1 > a-01\nat 20s heal"])
def test_a_worker_that_missed_a_task_gets_its_share_again(script: str) -> None:
    sim = play(60, script=script, pattern="queue", agents=4, rate=0.1)
    assert sim.metrics()["redelivered"]
    before = [len(worker.received) for worker in sim.alive(Endpoint)]
    sim.run(until=180)
    shares = [len(worker.received) - count for worker, count in zip(sim.alive(Endpoint), before, strict=True)]
    assert min(shares) >= max(shares) - 1 >= 8


def test_the_broker_polls_only_for_a_while_after_a_visibility_timeout() -> None:
    sim = demo("messaging", pattern="queue", loss=0)
    assert count_polls(sim, 20) == 0
    sim.apply("drop task")
    assert count_polls(sim, (POLLING_PERIOD + 2) * sim.params.visibility_timeout_us / SECOND) > 0
    assert count_polls(sim, 20) == 0


def test_the_broker_stops_polling_a_worker_that_has_left() -> None:
    sim = play(100, script="at 5s crash a-01", pattern="queue", agents=4, rate=0.1)
    assert count_polls(sim, 20) > 0
    sim.apply("leave a-01")
    sim.run(until=101)
    assert count_polls(sim, 20) == 0


def test_an_idle_worker_gets_the_next_task_while_the_lost_one_stays_hidden() -> None:
    broker, (lost, _, waiting) = broker_with_tasks(3)
    [task] = receive(broker, 0, messages.Idle((lost,)))
    assert task.id == waiting
    assert lost in broker.assigned
    expire(broker, ("requeue", lost))
    assert list(broker.queue) == [lost]
    assert not broker.late_workers
    assert not broker.lost_tasks


def test_a_reply_to_an_earlier_poll_frees_no_slot() -> None:
    broker, (first, *_) = broker_with_tasks(4)
    assert types_of(receive(broker, 0, messages.Done(first))) == [messages.Task]
    assert receive(broker, 0, messages.Idle((first,))) == []


def test_only_an_idle_worker_replies_to_a_poll() -> None:
    sim = started_run("messaging", pattern="queue", rate=0)
    worker, broker = agent_named(sim, "a-01"), sim.ids["b-1"]
    task = worker.new_message(messages.ANY_RECEIVER, "a task").convert_to(messages.Task)
    poll = messages.Poll((task.id,))
    assert receive(worker, broker, poll) == [messages.Idle((task.id,))]
    receive(worker, broker, task)
    assert receive(worker, broker, poll) == []


def test_an_exactly_once_worker_repeats_its_report_when_polled() -> None:
    sim = started_run("messaging", pattern="queue", rate=0, delivery="exactly-once")
    worker, broker = agent_named(sim, "a-01"), sim.ids["b-1"]
    finished, lost = (worker.new_message(messages.ANY_RECEIVER, "a task").convert_to(messages.Task) for _ in range(2))
    receive(worker, broker, finished)
    expire(worker, "finish task")
    assert receive(worker, broker, messages.Poll((finished.id, lost.id))) == [messages.Done(finished.id)]
    assert receive(worker, broker, messages.Poll((lost.id,))) == [messages.Idle((lost.id,))]


@pytest.mark.integration
@pytest.mark.parametrize("seed", [1, 2])
def test_a_lost_report_rarely_reruns_a_task_of_an_exactly_once_queue(seed: int) -> None:
    sim = demo("messaging", seed, pattern="queue", delivery="exactly-once")
    sim.run(until=240)
    metrics = sim.metrics()
    assert metrics["delivered"] >= 0.98 * metrics["sent"]
    assert metrics["duplicates"] <= 0.01 * metrics["sent"]
    assert not violations(sim)


def test_an_expired_request_is_no_longer_pending() -> None:
    sim = demo("messaging", pattern="request", ttl=1)
    sim.run(until=60)
    assert sim.metrics()["expired"] > 0
    pending = [request for endpoint in sim.alive(Endpoint) for request in endpoint.pending_requests.values()]
    assert [request for request in pending if request.born < 55 * SECOND] == []
