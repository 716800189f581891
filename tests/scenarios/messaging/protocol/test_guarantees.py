"""The delivery guarantees hold under load, and the metrics and invariants report what went wrong."""

import pytest

from scenarios.messaging.protocol import endpoint, messages, notes, pipeline
from scenarios.messaging.protocol.id_bitmap import IdBitmap
from tests.scenarios.messaging.support import event_text, notes_of, play
from tests.support.invariants import violations

# Deduplication


def test_an_id_bitmap_is_exact_and_compact():
    ids = IdBitmap()
    assert all(ids.add((1, number, 0)) for number in range(2, 10_000, 2))
    assert not ids.add((1, 2, 0))
    assert (1, 9_998, 0) in ids
    assert not any(id in ids for id in [(1, 3, 0), (1, 2, 1), (2, 2, 0), (1, -2, 0), (1, 10**30, 0)])
    assert len(ids) == 4_999
    assert len(ids.blocks) == 40


def test_a_retry_is_recognized_after_thousands_of_other_messages():
    sim = play(2, script="at 1s tell a-01 a-02 first", delivery="exactly-once", rate=0)
    [delivery] = notes_of(sim, notes.Delivered)
    for number in range(2, 5000):
        sim.agent(1).received.add((0, number, 0))
    sim.agent(1).on_message(0, delivery.letter)
    assert [duplicate.acted for duplicate in notes_of(sim, notes.Duplicate)] == [False]
    assert not violations(sim)


@pytest.mark.slow
def test_exactly_once_holds_under_load_and_loss():
    sim = play(9, script="at 0s loss 30%", delivery="exactly-once", agents=2, rate=600)
    assert sim.metrics()["duplicates"] > 1000
    assert not violations(sim)


def test_a_request_is_not_processed_again_after_its_response_was_evicted():
    script = "at 1s partition a-02 > a-01\nat 1s ask a-01 a-02 tea"
    sim = play(1.2, script=script, delivery="exactly-once", rate=0)
    sim.agent(1).answers.clear()
    sim.apply("heal")
    sim.run(until=3)
    assert [answer.text for answer in notes_of(sim, notes.Answered)] == [endpoint.RESPONSE_EVICTED]


def test_an_order_that_the_aggregator_evicts_becomes_a_dead_letter(monkeypatch):
    monkeypatch.setattr(pipeline, "MAX_INCOMPLETE_ORDERS", 2)
    sim = play(5, script="at 0s crash coffee-words", steps=True, agents=2, rate=2)
    assert sim.metrics()["dead_lettered"] > 2
    assert not violations(sim)


# nothing-forgotten


def test_a_lost_message_is_reported_at_once_and_for_good():
    script = "at 0s partition a-01 | *\nat 1s tell a-01 a-02 hello\nat 5s leave a-01"
    sim = play(4, script=script, rate=0)
    assert not violations(sim)
    expected = {"nothing-forgotten": "1 message lost without a dead letter, first a-01's message 1"}
    sim.run(until=6)
    assert violations(sim) == expected
    for _ in range(5000):  # more notes than the trace keeps
        sim.note(1, notes.Connected(2))
    sim.run(until=240)
    assert violations(sim) == expected


def test_a_message_of_a_crashed_sender_is_overdue_until_the_sender_restarts():
    script = "at 0s partition a-01 | *\nat 1s tell a-01 a-02 hello\nat 2s crash a-01\nat 3s heal"
    sim = play(200, script=script, rate=0)
    assert violations(sim) == {"nothing-forgotten": "1 message overdue, first a-01's message 1"}
    sim.apply("restart a-01")
    sim.run(until=202)
    assert not violations(sim)


@pytest.mark.parametrize(
    ("params", "down"),
    [({"pattern": "queue"}, "b-1"), ({"steps": True}, "router"), ({"steps": True}, "splitter"), ({}, "a-02")],
    ids=str,
)
def test_a_message_that_expires_on_any_hop_is_not_forgotten(params, down):
    sim = play(20, script=f"at 0s crash {down}", ttl=1, agents=2, rate=0.3, **params)
    assert sim.metrics()["expired"] > 0
    assert not violations(sim)


def test_a_backlog_is_not_forgotten():
    assert not violations(play(200, pattern="queue", agents=2, rate=0.05, work=500))


def test_a_subscriber_keeps_its_subscription_after_a_dead_letter():
    script = "at 1s crash a-02\nat 2s publish a-01 news/trade one\n"
    script += "at 40s publish a-01 news/trade two\nat 41s restart a-02"
    sim = play(60, script=script, pattern="pubsub", delivery="exactly-once", agents=2, rate=0)
    assert [delivery.letter.text for delivery in notes_of(sim, notes.Delivered)] == ["two"]
    assert (sim.metrics()["sent"], sim.metrics()["dead_lettered"]) == (2, 1)


# Tasks that run twice


@pytest.mark.parametrize("delivery", ["at-least-once", "exactly-once"])
def test_every_repeated_run_of_a_task_counts_as_a_duplicate(delivery, monkeypatch):
    runs: list[messages.Id] = []
    finish_task = endpoint.Endpoint.finish_task

    def record_run(worker):
        runs.append(worker.tasks[0][1].id)
        finish_task(worker)

    monkeypatch.setattr(endpoint.Endpoint, "finish_task", record_run)
    sim = play(60, pattern="queue", delivery=delivery, loss=0.3, agents=4, rate=0.1)
    assert sim.metrics()["duplicates"] == len(runs) - len(set(runs)) > 0
    assert sim.metrics()["delivered"] <= len(set(runs))
    assert not violations(sim)


@pytest.mark.parametrize("delivery", ["at-least-once", "exactly-once"])
def test_a_task_that_outlasts_the_visibility_timeout_runs_twice(delivery):
    params = {"pattern": "queue", "delivery": delivery, "work": 2, "rate": 0.03}
    short = play(40, visibility_timeout=0.9, **params)
    assert short.metrics()["duplicates"] >= short.metrics()["delivered"] > 0
    assert "again: it had already been run." in event_text(short)
    assert not violations(short)
    assert play(40, visibility_timeout=4, **params).metrics()["duplicates"] == 0


def test_the_default_visibility_timeout_allows_for_a_slow_network():
    metrics = play(100, pattern="queue", latency=5, agents=3, rate=0.05).metrics()
    assert metrics["delivered"] > 5
    assert metrics["redelivered"] == 0
