"""An agent that can send but receives nothing costs about as much as its crash, and works again after a heal."""

import pytest

from engine.declarations.work import work_of
from scenarios.launch import launch_side
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from scenarios.streams.queries.cluster import config_of
from tests.support.demos import assert_safe
from tests.support.handlers import agent_named

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("few_samples")]

SEED = 15540
HEFT = {"workload": "dag", "policy": "heft"}


def start(scenario, script, seed=SEED, side=0, **params):
    kind = find(scenario)
    sim = launch_side(kind, with_preset(kind, DEMO, params), seed, side)
    for line in script.split("; "):
        sim.apply(line)
    return sim


def work_between(sim, first, last):
    sim.run(until=first)
    before = work_of(sim).done
    sim.run(until=last)
    assert_safe(sim)
    return work_of(sim).done - before


def notes(sim, kind):
    return [note for note in sim.trace.notes if type(note.data).__name__ == kind]


@pytest.mark.parametrize("seed", [SEED, 1])
@pytest.mark.parametrize(
    ("scenario", "options", "senders", "agent", "at", "window"),
    [
        ("hierarchy", {}, "*", "w-2", 20, (60, 260)),
        ("hierarchy", {"subtasks": 4}, "*", "w-2", 20, (60, 160)),
        ("scheduling", HEFT, "*", "w-2", 10, (60, 260)),
        ("delegation", {"side": 0}, "scheduler", "w-2", 10, (60, 160)),
        ("delegation", {"side": 1}, "*,root,lead", "w-2", 10, (60, 160)),
        ("streams", {}, "*", "b-2", 5, (25, 45)),
        ("streams", {"brokers": 12}, "*", "b-02", 5, (15, 25)),
        ("streams", {}, "*", "c-02", 5, (25, 45)),
        ("streams", {"assignor": "cooperative-sticky"}, "*", "c-02", 5, (25, 35)),
        ("auction", {}, "*", "m-1", 10, (50, 120)),
    ],
)
def test_the_others_work_as_after_its_crash(scenario, options, senders, agent, at, window, seed):
    cut = work_between(start(scenario, f"at {at}s partition {senders} > {agent}", seed, **options), *window)
    crashed = work_between(start(scenario, f"at {at}s crash {agent}", seed, **options), *window)
    assert cut >= 0.9 * crashed > 0


# Orders that are never confirmed


@pytest.mark.parametrize("outage", ["", "; at 40s partition w-2 > *"], ids=["one way", "then both ways"])
@pytest.mark.parametrize(
    ("scenario", "options", "suspension", "current_task"),
    [("hierarchy", {}, "OrderOverdue", "running"), ("scheduling", HEFT, "WorkerUnreachable", "task")],
)
def test_a_worker_is_suspended_once_and_works_again_after_a_heal(scenario, options, suspension, current_task, outage):
    sim = start(scenario, f"at 10s partition * > w-2{outage}; at 60s heal", **options)
    sim.run(until=60)
    assert len(notes(sim, suspension)) == 1
    tasks = set()
    for second in range(60, 100):
        sim.run(until=second)
        tasks.add(getattr(agent_named(sim, "w-2"), current_task))
    assert len(list(filter(None, tasks))) >= 2


def test_the_root_reassigns_the_tasks_of_a_lead_that_cannot_receive_its_orders():
    assert work_between(start("hierarchy", "at 10s partition root > lead-1"), 40, 100) >= 4 * 27


@pytest.mark.parametrize(("scenario", "options"), [("hierarchy", {"work": 30.0}), ("scheduling", {"size": 15.0})])
def test_long_tasks_finish_although_a_round_trip_exceeds_the_order_timeout(scenario, options):
    assert work_between(start(scenario, "at 10s latency 6s", **options), 150, 300) >= 20


def test_an_order_that_waits_at_a_busy_lead_is_not_overdue():
    sim = start("hierarchy", "latency default", span=20, depth=1, order_cost=1.0)
    sim.run(until=40)
    assert notes(sim, "JobDone") and not notes(sim, "OrderOverdue")


# Streams


def test_a_broker_is_fenced_without_taking_a_partition_offline_and_returns_after_a_heal():
    sim = start("streams", "at 5s partition * > b-2; at 20s heal")
    controller, broker = sim.agents[config_of(sim).controller], sim.ids["b-2"]
    sim.run(until=19)
    assert [note.data.broker for note in notes(sim, "Fenced")] == [broker]
    assert not notes(sim, "WentOffline")
    sim.run(until=25)
    assert all(broker in state.isr for state in controller.metadata.partitions.values())


@pytest.mark.parametrize("replication", [1, 2])
@pytest.mark.parametrize("fault", ["latency default", "at 2s crash b-02"])
def test_an_idle_broker_in_a_large_cluster_is_not_fenced(replication, fault):
    """A client asks each broker for metadata only every 20 s. b-02 is the only follower of b-01."""
    sim = start("streams", f"{fault}; at 1s crash consumer", brokers=40, rate=0.0, replication=replication)
    sim.run(until=15)
    assert [sim.names[note.data.broker] for note in notes(sim, "Fenced")] == ["b-02"] * ("crash" in fault)


def test_a_broker_returns_after_a_heal_although_no_client_writes_to_it():
    script = "at 1s crash consumer,orchestrator; at 2s partition * > b-02; at 10s heal"
    sim = start("streams", script, brokers=12)
    sim.run(until=12)
    assert [[note.data.broker for note in notes(sim, kind)] for kind in ("Fenced", "Registered")] == [
        [sim.ids["b-02"]]
    ] * 2


def test_a_consumer_is_evicted_and_joins_again_after_a_heal():
    sim = start("streams", "at 5s partition * > c-02; at 25s heal")
    sim.run(until=24)
    assert [note.data.reason for note in notes(sim, "Evicted")] == ["it did not confirm its assignment in time"]
    sim.run(until=30)
    assert "c-02" in sim.metrics()["owners"].values()


# Auction


def test_the_standby_takes_over_and_the_old_leader_follows_it_after_a_heal():
    sim = start("auction", "at 10s partition * > m-1; at 30s heal; at 35s crash s-1")
    manager, standby = agent_named(sim, "m-1"), agent_named(sim, "s-1")
    sim.run(until=20)
    assert standby.is_leader and not manager.is_leader
    sim.run(until=32)
    assert standby.is_leader and not manager.leadership.acting
    sim.run(until=40)
    assert manager.is_leader
    assert_safe(sim)


def test_a_leader_that_nobody_has_replaced_resumes_soon_after_a_heal():
    sim = start("auction", "at 5s crash s-1; at 10s partition * > m-1; at 30s heal")
    sim.run(until=31.5)
    assert agent_named(sim, "m-1").is_leader


@pytest.mark.parametrize("seed", [3, 5])
def test_the_claims_of_a_standby_that_receives_nothing_do_not_block_its_partner(seed):
    sim = start("auction", "at 10s partition * > s-1; at 15s freeze m-1; at 20s thaw m-1", seed)
    assert work_between(sim, 40, 60) >= 15
