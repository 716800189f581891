"""Each messaging pattern and delivery guarantee, with message loss and crashes."""

from collections import Counter
from typing import Any

import pytest

from engine.base.errors import CommandError
from engine.declarations.params import specs
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.messaging.protocol import messages, notes
from scenarios.messaging.protocol.broker import QUEUE_CAPACITY, Broker
from scenarios.messaging.scenario import Messaging
from tests.scenarios.messaging.support import event_text, notes_of, play
from tests.support.fidelity import agree, mean
from tests.support.invariants import violated, violations

pytestmark = pytest.mark.usefixtures("few_samples")

SOURCE = "Geometric retransmission"
PATTERNS = ("direct", "request", "pubsub", "broadcast", "queue")
DELIVERIES = ("at-most-once", "at-least-once", "exactly-once")


def experiment(name: str, seed: int = 1, **changed: Any) -> Simulation:
    spec = next(one for one in Messaging.experiments if one.name == name)
    sim = launch("messaging", {**spec.params, **changed}, seed, spec.script, record=True)
    sim.finish()
    return sim


def test_public_names_are_stable() -> None:
    assert [one.name for one in Messaging.metrics] == [
        "sent",
        "transmissions",
        "delivered",
        "duplicates",
        "expired",
        "dead_lettered",
        "redelivered",
        "latency_p50",
        "latency_p95",
        "hit_rate",
        "connections",
    ]
    wanted = "pattern delivery agents brokers rate timeout retries backoff ttl prefetch batch pool cache"
    assert {one.name for one in specs(Messaging.Params)} >= set(wanted.split())
    assert [one.name for one in Messaging.commands] == ["tell", "ask", "publish", "subscribe", "unsubscribe"]


# Delivery guarantees


@pytest.mark.integration
@pytest.mark.parametrize("pattern", PATTERNS)
@pytest.mark.parametrize("delivery", DELIVERIES)
def test_every_pattern_keeps_its_guarantee_under_loss_and_duplication(pattern: str, delivery: str) -> None:
    script = "at 1s loss 20%\nat 1s duplicate 20%\nat 4s crash a-02,b-1\nat 8s restart *\nat 20s loss 0%"
    params = {"retries": 50, "backoff": 1.0, "rate": 0.5}
    sim = play(40, script=script, pattern=pattern, delivery=delivery, **params)
    assert not violations(sim) and not sim.failures
    metrics = sim.metrics()
    acted = [one for one in notes_of(sim, notes.Duplicate) if one.acted]
    assert bool(acted) == (delivery == "at-least-once")
    if delivery == "at-most-once":
        assert 0 < metrics["delivered"] < 0.95 * metrics["sent"]
        assert metrics["dead_lettered"] == 0
    else:
        assert metrics["delivered"] >= 0.95 * metrics["sent"] - metrics["dead_lettered"]


@pytest.mark.fidelity
@pytest.mark.parametrize("loss", [0.1, 0.2, 0.4])
def test_copies_and_transmissions_follow_the_geometric_law(request: pytest.FixtureRequest, loss: float) -> None:
    sims = [play(60, seed, loss=loss, retries=1000, backoff=1.0, agents=30, rate=2.0) for seed in range(6)]
    metrics = [sim.metrics() for sim in sims]
    rows = [
        mean("transmissions per message", [one["transmissions"] / one["sent"] for one in metrics], 1 / (1 - loss) ** 2),
        mean(
            "deliveries per message",
            [(one["delivered"] + one["duplicates"]) / one["sent"] for one in metrics],
            1 / (1 - loss),
        ),
    ]
    agree(request, f"at least once, loss {loss}", rows)


def test_the_safety_invariants_can_fail() -> None:
    sim = play(5)
    message = notes_of(sim, notes.Delivered)[0].letter
    sim.scenario.params = type(sim.params)(delivery="exactly-once")
    sim.note(1, notes.Delivered(message, 1, 0))
    sim.note(1, notes.Duplicate(message.id, 1, acted=True))
    sim.note(1, notes.Delivered(message.but(id=(0, 99, 0)), 1, 0))
    assert violated(sim) == ["nothing-twice", "nothing-from-nowhere"]


# Patterns


def test_a_publication_reaches_subscribers_of_its_topic_or_a_matching_pattern() -> None:
    script = "at 1s subscribe a-02 tea/*\nat 1s subscribe a-03 tea/green\nat 3s publish a-01 tea/green good\n"
    script += "at 4s unsubscribe a-03 tea/green\nat 6s publish a-01 tea/green better"
    sim = play(10, script=script, pattern="pubsub", rate=0)
    deliveries = Counter((one.to, one.letter.text) for one in notes_of(sim, notes.Delivered))
    assert deliveries == {(1, "good"): 1, (2, "good"): 1, (1, "better"): 1}


@pytest.mark.integration
def test_subscriptions_survive_a_long_outage_and_the_latest_version_applies() -> None:
    script = "at 0s crash b-1\nat 2s subscribe a-03 zeb\nat 60s restart b-1\nat 80s publish a-01 zeb hi"
    assert [one.to for one in notes_of(play(90, script=script, rate=0), notes.Delivered)] == [2]
    script = "at 1s loss 100%\nat 2s subscribe a-03 zeb\nat 2200ms loss 0%\nat 2300ms unsubscribe a-03 zeb\n"
    sim = play(30, script=script + "at 20s publish a-01 zeb hi", rate=0)
    assert not notes_of(sim, notes.Delivered)


@pytest.mark.integration
def test_topics_survive_their_broker_and_drop_subscribers_that_left() -> None:
    script = "at 10s leave b-1\nat 10s leave a-03"
    sim = play(150, pattern="pubsub", brokers=2, rate=0.2, script=script, retries=2)
    late = [note for note in sim.trace.notes if note.time > 60_000_000]
    assert len([note for note in late if isinstance(note.data, notes.Delivered)]) > 20
    assert not [note for note in late if isinstance(note.data, notes.GivenUp)]


@pytest.mark.integration
def test_expired_tasks_are_not_assigned_and_each_task_counts_once() -> None:
    sim = play(40, pattern="queue", ttl=1, work=2)
    assert sim.metrics()["expired"] > 20
    assert sim.meters.percentile("latency", 0.95) < 6  # of the tasks that have run
    lossy = play(100, pattern="queue", loss=0.2, rate=0.3, work=2, prefetch=4).metrics()
    assert lossy["delivered"] <= lossy["sent"] and lossy["duplicates"] > 0


@pytest.mark.integration
def test_a_silent_responder_is_replaced() -> None:
    sim = play(100, pattern="request", delivery="at-most-once", script="at 20s leave a-02,a-04,a-05")
    late = [note for note in sim.trace.notes if isinstance(note.data, notes.Sent) and note.time > 50_000_000]
    assert late and not [note for note in late if note.data.to in (1, 3, 4)]


@pytest.mark.integration
def test_a_request_discovers_a_responder_and_responses_can_be_cached() -> None:
    plain, caching = play(60, pattern="request"), play(60, pattern="request", cache=6)
    assert notes_of(plain, notes.Discovered)
    assert plain.metrics()["hit_rate"] is None
    assert caching.metrics()["hit_rate"] > 0.8
    assert caching.metrics()["transmissions"] < 0.3 * plain.metrics()["transmissions"]


@pytest.mark.integration
def test_an_order_is_split_translated_and_reassembled() -> None:
    sim = play(20, steps=True, loss=0.1, retries=50)
    texts = {one.letter.text for one in notes_of(sim, notes.Delivered)}
    assert texts == {"tea x2 + coffee x1", "coffee x1 + tea x3", "tea x4", "tea x1 + coffee x1 + tea x2"}


@pytest.mark.integration
def test_the_sender_dead_letters_an_order_that_loses_a_part() -> None:
    script = "at 10s crash tea-words\nat 100s restart tea-words"
    sim = play(180, steps=True, delivery="exactly-once", rate=0.1, script=script)
    assert notes_of(sim, notes.GivenUp) and not violations(sim)
    metrics = sim.metrics()
    assert metrics["delivered"] + metrics["dead_lettered"] >= 0.97 * metrics["sent"]


@pytest.mark.integration
@pytest.mark.parametrize("edit", ["id=[99,1,0]", "born=99999999999999", "to=77", "parts=0", "expires=-5"])
@pytest.mark.parametrize("params", [{}, {"pattern": "queue"}, {"pattern": "request"}, {"steps": True}], ids=str)
def test_an_invalid_message_is_harmless(edit: str, params: dict[str, Any]) -> None:
    sim = launch("messaging", params, 0)
    while not (in_flight := [one[1] for one in sim.calendar if isinstance(one[5], messages.AppMessage)]):
        sim.step()
    sim.apply(f"edit m{in_flight[0]} {edit}")
    sim.run(until=40)
    assert not sim.failures
    assert sim.metrics()["delivered"] > 0.9 * sim.metrics()["sent"]


@pytest.mark.integration
def test_a_full_queue_rejects_tasks_without_losing_them() -> None:
    sim = play(6, pattern="queue", rate=10, work=1, retries=1000)
    [broker] = sim.alive(Broker)
    assert len(broker.queue) <= QUEUE_CAPACITY and broker.rejected
    assert len(notes_of(sim, notes.Full)) == 1
    assert sum(len(one.unacked) for one in sim.agents if not isinstance(one, Broker)) > 100  # type: ignore[attr-defined]
    assert not violations(sim)


@pytest.mark.integration
def test_batching_and_connection_pools_reduce_traffic() -> None:
    alone, together = (play(10, agents=2, rate=50, batch=size) for size in (1, 4))
    assert together.metrics()["transmissions"] < 0.7 * alone.metrics()["transmissions"]
    assert together.metrics()["delivered"] > 0.95 * together.metrics()["sent"]
    few, many = play(30, pool=1), play(30, pool=8)
    assert few.metrics()["connections"] > 3 * many.metrics()["connections"]
    assert few.metrics()["latency_p50"] > 1.5 * many.metrics()["latency_p50"]


@pytest.mark.integration
def test_an_expired_message_is_discarded() -> None:
    sim = play(20, ttl=0.2, script="at 2s latency 300ms")
    assert sim.metrics()["expired"] > 0
    assert max(note.time for note in sim.trace.notes if isinstance(note.data, notes.Delivered)) < 2_400_000


# Commands


def test_messages_from_commands_appear_in_the_events() -> None:
    sim = play(5, script='at 1s tell a-01 a-02 "tea is at four"\nat 2s ask a-03 a-01 "the price of tea"', rate=0)
    assert "a-02 receives “tea is at four” from a-01." in event_text(sim)
    assert "a-03 gets the response “the price of tea is up by" in event_text(sim)


@pytest.mark.parametrize(
    ("command", "words"),
    [
        ("tell b-1 a-01 hello", "b-1 only forwards messages"),
        ("tell a-02 a-01 hello", "a-02 is down; restart it first"),
        ("unsubscribe a-01 tea", "a-01 is not subscribed to 'tea'; its subscriptions: none"),
        (f"tell a-01 a-03 {'x' * 1001}", "has 1,001 characters; the limit is 1,000"),
    ],
)
def test_invalid_commands_are_refused_with_the_reason(command: str, words: str) -> None:
    sim = play(1, script="at 0s crash a-02")
    with pytest.raises(CommandError, match=words):
        sim.apply(command)


@pytest.mark.integration
def test_misbehaviours() -> None:
    without_acks = play(20, script="at 0s byzantine a-01 ungrateful", retries=2)
    assert {without_acks.names[one.peer] for one in notes_of(without_acks, notes.GivenUp)} == {"a-01"}
    assert play(20, script="at 0s byzantine a-01 stammerer").metrics()["duplicates"] > 10
    flooded = play(10, script="at 0s byzantine a-01 flooder")
    assert Counter(one.id[0] for one in notes_of(flooded, notes.Sent)).most_common(1)[0][0] == 0


# Experiments


@pytest.mark.parametrize("seed", range(3))
def test_the_two_generals_experiment_delivers_without_an_ack(seed: int) -> None:
    sim = experiment("two-generals", seed)
    assert [one.to for one in notes_of(sim, notes.Delivered)] == [1]
    [dead_letter] = notes_of(sim, notes.GivenUp)
    assert dead_letter.tries == 4
    assert "a-02 receives “we attack at dawn” from a-01." in event_text(sim)
    assert "It may still have arrived." in event_text(sim)


@pytest.mark.integration
def test_at_least_once_delivery_causes_duplicates() -> None:
    metrics = experiment("at-least-once").metrics()
    assert 0.15 < metrics["duplicates"] / metrics["sent"] < 0.35
    assert 1.4 < metrics["transmissions"] / metrics["sent"] < 1.7
    assert not [
        one for one in notes_of(experiment("at-least-once", delivery="exactly-once"), notes.Duplicate) if one.acted
    ]


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(3))
def test_a_slow_worker_with_a_high_prefetch_raises_tail_latency(seed: int) -> None:
    high, low = (experiment("hoarding", seed, **one).metrics() for one in ({}, {"prefetch": 1}))
    assert high["latency_p95"] > 2 * low["latency_p95"]
    assert high["latency_p95"] > 10 * high["latency_p50"]


@pytest.mark.integration
def test_a_broker_loses_nothing_in_a_crash() -> None:
    reliable, lost = (experiment("broker-crash", **one).metrics() for one in ({}, {"delivery": "at-most-once"}))
    assert reliable["delivered"] > 0.98 * reliable["sent"]
    assert lost["delivered"] < 0.9 * lost["sent"]


def test_the_event_names_the_worker_although_the_broker_records_it() -> None:
    sim = play(5, pattern="queue", delivery="exactly-once")
    done = next(one for one in notes_of(sim, notes.Delivered) if one.letter.told)
    assert done.sentence("b-1", sim.name_of).startswith(f"{sim.names[done.to]} completes")
