"""Timers never fire early by an agent's clock, and endless zero-delay events are detected as a livelock."""

from collections.abc import Hashable, Sequence
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from app.base.reports.output import run_result_data
from app.runs.rewinding.history import History
from engine.base.commands.values import MILLION
from engine.base.duration import ceil_div
from engine.declarations.agent import Agent
from engine.declarations.scenario import Scenario
from engine.runtime import livelock
from engine.runtime.livelock import LIMIT
from engine.simulation import Simulation
from tests.support.engine import MS, S, puppet_run

OFFSETS = st.integers(-(10**13), 10**13)
RATES = st.integers(-MILLION + 1, 5 * MILLION)
DELAYS = st.integers(0, 10**12)


class Waiter(Agent):
    """Waits for its own clock to show a time, as protocols do: it looks, and waits for the rest."""

    def __init__(self) -> None:
        self.deadline = 0
        self.woken: list[int] = []

    def on_timer(self, name: Hashable) -> None:
        self.woken.append(self.ctx.now)

    def on_message(self, sender: int, message: Any) -> None:
        """Do the same thing again, at once."""
        self.ctx.send(self.id, message)


class Waiting(Scenario):
    name = "waiting"
    title = "Waiting"
    horizon = 100.0

    def population(self) -> Sequence[tuple[str, str]]:
        return [("w-1", "waiter"), ("w-2", "waiter")]

    def create(self, name: str, role: str) -> Agent:
        return Waiter()


def waiter(sim: Simulation) -> Waiter:
    found = sim.agent(0)
    assert isinstance(found, Waiter)
    return found


@pytest.mark.integration
@given(OFFSETS, RATES, st.integers(0, 10**13), DELAYS, st.integers(1, 20_000))
@settings(max_examples=400)
def test_a_timer_never_fires_before_the_local_clock_reaches_its_time(
    offset: int, rate: int, now: int, delay: int, slowness: int
) -> None:
    sim = Simulation(Waiting())
    sim.run(events=2)
    sim.calendar.now = now
    ctx = sim.agent(0).ctx
    ctx.ahead, ctx.drift, ctx.slowness = offset, rate, slowness
    deadline = ctx.now + ceil_div(delay * slowness, 1000)
    ctx.set_timer("wake", delay)
    due = ctx.timers["wake"][0]
    assert due >= now
    sim.step()
    assert waiter(sim).woken == [ctx.now]
    assert sim.now == due
    assert ctx.now >= deadline
    if due > now:  # and not a microsecond later than it must be
        sim.calendar.now = due - 1
        assert ctx.now < deadline


@pytest.mark.parametrize("rate", ["+0.0001%", "+0.01%", "+1%", "+37%", "+250%", "-0.01%", "-50%", "-99.9999%"])
def test_clock_drift_never_makes_a_protocol_wait_forever(rate: str) -> None:
    sim = Simulation(Waiting())
    sim.run(until=1.0)
    sim.apply(f"skew w-1 {rate}")
    ctx = sim.agent(0).ctx
    for delay in (1, 2, 3, 99, 101, 12_345):
        deadline = ctx.now + delay
        tries = 0
        while ctx.now < deadline:
            ctx.set_timer("wake", deadline - ctx.now)
            sim.step()
            tries += 1
        assert tries == 1


@pytest.mark.parametrize(
    ("fault", "cure"),
    [("slow p-1 1000x", "slow p-1 1x"), ("skew p-1 -99.9%", "skew p-1 +0%"), ("slow * 8x", "slow * 2x")],
)
def test_a_timer_set_while_slow_is_rescaled_when_the_slowdown_ends(fault: str, cure: str) -> None:
    sim = puppet_run(2)
    sim.run(until=1.0)
    sim.apply(fault)
    sim.agent(0).ctx.set_timer("tea", 100 * MS)
    sim.run(until=1.08)
    sim.apply(cure)
    pace = 2 if "2x" in cure else 1
    before = 80 * MS // (8 if "8x" in fault else 1000)  # of its 100 ms
    assert sim.agent(0).ctx.timers["tea"][0] == 1_080 * MS + pace * (100 * MS - before)
    sim.run(until=3.0)
    assert not sim.agent(0).ctx.timers


def test_a_speed_change_fires_no_timer_early() -> None:
    sim = Simulation(Waiting())
    sim.run(until=1.0)
    ctx = sim.agent(0).ctx
    for rate in ("+37%", "-12.34%", "+250%", "+0%"):
        deadline = ctx.now + 100_003
        ctx.set_timer("wake", 100_003)
        sim.run_to(sim.now + 1_007)
        sim.apply(f"skew w-1 {rate}")
        sim.step()
        assert deadline <= ctx.now <= deadline + 4


def test_the_steady_clock_never_jumps() -> None:
    sim = puppet_run(2)
    sim.run(until=2.0)
    ctx = sim.agent(0).ctx
    for command in ("skew p-1 +1h", "skew p-1 +50%", "skew p-1 -1h", "skew p-1 +0s"):
        before = ctx.steady
        sim.apply(command)
        assert ctx.steady == before
    saved = sim.checkpoint()
    sim.run(until=4.0)
    assert ctx.steady == 5_000 * MS
    sim.restore(saved)
    assert sim.agent(0).ctx.steady == 2_000 * MS


def test_a_slowdown_never_shortens_a_message_delay() -> None:
    sim = puppet_run(2, latency=0.001, latency_model="constant")
    sim.run(until=1.0)
    sim.apply("latency 1us")
    sim.apply("slow p-1 1.001x")
    sim.agent(0).ctx.send(1, "word")
    assert sim.calendar.next_time() == sim.now + 2


def test_a_slow_agents_duplicates_are_also_slow() -> None:
    sim = puppet_run(2, latency_model="constant", latency=0.01)
    sim.run(until=1.0)
    sim.apply("duplicate 100%")
    sim.apply("slow p-1 10x")
    sim.agent(0).ctx.send(1, "word")
    assert [event[0] - sim.now for event in sim.calendar] == [100 * MS, 100 * MS]


def test_limited_bandwidth_adds_the_full_transmission_time() -> None:
    sim = puppet_run(2, latency_model="constant", latency=0.0)
    sim.run(until=1.0)
    sim.apply("bandwidth 3B/s")
    sim.agent(0).ctx.send(1, {"no": "size"})
    assert sim.calendar.next_time() == sim.now + 85_333_334  # 256 bytes


# --- a run whose time stands still ----------------------------------------------------------------


@pytest.fixture
def small_limit(monkeypatch: pytest.MonkeyPatch) -> int:
    """Ten thousand events instead of a million, so that a test is quick."""
    monkeypatch.setattr(livelock, "LIMIT", 10_000)
    return 10_000


def storming(latency: str = "latency 0s") -> Simulation:
    """A run that goes on for 1.5 s and a few hundred events, and no farther."""
    sim = Simulation(Waiting(), digest=True)
    for number in range(300):
        sim.agent(1).ctx.set_timer(number, number * 5 * MS + 1)
    sim.apply(latency)
    sim.schedule("at 1.2s heal")
    sim.run(until=1.3)
    sim.agent(0).ctx.send(0, "on and on")
    return sim


def test_a_livelock_ends_the_run_with_a_message(small_limit: int) -> None:
    sim = storming()
    sim.finish()
    assert sim.over == "livelock at 1.3s: 10,000 events happened within one microsecond"
    assert [event for event in range(sim.events - 2, sim.events) if sim.trace.event(event) is None] == []
    (failure,) = sim.failures
    assert (failure.agent, failure.event, failure.time, failure.error) == ("w-1", sim.events, sim.now, sim.over)
    assert run_result_data(sim)["failed"] == [
        {"agent": "w-1", "event": sim.events, "time": 1.3, "error": sim.over},
    ]
    ended = sim.events
    assert not sim.advance(1000)
    assert not sim.step()
    sim.run(until=50.0)
    assert sim.events == ended
    assert [note.kind for note in sim.trace.notes][-1] == "standstill"


@pytest.mark.integration
def test_a_livelock_is_detected_at_the_same_event_however_the_run_is_sliced(small_limit: int) -> None:
    whole = storming()
    before = whole.events
    whole.finish()
    assert whole.events - before == 10_000
    for chunk in (1, 7, 4_096, 4_097):
        other = storming()
        other.stop_at()
        while other.advance(chunk):
            pass
        assert (other.events, other.digest, other.failures) == (whole.events, whole.digest, whole.failures)
    back = storming()
    back.run(events=5_000)
    checkpoint = back.checkpoint()
    other = storming()
    other.restore(checkpoint)
    other.finish()
    assert (other.events, other.digest, other.failures) == (whole.events, whole.digest, whole.failures)


@pytest.mark.integration(everywhere=True)
def test_a_livelocked_run_can_be_rewound(small_limit: int) -> None:
    sim = storming()
    history = History(sim, lambda: 0.0)
    while history.advance(10 * S, 2_000):
        pass
    ended = sim.events
    assert sim.over.startswith("livelock")
    history.go_to(400)
    assert (sim.events, sim.over, sim.failures) == (400, "", ())
    history.go_to(ended)
    assert sim.events == ended
    assert len(sim.failures) == 1


@pytest.mark.integration
def test_a_small_delay_avoids_a_livelock(small_limit: int) -> None:
    sim = storming("latency 1us")
    sim.run(events=30_000)
    assert not sim.over
    assert not sim.failures


@pytest.mark.slow
def test_a_broadcast_of_almost_a_million_messages_is_not_a_livelock() -> None:
    sim = Simulation(Waiting(), digest=False)
    sim.run(events=2)
    sim.calendar.now = S
    for number in range(LIMIT - 1):
        sim.agent(0).ctx.set_timer(number, 0)
    sim.run(until=2.0)
    assert sim.events == LIMIT + 1
    assert not sim.over.startswith("livelock")
    for number in range(LIMIT):
        sim.agent(0).ctx.set_timer(number, 0)
    sim.run(until=3.0)
    assert sim.over.startswith("livelock at 2s: 1,000,000 events")


@pytest.mark.slow
def test_an_endless_zero_delay_timer_is_stopped_after_a_million_events() -> None:
    class Restless(Waiter):
        def on_start(self) -> None:
            self.ctx.set_timer("again", S)

        def on_timer(self, name: Hashable) -> None:
            self.ctx.set_timer("again", 0)

    class Unrest(Waiting):
        def create(self, name: str, role: str) -> Agent:
            return Restless()

    sim = Simulation(Unrest(), digest=False)
    sim.finish()
    assert sim.events == LIMIT + 2
    assert sim.over.startswith("livelock at 1s")
    assert len(sim.calendar.current) < 10_000  # what is over is forgotten, or each event would cost more than the last
