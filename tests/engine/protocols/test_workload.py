"""Loads: arrivals, closed loops, service times and traces."""

import itertools
import math
import pickle
import statistics
from collections.abc import Callable
from typing import Any

import pytest

from engine.base.duration import SECOND
from engine.base.errors import ParameterError
from engine.base.streams import Stream
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role
from engine.declarations.scenario import Scenario
from engine.protocols.workload import Load, LoadParams, ServiceParams, Task, _sine, service_time
from engine.simulation import Simulation
from scenarios.common.traces import read_trace
from scenarios.launch import launch
from tests.support.platforms import reason_for_missing


def times(seed: int = 1, **params: Any) -> list[float]:
    """When tasks come, in seconds."""
    given = LoadParams(**params)
    load = Load(given, seed, "arrivals", read_trace(given))
    load.begin(0)
    return [task.time / SECOND for task in load.take(1_000_000 * SECOND)]


def test_poisson_arrivals_have_the_poisson_distribution() -> None:
    found = times(arrivals="poisson", arrival_rate=50.0, horizon=100.0)
    assert abs(len(found) - 5_000) < 4 * math.sqrt(5_000)
    gaps = [later - sooner for sooner, later in itertools.pairwise(found)]
    assert statistics.stdev(gaps) == pytest.approx(0.02, rel=0.05)
    assert max(found) < 100.0


@pytest.mark.integration
def test_spikes_are_periodic() -> None:
    found = times(
        arrivals="spike", arrival_rate=20.0, spike_factor=5.0, spike_length=10.0, spike_every=50.0, horizon=500
    )
    by_phase = [sum(low <= (at - 5) % 50 < low + 10 for at in found) for low in range(0, 50, 10)]
    assert by_phase[0] == pytest.approx(20 * 5 * 10 * 10, rel=0.1)
    assert all(many == pytest.approx(20 * 10 * 10, rel=0.15) for many in by_phase[1:])


@pytest.mark.integration
def test_diurnal_arrivals_have_a_peak_and_a_trough() -> None:
    found = times(arrivals="diurnal", arrival_rate=40.0, period=100.0, swing=0.5, horizon=1000.0)
    quarters = [sum(low <= at % 100 < low + 25 for at in found) / 250 for low in (0, 25, 50, 75)]
    high, low = 40 * (1 + 0.5 * 2 / math.pi), 40 * (1 - 0.5 * 2 / math.pi)
    assert quarters == pytest.approx([high, high, low, low], rel=0.05)


def test_the_sine_approximation_is_within_its_error_bound() -> None:
    assert max(abs(_sine(turn / 997) - math.sin(2 * math.pi * turn / 997)) for turn in range(3000)) < 0.002


def test_the_spike_command_multiplies_the_rate_for_its_duration() -> None:
    load = Load(LoadParams(arrival_rate=10.0), 1, "arrivals", ())
    load.spike(3000, 20 * SECOND)
    assert load.rate(10 * SECOND) == 30.0
    assert load.rate(20 * SECOND) == 10.0
    load.spike(500, 20 * SECOND)
    load.begin(0)
    assert 60 < len(load.take(20 * SECOND)) < 140


@pytest.mark.integration
@pytest.mark.parametrize(
    ("service", "deviation"),
    [("exponential", 0.5), ("uniform", 0.5 / math.sqrt(3)), ("deterministic", 0.0), ("pareto", None)],
)
def test_service_times_have_the_expected_mean_and_variance(service: Any, deviation: float | None) -> None:
    params, draws = ServiceParams(service=service, service_rate=2.0, tail=3.0), Stream(1, "sizes")
    sizes = [service_time(params, draws) / SECOND for _ in range(5_000)]
    assert statistics.fmean(sizes) == pytest.approx(0.5, rel=0.06)
    if deviation is not None:
        assert statistics.pstdev(sizes) == pytest.approx(deviation, rel=0.08, abs=1e-6)
    else:
        assert min(sizes) == pytest.approx(0.5 * 2 / 3, rel=0.01)
        assert sum(size > 2 * min(sizes) for size in sizes) / len(sizes) == pytest.approx(1 / 8, rel=0.15)


def test_a_copied_load_continues_identically() -> None:
    load = Load(LoadParams(arrivals="diurnal"), 1, "arrivals", ())
    load.begin(0)
    assert len(load.take(10 * SECOND)) > 10
    copy = pickle.loads(pickle.dumps(load))
    assert copy.take(100 * SECOND) == load.take(100 * SECOND) != []


# --- by the docstring -----------------------------------------------------------------------------


class Client(Agent):
    durable = ("load", "sent")
    load: Load

    def __init__(self, params: LoadParams) -> None:
        self.sent: list[int] = []
        self.waiting = self.most = 0

    def on_start(self) -> None:
        self.load.begin(self.ctx.now)
        self.on_timer("task")

    def on_timer(self, name: Any) -> None:
        for task in self.load.take(self.ctx.now):
            self.sent.append(task.time)
            self.waiting += 1
            self.ctx.send(0, "question")
        self.most = max(self.most, self.waiting)
        if self.load.next_at is not None:
            self.ctx.set_timer("task", self.load.next_at - self.ctx.now)

    def on_message(self, sender: int, message: Any) -> None:
        self.waiting -= 1
        self.load.answered(self.ctx.now)
        self.on_timer("task")


class Server(Agent):
    def on_message(self, sender: int, message: Any) -> None:
        self.ctx.send(sender, "answer")


class Service(Scenario):
    """Clients ask, and are answered."""

    name, title = "service", "Service"
    Params = LoadParams
    roles = (Role("server", Server, 1), Role("c{}", Client, 2))

    def begin(self, sim: Simulation) -> None:
        for client in sim.alive(Client):
            client.load = Load(self.params, sim.seed, client.name, read_trace(self.params))


def served(script: str = "", **params: Any) -> list[Client]:
    sim = launch(Service, {"horizon": 50, **params}, 1, script)
    sim.run(until=60)
    assert not sim.failures
    return sim.alive(Client)


def test_each_client_has_its_own_tasks() -> None:
    one, other = served(arrival_rate=10)
    assert 400 < len(one.sent) < 600
    assert one.sent != other.sent


def test_tasks_due_during_an_outage_arrive_after_the_restart() -> None:
    expected, other = (one.sent for one in served())
    found = served("at 10s crash c1\nat 20s restart c1")
    assert [one.sent for one in found] == [expected, other]


def test_closed_loop_users_wait_for_the_result_and_the_think_time() -> None:
    slow, fast = (served(loop="closed", users=5, think=1, latency=latency)[0] for latency in (2, 0))
    assert slow.most == 5
    assert len(slow.sent) == pytest.approx(5 * 50 / (1 + 4), rel=0.2)
    assert len(fast.sent) == pytest.approx(5 * 50 / 1, rel=0.2)


# --- traces ---------------------------------------------------------------------------------------


def test_the_built_in_trace_repeats_until_the_horizon() -> None:
    rows = read_trace(LoadParams(arrivals="trace"))
    assert 200 < len(rows) < 300
    assert list(rows) == sorted(rows)
    assert len(times(arrivals="trace", horizon=120.0)) == 2 * len(rows)


def test_a_trace_is_read_from_a_file(write: Callable[[str, str], str]) -> None:
    def read(name: str, text: str) -> tuple[Task, ...]:
        return tuple(read_trace(LoadParams(arrivals="trace", trace=write(name, text))))

    text = "time,service,priority\n0.5,2,high\n\n2.5,,low\n1,0.25,\n"
    assert read("load.csv", text) == ((500_000, 2_000_000, 2), (1_000_000, 250_000, -1), (2_500_000, 0, 0))
    assert read("plain.csv", "3\n1.5\n") == ((1_500_000, 0, -1), (3_000_000, 0, -1))
    assert read("other.csv", "Priority, Time\nLow, 1\n") == ((1_000_000, 0, 0),)
    given = {"arrivals": "trace", "trace": write("load.csv", text), "policy": "fixed", "workers": 3, "latency": 0}
    sim = launch("scaling", given, 1)
    sim.finish()
    metrics = sim.metrics()
    assert metrics["arrived"] == metrics["done"] == 3
    assert sim.over == "all 3 tasks have ended"
    assert sim.seconds >= 2.5


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("", "has no tasks"),
        ("time,service\n", "has no tasks"),
        ("when\n1\n", "no header row names the column time"),
        ("1\nsoon\n", "line 2: time is 'soon'"),
        ("-1\n", "line 1: time is '-1'"),
        ("time,service\n1,0\n", "line 2: service is '0'; it must be a number of seconds above 0"),
        ("time,priority\n1,urgent\n", "line 2: priority is 'urgent'; it must be low, normal or high"),
        ("1,nan\n", "service is 'nan'"),
    ],
)
def test_an_invalid_trace_is_rejected(write: Callable[[str, str], str], text: str, message: str) -> None:
    path = write("load.csv", text)
    with pytest.raises(ParameterError, match=message) as error:
        launch("scaling", {"arrivals": "trace", "trace": path}, 1)
    assert str(error.value).startswith(f"trace={path}")


def test_a_missing_trace_is_rejected() -> None:
    with pytest.raises(
        ParameterError, match=rf"trace=nowhere\.csv cannot be read: {reason_for_missing('nowhere.csv')}"
    ):
        launch("scaling", {"arrivals": "trace", "trace": "nowhere.csv"}, 1)


@pytest.mark.parametrize("rate", [0.1, 3.0, 45.0])
def test_steady_arrivals_are_evenly_spaced_without_drift(rate):
    load = Load(LoadParams(arrivals="steady", arrival_rate=rate, horizon=1000.0), 1, "arrivals", ())
    load.begin(0)
    times = [task.time for task in load.take(100 * SECOND + 1)]
    assert len(times) == round(100 * rate)
    assert all(abs(time - number * SECOND / rate) <= 1 for number, time in enumerate(times, 1))


@pytest.mark.parametrize(("factor", "during"), [(3000, 12), (100, 0)])
def test_a_spike_changes_the_spacing_of_steady_arrivals_only_while_it_lasts(factor, during):
    load = Load(LoadParams(arrivals="steady", arrival_rate=2.0), 1, "arrivals", ())
    load.spike(factor, 2 * SECOND)
    load.begin(0)
    assert (len(load.take(2 * SECOND)), len(load.take(4 * SECOND))) == (during, 4)
