"""The driver: how fast virtual time goes, when frames are due, when it stops. Real time is a number here: it passes
when the driver sleeps, when it works, and when a frame is drawn."""

import asyncio
import itertools
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

import pytest

from app.runs.live.pacing import driver as driving
from app.runs.live.pacing.driver import FRAME, LONG_SLICE, PACED_SLICE, SLICE, Driver
from app.runs.live.pacing.pace import MAX_LAG_S
from app.runs.rewinding.history import CHUNK
from engine.base.commands.grammar import parse
from engine.base.duration import SECOND
from engine.simulation import Simulation
from scenarios.launch import launch
from tests.support.app import Clock
from tests.support.slow_and_stuck import LateReply


class TimeIsUp(Exception):  # noqa: N818
    """Ends a loop that has no end."""


def endless() -> Simulation:
    """A run whose end has been seen, and that has nothing to stop for any more."""
    sim = launch("gossip", {"agents": 20}, 7)
    sim.run(until=30.0)
    assert sim.over
    return sim


class World:
    """A driver with its run, in a time of its own."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, sim: Simulation | None = None, **options: Any) -> None:
        self.clock = Clock()
        self.sim = launch("gossip", {"agents": 6}, 7) if sim is None else sim
        self.cost = 0.0  # seconds that an event takes
        self.frame_cost = 0.0
        self.frames: list[float] = []
        self.slept: list[float] = []
        self.plans: list[tuple[float, Callable[[], Any]]] = []
        self._end = 0.0
        run_to = self.sim.run_to

        def slowly(until: int, events: int | None = None, **more: Any) -> int:
            done = run_to(until, events, **more)
            self.clock.pass_by(done * self.cost)
            return done

        self.sim.run_to = slowly  # type: ignore[method-assign]
        monkeypatch.setattr(driving.anyio, "sleep", self._sleep)
        monkeypatch.setattr(driving.sys, "setswitchinterval", lambda _: None)
        self.driver = Driver(self.sim, clock=self.clock, **options)

    async def _sleep(self, seconds: float) -> None:
        self.slept.append(seconds)
        self._pass(seconds)

    def _pass(self, seconds: float) -> None:
        self.clock.pass_by(seconds)
        while self.plans and self.plans[0][0] <= self.clock.now:
            self.plans.pop(0)[1]()
        if self.clock.now >= self._end:
            raise TimeIsUp

    def _frame(self) -> None:
        self.frames.append(self.clock.now)
        self.clock.pass_by(self.frame_cost)
        if self.driver.paused and not self.plans:
            raise TimeIsUp

    def at(self, seconds: float, act: Callable[[], Any]) -> None:
        """Schedule an action after a delay in seconds."""
        self.plans.append((self.clock.now + seconds, act))

    async def advance(self, seconds: float) -> None:
        """Let real time pass; ends early when the run is paused."""
        self._end = self.clock.now + seconds
        with pytest.raises(TimeIsUp):
            await self.driver.run(self._frame)


@pytest.fixture
def world(monkeypatch: pytest.MonkeyPatch) -> Iterator[Callable[..., World]]:
    def make(sim: Simulation | None = None, **options: Any) -> World:
        return World(monkeypatch, sim, **options)

    yield make


# --- following the clock --------------------------------------------------------------------------


@pytest.mark.parametrize("speed", [0.25, 1.0, 3.0, 64.0])
async def test_virtual_time_follows_real_time_at_the_requested_speed(world: Callable[..., World], speed: float) -> None:
    here = world(speed=speed)
    await here.advance(2.0)
    assert here.sim.now == pytest.approx(2.0 * speed * SECOND, abs=1.5 * FRAME * speed * SECOND)


async def test_the_default_frame_rate_is_about_thirty(world: Callable[..., World]) -> None:
    here = world(speed=1.0)
    await here.advance(2.0)
    assert 50 <= len(here.frames) <= 61
    gaps = [later - earlier for earlier, later in zip(here.frames, here.frames[1:], strict=False)]
    assert max(gaps) < 2 * FRAME


async def test_a_speed_change_continues_from_the_current_time(world: Callable[..., World]) -> None:
    here = world(speed=1.0)
    await here.advance(1.0)
    before = here.sim.now
    here.driver.set_speed(4.0)
    await here.advance(1.0)
    assert here.sim.now - before == pytest.approx(4 * SECOND, abs=6 * FRAME * SECOND)


async def test_the_run_does_not_catch_up_after_a_pause(world: Callable[..., World]) -> None:
    here = world(speed=1.0)
    await here.advance(1.0)
    here.driver.paused = True
    before = here.sim.now
    here.clock.pass_by(1000.0)
    here.driver.paused = False
    await here.advance(1.0)
    assert here.sim.now - before == pytest.approx(SECOND, abs=2 * FRAME * SECOND)


async def test_a_suspended_process_resumes_at_the_same_virtual_time(world: Callable[..., World]) -> None:
    here = world(speed=1.0)
    await here.advance(1.0)
    before = here.sim.now
    here.clock.pass_by(1000.0)
    await here.advance(1.0)
    assert here.driver.speed_label == "1×"
    assert here.sim.now - before == pytest.approx(SECOND, abs=2 * FRAME * SECOND)


async def test_a_lower_frame_rate_can_be_requested(world: Callable[..., World]) -> None:
    here = world(speed=1.0, frame=0.2)
    await here.advance(2.0)
    assert 8 <= len(here.frames) <= 11
    assert here.sim.now == pytest.approx(2 * SECOND, abs=2 * FRAME * SECOND)


@pytest.mark.integration(everywhere=True)
async def test_a_slow_machine_accumulates_no_backlog(world: Callable[..., World]) -> None:
    here = world(speed=1000.0)
    here.cost = 0.001
    await here.advance(2.0)
    behind = here.sim.now
    here.driver.set_speed(1.0)
    here.cost = 0.0
    await here.advance(1.0)
    assert behind < 1000 * SECOND
    assert here.sim.now - behind == pytest.approx(SECOND, abs=2 * FRAME * SECOND)


def set_load(here: World, load: float) -> None:
    """Make the events of the run take the share `load` of the real time at the driver's speed."""
    sample = endless()
    events = sample.events
    sample.run(until=40.0)
    here.cost = load / ((sample.events - events) / 10 * here.driver.speed)


@pytest.mark.integration
@pytest.mark.parametrize(("load", "frame_cost"), [(0.5, 0.002), (0.8, 0.002), (0.5, 0.03)])
async def test_a_run_uses_the_time_that_it_needs_to_keep_up(world, load, frame_cost) -> None:
    here = world(endless(), speed=32.0)
    set_load(here, load)
    here.frame_cost = frame_cost
    labels = set()
    here.driver.observers.append(lambda: labels.add(here.driver.speed_label))
    await here.advance(5.0)
    assert 0.95 <= (here.sim.seconds - 30) / (5.0 * 32) <= 1.01
    assert labels == {"32×"}
    assert len(here.frames) >= 5 * (25 if frame_cost < 0.01 else 8)


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("frame_cost", [0.002, 1.5])
async def test_the_label_gives_the_speed_reached_until_the_run_keeps_up(world, frame_cost) -> None:
    here = world(endless(), speed=32.0)
    set_load(here, 4.0)
    here.frame_cost = frame_cost
    real = here.clock.now
    await here.advance(3 + 20 * frame_cost)
    reached = (here.sim.seconds - 30) / (here.clock.now - real)
    assert float(here.driver.speed_label.removeprefix("32×, reaching ")[:-1]) == pytest.approx(reached, rel=0.4)
    assert here.driver.effective_speed == pytest.approx(reached, rel=0.4)

    virtual, real = here.sim.seconds, here.clock.now
    here.cost = here.frame_cost = 0.0
    await here.advance(2.5)
    assert here.driver.speed_label == "32×"
    assert here.sim.seconds - virtual <= (here.clock.now - real + MAX_LAG_S + frame_cost + FRAME) * 32


@pytest.mark.integration(everywhere=True)
async def test_a_pause_or_another_speed_discards_the_speed_reached(world) -> None:
    here = world(endless(), speed=32.0)
    set_load(here, 4.0)
    for change in (partial(here.driver.set_speed, 64.0), partial(setattr, here.driver, "paused", True)):
        await here.advance(1.2)
        assert "reaching" in here.driver.speed_label
        change()
        assert here.driver.speed_label == "64×"


@pytest.mark.parametrize("speed", [2.0, None])
async def test_a_covered_run_waits_and_does_not_catch_up(world, speed) -> None:
    here = world(endless(), speed=speed)
    here.cost = 1e-3
    start, seen = here.clock(), []
    here.driver.is_covered = lambda: 0.2 < here.clock() - start < 0.9
    for later in (0.3, 0.85):
        here.at(later, lambda: seen.append((here.sim.now, len(here.frames), here.driver.is_waiting)))
    await here.advance(1.2)
    assert seen[0] == seen[1] and seen[0][2]
    assert here.sim.now > seen[0][0] and not here.driver.paused
    if speed:
        assert here.sim.seconds - 30 == pytest.approx(0.5 * speed, abs=3 * FRAME * speed)


async def test_a_paused_run_stays_paused_after_it_was_covered(world) -> None:
    here = world(speed=1.0)
    here.driver.is_covered = lambda: not here.driver.paused
    here.at(0.1, partial(setattr, here.driver, "paused", True))
    await here.advance(1.0)
    assert (here.driver.paused, here.sim.now) == (True, 0)


# --- sharing the time -----------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize(("speed", "budget"), [(None, LONG_SLICE), (4096.0, LONG_SLICE), (64.0, PACED_SLICE)])
async def test_no_slice_takes_longer_than_its_budget_by_much(
    world: Callable[..., World], speed: float | None, budget: float
) -> None:
    here = world(endless(), speed=speed)
    here.cost = 20e-6
    woke: list[float] = []
    asleep = here._sleep

    async def sleep(seconds: float) -> None:
        if woke:
            woke[-1] = here.clock.now - woke[-1]
        await asleep(seconds)
        woke.append(here.clock.now)

    driving.anyio.sleep = sleep  # type: ignore[assignment]
    await here.advance(0.5)
    assert woke[:-1]
    assert max(woke[5:-1]) <= 1.25 * budget  # the last chunk may exceed the budget


@pytest.mark.integration
async def test_max_speed_yields_without_sleeping_if_nothing_else_has_work(world: Callable[..., World]) -> None:
    here = world(endless(), speed=None)
    here.cost = 50e-6
    await here.advance(0.2)
    assert len(here.slept) > 8
    assert set(here.slept) == {0}


async def test_every_slice_is_followed_by_sleep_while_output_is_waiting(world: Callable[..., World]) -> None:
    here = world(endless(), speed=None)
    here.cost = 100e-6
    here.driver.run = partial(here.driver.run, is_output_busy=lambda: True)
    await here.advance(0.05)
    assert set(here.slept) == {driving.SLEEP_S}


@pytest.mark.integration(everywhere=True)
async def test_max_speed_waits_while_other_tasks_have_work(world: Callable[..., World]) -> None:
    here = world(endless(), speed=None)
    here.cost = 50e-6
    start, began, events = here.clock(), here.sim.events, []
    here.driver.run = partial(here.driver.run, is_loop_busy=lambda: here.clock() < start + 0.012)
    for later in (0.003, 0.010, 0.025):
        here.at(later, lambda: events.append(here.sim.events - began))
    await here.advance(0.030)
    assert events[0] == events[1] == driving.MIN_CHUNK  # the first slice ended at its first clock check
    assert events[2] > 10 * driving.MIN_CHUNK


@pytest.mark.integration(everywhere=True)
async def test_a_loop_that_is_always_busy_stalls_neither_the_run_nor_the_frames(world: Callable[..., World]) -> None:
    here = world(endless(), speed=None)
    here.cost = 50e-6
    began = here.sim.events
    here.driver.run = partial(here.driver.run, is_loop_busy=lambda: True)
    await here.advance(0.5)
    assert here.sim.events - began > 300
    assert len(here.frames) >= 4


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(("frame_cost", "gap"), [(0.001, 1.5 * FRAME), (0.004, 0.16), (0.05, driving.MAX_FRAME_GAP_S)])
async def test_expensive_frames_are_rarer_at_max_speed(
    world: Callable[..., World], frame_cost: float, gap: float
) -> None:
    here = world(endless(), speed=None)
    here.cost, here.frame_cost = 200e-6, frame_cost
    await here.advance(gap + 0.15)
    assert here.frames[1] - here.frames[0] - frame_cost == pytest.approx(gap, abs=1.25 * LONG_SLICE)


async def test_frames_resume_at_once_after_max_speed(world: Callable[..., World]) -> None:
    here = world(endless(), speed=None)
    here.cost, here.frame_cost = 200e-6, 0.02
    here.at(0.1, lambda: here.driver.set_speed(1.0))
    await here.advance(0.3)
    assert here.frames[1] - here.frames[0] < 0.1 + LONG_SLICE + 2 * FRAME


async def test_slices_are_short_while_the_user_is_typing(world: Callable[..., World]) -> None:
    here = world(endless(), speed=None)
    here.cost = 200e-6
    here.driver.yield_to_input()
    await here.advance(0.2)
    assert here.slept.count(0) > 0.2 / (2 * SLICE)


async def test_a_slow_frame_delays_the_next_one(world: Callable[..., World]) -> None:
    here = world(speed=1.0)
    here.frame_cost = 0.1
    await here.advance(2.0)
    gaps = [later - earlier for earlier, later in zip(here.frames, here.frames[1:], strict=False)]
    assert min(gaps) >= 0.1 + FRAME / 2 - 1e-9


@pytest.mark.integration
async def test_cheaper_events_mean_fewer_clock_reads(world: Callable[..., World]) -> None:
    here = world(endless(), speed=None)
    here.cost = 1e-7
    await here.advance(0.03)
    assert here.driver._chunk == CHUNK
    here.cost = 1e-3
    await here.advance(0.2)
    assert here.driver._chunk == driving.MIN_CHUNK


@pytest.mark.integration
async def test_max_speed_shows_the_event_rate(world: Callable[..., World]) -> None:
    here = world(endless(), speed=None)
    here.cost = 10e-6
    await here.advance(1.5)
    assert 10_000 < here.driver.events_per_second < 100_000
    assert here.driver.speed_label == f"max speed, {here.driver.events_per_second / 1000:,.0f}k ev/s"


@pytest.mark.integration
@pytest.mark.parametrize(("speed", "given"), [(1.0, True), (None, False)])
async def test_idle_tasks_get_the_time_that_a_paced_run_leaves(
    world: Callable[..., World], speed: float | None, given: bool
) -> None:
    here = world(endless(), speed=speed)
    here.cost = 0.0001
    spent: list[float] = []

    def work(seconds: float) -> bool:
        spent.append(seconds)
        here.clock.pass_by(seconds)
        return True

    here.driver.idle_tasks = [work]
    await here.advance(0.5)
    assert bool(spent) is given
    assert set(spent) <= {SLICE}
    assert len(here.frames) >= (14 if speed else 8)  # at max speed, fewer are drawn


async def test_idle_tasks_of_a_paused_run_yield_to_a_key(world: Callable[..., World]) -> None:
    here = world(paused=True)
    calls: list[float] = []
    here.driver.idle_tasks = [lambda _: calls.append(here.clock.now) or True]
    here.at(0.0105, here.driver.yield_to_input)
    await here.advance(0.03)
    gaps = sorted(round((later - earlier) / driving.SLEEP_S) for earlier, later in itertools.pairwise(calls))
    assert gaps[-2:] == [1, 1 + driving.SKIPPED_SLICES_AFTER_KEY]


# --- stopping -------------------------------------------------------------------------------------


async def test_a_paused_run_draws_only_one_frame(world: Callable[..., World]) -> None:
    here = world(paused=True)
    await here.advance(10.0)
    assert len(here.frames) == 1
    assert (here.slept, here.sim.events) == ([], 0)


@pytest.mark.parametrize("starts", ["skip", "play"])
async def test_a_frame_of_a_paused_run_can_set_it_going(world, starts) -> None:
    here = world(endless(), paused=True)
    here.cost = 1e-3  # so that the skip does not end within the frame
    here._end, start = here.clock.now + 60, here.sim.now

    def frame() -> None:
        if here.sim.now >= start + SECOND:
            raise TimeIsUp
        if here.sim.now == start and starts == "skip":
            here.driver.skip_ahead(lambda _: start + SECOND)
            assert here.driver.is_seeking
        elif here.sim.now == start:
            here.driver.paused = False

    with pytest.raises(TimeIsUp):
        await asyncio.wait_for(here.driver.run(frame), 5)
    assert here.sim.now >= start + SECOND


async def test_resuming_and_pausing_at_once_does_not_advance_time(world: Callable[..., World]) -> None:
    here = world(paused=True)

    async def in_a_hurry() -> None:
        """The key is pressed twice before the driver has woken up."""
        here.driver.paused = False
        here.driver.paused = True

    shots = 0

    def frame() -> None:
        nonlocal shots
        shots += 1
        if shots == 2:
            raise TimeIsUp

    import anyio

    with pytest.raises(BaseExceptionGroup) as raised:
        async with anyio.create_task_group() as group:
            group.start_soon(here.driver.run, frame)
            await anyio.lowlevel.checkpoint()
            await anyio.lowlevel.checkpoint()
            here.clock.pass_by(1.0)
            await in_a_hurry()
    assert raised.group_contains(TimeIsUp)
    assert (here.sim.events, here.sim.now) == (0, 0)


async def test_max_speed_passes_the_goal_for_a_later_breakpoint(world: Callable[..., World]) -> None:
    here = world(launch(LateReply, {}, 0, "stop when time >= 3s", record=True), speed=None)
    await here.advance(1.0)
    assert here.driver.paused and "one-outcome" in here.sim.invariant_checker.broken


@pytest.mark.integration
async def test_max_speed_pauses_once_when_the_run_is_over(world: Callable[..., World]) -> None:
    here = world(speed=None)
    here.cost = 1e-5
    await here.advance(60.0)
    assert here.driver.paused and here.sim.over
    assert here.driver.ended
    there = here.sim.events
    here.driver.paused = False
    await here.advance(1.0)
    assert not here.driver.paused and not here.driver.ended
    assert here.sim.events > there


@pytest.mark.integration
async def test_max_speed_pauses_at_the_command_that_ends_a_continuous_load(world: Callable[..., World]) -> None:
    here = world(launch("scaling", {"continuous": True}, 7, "at 2s leave coordinator"), speed=None)
    here.cost = 1e-6
    await here.advance(1.0)
    assert here.driver.ended and here.sim.now == 2 * SECOND


@pytest.mark.integration(everywhere=True)
async def test_max_speed_continues_a_run_that_is_already_over(world: Callable[..., World]) -> None:
    here = world(endless(), speed=1.0)
    here.cost = 1e-5
    here.driver.set_speed(None)
    await here.advance(1.0)
    assert not here.driver.paused
    assert here.sim.now > 30 * SECOND


async def test_after_a_new_fault_the_run_pauses_at_its_end_again(world: Callable[..., World]) -> None:
    here = world(speed=None)
    here.cost = 1e-5
    await here.advance(60.0)
    news = parse('rumour a-02 "something new"', {spec.name: spec for spec in here.sim.scenario.commands})
    assert news is not None
    here.driver.apply(news)
    assert not here.sim.over
    here.driver.paused = False
    await here.advance(60.0)
    assert here.driver.paused and here.sim.over


async def test_max_speed_pauses_when_no_events_are_left(world: Callable[..., World], relay: str) -> None:
    here = world(launch(relay, {"stumble": "yes"}, 7), speed=None)
    await here.advance(60.0)
    assert here.driver.paused


async def test_at_a_finite_speed_time_advances_without_events(world: Callable[..., World], relay: str) -> None:
    here = world(launch(relay, {"stumble": "yes"}, 7), speed=2.0)
    await here.advance(3.0)
    assert here.sim.now == pytest.approx(6 * SECOND, abs=3 * FRAME * SECOND)


async def test_a_refused_command_does_not_stop_the_run(world: Callable[..., World]) -> None:
    here = world(launch("gossip", {"agents": 6}, 7, "at 100ms crash a-02\nat 200ms crash a-02"), speed=1.0)
    await here.advance(1.0)
    assert here.sim.now > 0.9 * SECOND
    assert here.sim.commands == ["at 100ms crash a-02"]


# --- one event at a time --------------------------------------------------------------------------


def test_step_pauses_and_runs_one_event() -> None:
    sim = launch("gossip", {"agents": 6}, 7)
    driver = Driver(sim, clock=Clock())
    assert driver.step()
    assert (driver.paused, sim.events) == (True, 1)


def test_step_skips_a_refused_command() -> None:
    sim = launch("gossip", {"agents": 6}, 7, "at 0s restart a-02")
    assert Driver(sim, clock=Clock()).step()
    assert (sim.events, sim.commands) == (1, [])


def test_back_pauses_and_ends_at_the_start() -> None:
    sim = launch("gossip", {"agents": 6}, 7)
    driver = Driver(sim, clock=Clock())
    sim.run(events=3)
    assert [driver.back() for _ in range(4)] == [True, True, True, False]
    assert (driver.paused, sim.events) == (True, 0)


async def test_resuming_after_a_rewind_starts_from_the_rewound_position(world: Callable[..., World]) -> None:
    here = world(speed=1.0)
    await here.advance(3.0)
    here.driver.back()
    there = here.sim.now
    here.clock.pass_by(100.0)
    here.driver.paused = False
    await here.advance(1.0)
    assert here.sim.now - there == pytest.approx(SECOND, abs=2 * FRAME * SECOND)


# --- speeds in words ------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("speed", "words"),
    [(1.0, "1×"), (4.0, "4×"), (0.5, "1/2×"), (0.125, "1/8×"), (0.3, "0.3×"), (1.5, "1.5×"), (None, "max speed")],
)
def test_the_speed_label(speed: float | None, words: str) -> None:
    assert Driver(launch("gossip", {"agents": 2}, 7), speed=speed, clock=Clock()).speed_label == words


@pytest.mark.parametrize(("asked", "kept"), [(1e300, 4096.0), (1e-9, 1 / 1024), (2.0, 2.0)])
async def test_speeds_stay_within_bounds(world: Callable[..., World], asked: float, kept: float) -> None:
    here = world(speed=asked)
    assert here.driver.speed == kept
    here.driver.set_speed(asked)
    assert here.driver.speed == kept
    await here.advance(0.1)


# --- time to spare --------------------------------------------------------------------------------


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(("speed", "taken"), [(8.0, True), (None, False)])
async def test_checkpoints_are_taken_in_idle_time(
    world: Callable[..., World], monkeypatch: pytest.MonkeyPatch, speed: float | None, taken: bool
) -> None:
    monkeypatch.setattr("app.runs.rewinding.prefetch.MIN_RUN_EVENTS", 50)
    monkeypatch.setattr("app.runs.rewinding.prefetch.CHUNK", 20)
    here = world(endless(), speed=speed)
    here.cost = 0.0005
    await here.advance(0.5)
    assert here.sim.events > 300
    assert any(saved.checkpoint.is_packed for saved in here.driver.history.tree.saved) is taken


def test_max_speed_pauses_at_the_event_that_ends_the_run() -> None:
    straight = launch("gossip", {"agents": 2, "mode": "push", "timing": "rounds"}, 3)
    straight.finish()
    sim = launch("gossip", {"agents": 2, "mode": "push", "timing": "rounds"}, 3)
    driver = Driver(sim, speed=None, clock=Clock())
    for _ in range(100):
        driver._run_slice(1.0)
        if driver.paused:
            break
    assert (sim.events, sim.now) == (straight.events, straight.now)
    assert driver.ended


async def test_the_screen_has_priority_after_a_key_press(world: Callable[..., World]) -> None:
    here = world(endless(), speed=None)
    here.cost = 0.0001
    began, seen = here.sim.events, []
    for later in (0.002, 0.007, 0.020):
        here.at(later, lambda: seen.append(here.sim.events > began))
    here.driver.yield_to_input()
    await here.advance(0.060)
    assert seen == [False, False, True]


@pytest.mark.integration(everywhere=True)
async def test_frames_are_rarer_at_max_speed_while_the_user_is_typing(world: Callable[..., World]) -> None:
    here = world(endless(), speed=None)
    here.cost = 0.0001
    here.driver.yield_to_input()
    await here.advance(driving.MAX_FRAME_GAP_S + 0.2)
    assert here.frames[1] - here.frames[0] == pytest.approx(driving.MAX_FRAME_GAP_S, abs=0.01)
    assert here.frames[-1] - here.frames[-2] == pytest.approx(1.5 * FRAME, abs=LONG_SLICE)


async def test_frames_are_dropped_while_the_terminal_is_behind(world: Callable[..., World]) -> None:
    here = world()
    start = here.clock()
    here.driver.run = partial(here.driver.run, is_output_busy=lambda: here.clock() < start + 1.0)
    await here.advance(2.0)
    assert min(here.frames) >= start + 1.0
    assert len(here.frames) == pytest.approx(1 / FRAME, abs=2)
    assert here.sim.seconds == pytest.approx(2.0, abs=0.1)
