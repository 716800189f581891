"""The pool recovers from faults and edited messages: all tasks end, no load is lost, and Little's law holds."""

from typing import Any

import pytest
from msgspec.structs import fields
from msgspec.structs import replace as changed

from engine.base.streams import Stream
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.scaling.protocol import messages
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.queries import cluster
from tests.scenarios.scaling.support import SETTINGS, random_command, undo_faults
from tests.support.commands import try_command

SECOND = 1_000_000
POISSON = {"arrivals": "poisson", "horizon": 60}


def managers(sim: Simulation) -> list[Manager]:
    return [agent for agent in sim.agents if isinstance(agent, Manager)]


def stale_indexes(manager: Manager) -> list[str]:
    """Return the dispatcher's derived indexes that disagree with its records."""
    one = manager.dispatcher
    ready = [one.plans[record.id] for record in manager.records.values() if record.state == "ready"]
    free = set(one._free_heap)
    wrong = []
    if list(one.plans) != list(manager.records):
        wrong.append("workers")
    if one._ready != ready:
        wrong.append("ready")
    if [record for group in one._ready_by_kind for record in group] != sorted(ready, key=lambda record: record.kind):
        wrong.append("kinds")
    if one.waiting != sum(task.queued for task in one.open.values()):
        wrong.append("waiting")
    if one.has_central_queue and any((record.free_at, record.id) not in free for record in ready if not record.stalled):
        wrong.append("free")
    if one.waiting and ready and not one.has_central_queue:
        wrong.append("a task waits beside the ready")
    may_have_one = any(not record.stalled for record in ready)
    if one.waiting and one.has_central_queue and may_have_one and ("worker_free",) not in manager.ctx.timers:
        wrong.append("a task waits, and nobody wakes")
    return wrong


@pytest.mark.parametrize("number", range(len(SETTINGS)))
def test_the_indexes_match_the_records_after_each_event(number: int) -> None:
    sim = launch("scaling", {"horizon": 25, "heartbeat": 0.5, "stabilisation": 0, **SETTINGS[number]}, number)
    draws = Stream(number, "tables")
    for _ in range(12):
        until = sim.now + draws.between(1, 2 * SECOND)
        while sim.now < until and sim.run_to(until, 1):
            for one in managers(sim):
                if sim.lifecycle.is_up(one.id):
                    assert not stale_indexes(one), sim.now
        try_command(sim, random_command(draws))
    assert len(sim.user_commands) >= 6


def test_a_reused_draining_worker_gets_queued_tasks() -> None:
    settings = {"stabilisation": 0, "min_workers": 1, "workers": 1, "arrivals": "poisson", "arrival_rate": 1}
    sim = launch("scaling", settings, 5)
    sim.finish()
    assert sim.metrics()["response_mean"] < 3.0


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(8))
def test_a_worker_terminated_while_starting_is_removed(seed: int) -> None:
    settings = {"policy": "queue-length", "stabilisation": 0, "startup": 10, "loss": 0.2, "horizon": 60}
    sim = launch("scaling", settings, seed)
    sim.run(until=200)
    assert_records_match_workers(sim)


def assert_records_match_workers(sim: Simulation) -> None:
    """Check that the managers have records of exactly the running workers."""
    there = {one.id for one in cluster.workers(sim) if sim.lifecycle.is_alive(one.id)}
    books = {record.id for one in cluster.managers(sim) for record in one.records.values()}
    starting = {one.id for one in cluster.workers(sim) if one.status == "starting"}
    assert books - starting == there - starting


def random_fault(draws: Stream) -> str:
    commands = (
        "crash coordinator",
        "freeze coordinator",
        "slow coordinator 8x",
        "skew coordinator -5s",
        "skew coordinator +20%",
        "skew coordinator +4s",
        "partition coordinator | clients,w-*",
        "partition clients | coordinator",
        "crash clients",
        "freeze clients",
        "kill 2",
        "slow w-1 6x",
        "skew w-1 -50s",
        "skew w-2 +50s",
        "freeze w-2",
        "leave w-3",
        "join 2 worker",
        "loss 30%",
        "reorder 50%",
        "duplicate 50%",
        "latency 1ms..2s",
        "crash w-*",
    )
    return draws.choice(commands)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(30))
def test_the_pool_recovers_after_all_faults_are_undone(seed: int) -> None:
    draws = Stream(seed, "recovery")
    policy = draws.choice(("fixed", "target-utilisation", "queue-length", "predictive"))
    routing = draws.choice(("central", "two-choices", "least-loaded"))
    settings = {**POISSON, "workers": 5, "policy": policy, "routing": routing, "retries": 100, "shed": 0}
    quiet, sim = launch("scaling", settings, seed), launch("scaling", settings, seed)
    quiet.finish()
    for _ in range(6):
        sim.run_to(sim.now + draws.between(SECOND, 8 * SECOND))
        try_command(sim, random_fault(draws))
    assert sim.user_commands
    undo_faults(sim)
    sim.finish(until=900)
    metrics = sim.metrics()
    assert sim.over and not [note for note in sim.trace.notes if note.kind == "failed"]
    assert not [one for one in sim.invariants() if not one["holds"]]
    assert metrics["arrived"] == metrics["done"] == quiet.metrics()["arrived"]
    spent = metrics["response_mean"] * metrics["done"]
    assert metrics["in_system_mean"] * metrics["elapsed"] == pytest.approx(spent, rel=1e-12), "Little's law"
    sim.run_to(sim.now + 60 * SECOND)
    assert_records_match_workers(sim)


@pytest.mark.integration
@pytest.mark.parametrize(
    "script",
    [
        "at 10s crash coordinator\nat 40s restart coordinator",
        "at 10s freeze coordinator\nat 40s thaw coordinator",
        "at 10s slow coordinator 20x",
        "at 10s skew coordinator +30%\nat 20s skew coordinator -40s",
        "at 10s partition coordinator | clients,w-*\nat 40s heal",
        "at 10s crash clients\nat 40s restart clients",
    ],
)
def test_coordinator_faults_do_not_reduce_the_load(script: str) -> None:
    settings = {**POISSON, "policy": "fixed", "workers": 6, "arrival_rate": 4}
    quiet, sim = launch("scaling", settings, 2), launch("scaling", settings, 2, script)
    quiet.finish()
    sim.finish()
    assert sim.metrics()["arrived"] == quiet.metrics()["arrived"]
    assert sim.metrics()["done"] + sim.metrics()["lost"] == quiet.metrics()["arrived"]
    if "crash coordinator" in script:  # those who came meanwhile waited 15 s on average, half of all tasks
        assert sim.metrics()["response_mean"] > quiet.metrics()["response_mean"] + 7


def test_tasks_keep_arriving_while_the_coordinator_is_down() -> None:
    sim = launch("scaling", {**POISSON, "arrival_rate": 4}, 2, "at 10s crash coordinator")
    sim.run(until=60)
    assert sim.metrics()["arrived"] > 180
    assert cluster.count_unaccepted(sim) >= cluster.count_stranded(sim) > 130
    assert "tasks unfinished" in next(one["detail"] for one in sim.invariants() if one["name"] == "all-tasks-end")


@pytest.mark.integration
def test_a_closed_loop_slows_its_own_load() -> None:
    def arrived(loop: str) -> int:
        script = "at 10s freeze coordinator\nat 40s thaw coordinator"
        sim = launch("scaling", {**POISSON, "loop": loop, "users": 12, "think": 3, "arrival_rate": 3}, 1, script)
        sim.finish()
        assert sim.over and not [one for one in sim.invariants() if not one["holds"]]
        return int(sim.metrics()["arrived"])

    assert arrived("closed") < 0.75 * arrived("open")


def test_work_that_is_done_again_is_counted_at_the_workers() -> None:
    script = "at 10s partition w-1,w-2 > coordinator\nat 25s heal"
    sim = launch("scaling", {**POISSON, "policy": "fixed", "workers": 5}, 2, script)
    sim.finish()
    metrics = sim.metrics()
    assert metrics["executions"] > metrics["done"] == metrics["arrived"]
    assert not [one for one in sim.invariants() if not one["holds"]]


# Edited messages

NUMBERS = (-(10**30), -1, 0, 1, 7, 2**31, 2**63, 10**30)
VALUES: dict[type, tuple[Any, ...]] = {
    int: NUMBERS,
    bool: (False, True),
    tuple: ((), (0,), (-1, 10**30), tuple(range(500))),
}
KINDS = ("Submit", "Accepted", "Ended", "Assign", "Result", "Refused", "Hello", "Heartbeat", "Retire")


def edited(message: Any, draws: Stream) -> Any:
    """The message with one field set to any value of its type."""
    names = [one.name for one in fields(message)]
    name = draws.choice(names)
    return changed(message, **{name: draws.choice(VALUES[type(getattr(message, name))])})


def minimal_message(kind: Any) -> Any:
    """Return a valid message of this type with minimal field values."""
    plain = {one.name: getattr(one.type, "__origin__", one.type) for one in fields(kind)}
    return kind(**{name: 1 if type is int else False if type is bool else () for name, type in plain.items()})


@pytest.mark.integration
@pytest.mark.parametrize("settings", [{}, {"teams": 2, "workers": 6}, {"routing": "two-choices"}, {"loop": "closed"}])
@pytest.mark.parametrize("kind", KINDS)
def test_no_field_of_a_message_stops_the_pool(kind: str, settings: dict[str, Any]) -> None:
    sim = launch("scaling", {**POISSON, "horizon": 200, "startup": 1, "heartbeat": 0.5, **settings}, 3)
    draws, what = Stream(len(kind), f"edit/{kind}"), getattr(messages, kind)
    for _ in range(40):
        sim.run_to(sim.now + SECOND)
        for agent in [one for one in sim.agents if sim.lifecycle.is_up(one.id)]:
            agent.on_message(draws.below(len(sim.agents)), edited(minimal_message(what), draws))
    before = sim.metrics()["done"]
    while sim.seconds < 140 and sim.metrics()["done"] <= before + 60:
        sim.run(until=sim.seconds + 10)
    assert not [note for note in sim.trace.notes if note.kind == "failed"]
    assert sim.metrics()["done"] > before + 60


@pytest.mark.integration
def test_a_restarted_coordinator_still_knows_its_client() -> None:
    script = "at 3.5s crash coordinator\nat 3.6s restart coordinator"
    for seed in range(4):
        sim = launch("scaling", {**POISSON, "loop": "closed", "latency": 0.3, "policy": "fixed"}, seed, script)
        sim.finish()
        assert sim.over and not sim.failures


@pytest.mark.integration
def test_a_lead_without_a_lease_gets_no_tasks() -> None:
    """The lead leaves while the coordinator is frozen. The delayed heartbeats teach φ that long silences are normal."""
    script = "at 4.8s freeze coordinator\nat 11.83s leave lead-1\nat 23s thaw coordinator"
    sim = launch("scaling", {**POISSON, "horizon": 50, "retries": 100, "teams": 3, "workers": 9}, 1052, script)
    sim.finish()
    assert sim.over and sim.seconds < 100
    assert sim.metrics()["done"] == sim.metrics()["arrived"]


def test_tasks_in_flight_are_not_stranded() -> None:
    sim = launch("scaling", {**POISSON, "arrival_rate": 40}, 2)
    on_their_way = set()
    while sim.now < 2 * SECOND:
        sim.step()
        on_their_way.add(cluster.count_unaccepted(sim))
        assert cluster.count_stranded(sim) == 0
    assert max(on_their_way) > 1


def test_the_coordinator_never_ejects_a_team_lead() -> None:
    sim = launch("scaling", {"teams": 2, "eject": 1, "horizon": 5}, 1)
    sim.finish(events=5000)
    assert sim.metrics()["done"] == sim.metrics()["arrived"]
    assert "eject=1 replaces healthy workers" in sim.warnings[0]


def test_a_timeout_below_the_heartbeat_interval_gives_a_warning() -> None:
    warnings = launch("scaling", {"heartbeat": 10, "detector": "timeout"}, 1).warnings
    assert [warning.rpartition("; ")[2] for warning in warnings] == ["try lease=30", "try timeout=30"]


def test_a_late_worker_gets_tasks_again_after_another_has_finished_its_only_one():
    script = """
        at 2s slow coordinator 4x
        at 5.5s latency 720ms coordinator > *
        at 6.1s crash coordinator
        at 7s latency 13s lead-1 > *
        at 46s latency default
        at 46.001s restart *
        at 46.001s slow * 1x
    """
    sim = launch("scaling", {"horizon": 10, "policy": "budget", "teams": 2}, 67, script)
    sim.finish()
    assert not sim.invariant_checker.unmet_liveness()
