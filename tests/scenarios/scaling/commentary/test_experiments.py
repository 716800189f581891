"""Each scaling experiment shows what it describes, with any seed."""

from typing import Any

import pytest

from engine.declarations.decorators import Experiment
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.scaling.protocol.messages import HIGH, NORMAL
from scenarios.scaling.queries import cluster
from scenarios.scaling.scenario import Scaling

EXPERIMENTS = {one.name: one for one in Scaling.experiments}
each_seed = pytest.mark.parametrize("seed", [0, pytest.param(1, marks=pytest.mark.slow)])


class ObservedRun:
    """An experiment that was watched from its start to its end."""

    def __init__(self, name: str, seed: int, **changes: Any) -> None:
        one = EXPERIMENTS[name]
        self.sim: Simulation = launch("scaling", {**one.params, **changes}, seed, one.script)
        self.notes: dict[str, list[Noted]] = {}
        self.queue: dict[int, int] = {}  # second → tasks that waited
        self.sizes: dict[int, int] = {}
        self.longest = 0  # of the queues at single workers
        second, seen = 0, 0
        while not (self.sim.over and second):
            second += 1
            self.sim.run(until=second)
            for note in self.sim.trace.notes:
                if note.serial > seen:
                    self.notes.setdefault(note.kind, []).append(note)
            seen = self.sim.trace.note_count
            self.queue[second] = cluster.count_waiting(self.sim)
            self.sizes[second] = cluster.pool_size(self.sim)
            assert second < 400
        self.metrics = self.sim.metrics()
        assert "failed" not in self.notes
        assert not [one["name"] for one in self.sim.invariants() if not one["holds"]]

    def many(self, kind: str) -> int:
        return len(self.notes.get(kind, []))

    def field_values(self, kind: str, name: str) -> list[Any]:
        return [note.data[name] for note in self.notes.get(kind, [])]


# All experiments


@pytest.mark.integration
@pytest.mark.parametrize("one", Scaling.experiments, ids=lambda one: one.name)
def test_an_experiment_runs_its_whole_script(one: Experiment) -> None:
    sim = launch("scaling", one.params, 9, one.script)
    sim.finish()
    assert len(sim.commands) == len(one.script.splitlines())
    assert not [note for note in sim.trace.notes if note.kind in ("refused", "failed")]
    assert sim.over


# Each experiment


@pytest.mark.integration
@each_seed
def test_startup(seed: int) -> None:
    slow = ObservedRun("startup", seed)
    assert max(slow.queue[second] for second in range(20, 51)) > 40
    assert max(slow.sizes.values()) >= 15
    assert slow.queue[90] <= 2
    quick = ObservedRun("startup", seed, startup=0.5)
    assert max(quick.queue.values()) < 0.4 * max(slow.queue.values())


@pytest.mark.slow
@each_seed
def test_choices(seed: int) -> None:
    two = ObservedRun("choices", seed)
    assert two.metrics["time_in_system_mean"] < 4.0
    random = ObservedRun("choices", seed, routing="random")
    assert random.metrics["time_in_system_mean"] > 2 * two.metrics["time_in_system_mean"]


@pytest.mark.slow
@each_seed
def test_choices_keeps_queues_short(seed: int) -> None:
    sim = launch("scaling", EXPERIMENTS["choices"].params, seed)
    lengths = []
    for second in range(20, 190, 5):
        sim.run(until=second)
        root = cluster.coordinator(sim)
        lengths += [record.peek_load(sim.now, root.dispatcher.slack) for record in root.plans.values()]
    assert sum(length > 5 for length in lengths) < 0.02 * len(lengths), "hardly any"


@each_seed
def test_killed(seed: int) -> None:
    killed = ObservedRun("killed", seed)
    dead = set(killed.field_values("dead", "worker"))
    assert len(dead) == 2 and set(killed.field_values("suspected", "worker")) == dead
    assert all(11 < note.time / 1e6 < 13.5 for note in killed.notes["suspected"]), "a second or two later"
    assert killed.metrics["retried"] >= 2
    assert killed.metrics["done"] == killed.metrics["arrived"]
    assert killed.metrics["lost"] == 0
    assert killed.metrics["executions"] == killed.metrics["done"], "none is done twice"
    assert killed.many("join") == 2


@pytest.mark.integration
@each_seed
def test_suspicion(seed: int) -> None:
    timeout = ObservedRun("suspicion", seed)
    assert timeout.many("suspected") > 48
    phi = ObservedRun("suspicion", seed, detector="phi")
    assert phi.many("suspected") <= 20
    late = [note for note in phi.notes.get("suspected", []) if note.time > 90e6]
    assert len(late) <= 5, "then it stays calm"
    assert timeout.metrics["lost"] == phi.metrics["lost"] == 0


@pytest.mark.integration
@each_seed
def test_wave(seed: int) -> None:
    ahead, behind = ObservedRun("wave", seed), ObservedRun("wave", seed, policy="target-utilisation")
    assert behind.metrics["latency_p95"] > 4 / 3 * ahead.metrics["latency_p95"]
    # The load peaks at second 15 of each minute: by then the pool has grown.
    assert ahead.sizes[195] > behind.sizes[195]


@pytest.mark.integration
@each_seed
def test_overload(seed: int) -> None:
    watched = ObservedRun("overload", seed)
    assert max(watched.sizes.values()) == 6
    assert watched.many("degraded") >= 1 and watched.many("relieved") >= 1
    turned_away = watched.field_values("shed", "priority")
    assert turned_away and HIGH not in turned_away
    assert NORMAL in turned_away, "low ones alone would not do"
    assert max(watched.queue.values()) < 60
    assert all(20e6 < note.time < 75e6 for note in watched.notes["shed"])
    assert watched.metrics["shed"] == len(turned_away)
    without = ObservedRun("overload", seed, shed=0)
    assert max(without.queue.values()) > 150
    assert without.metrics["shed"] == 0


@pytest.mark.integration
@each_seed
def test_grey(seed: int) -> None:
    watched = ObservedRun("grey", seed)
    assert watched.field_values("ejected", "worker") == ["w-2", "w-3"]
    assert watched.field_values("ejected", "why") == ["slow", "hoards"]
    assert watched.many("suspected") == 0, "no detector notices"
    assert watched.metrics["done"] == watched.metrics["arrived"]
    assert watched.sizes[110] == 5


@pytest.mark.integration
@each_seed
def test_teams(seed: int) -> None:
    watched = ObservedRun("teams", seed)
    assert watched.field_values("suspected", "worker")[0] == "lead-2"
    assert "lead-2" in watched.field_values("trusted", "worker")
    assert watched.metrics["retried"] >= 1
    assert watched.metrics["done"] == watched.metrics["arrived"]
    assert watched.metrics["lost"] == 0
    assert watched.metrics["executions"] >= watched.metrics["done"]
