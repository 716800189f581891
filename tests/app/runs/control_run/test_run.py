"""A control run is exact at every moment, in whatever order and in whatever slices it gets there."""

import itertools
import math
from random import Random

import pytest

from app.runs.control_run import run as control_run
from app.runs.control_run.run import TOO_LARGE, ControlRun
from app.runs.rewinding.history import History
from engine.base.commands.grammar import parse
from engine.base.duration import NEVER, SECOND
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from swarmscope import Agent, Message, Role, Scenario
from tests.support.engine import PuppetScenario


def history_of(script="", name="pbft", params=None, clock=lambda: 0.0):
    return History(launch(name, params or {"latency_model": "constant"}, 1, script, record=True), clock)


def give(history, text):
    history.apply(parse(text, {spec.name: spec for spec in history.sim.scenario.commands}))


def follow(control, history, deadline=math.inf):
    log = history.sim.fault_log
    return control.seek(log.present(), history.sim.events, log.commands, deadline)


def state(sim):
    return sim.now, sim.events - len(sim.commands), sim.messages, sim.metrics()


@pytest.mark.integration
def test_after_a_fault_that_touches_nothing_both_runs_are_equal_at_every_step():
    """Constant latency makes many events simultaneous, and commands arrive between them."""
    history, random = history_of(), Random(1)
    history.advance(NEVER, 25)
    give(history, "loss 1%")
    give(history, "loss 0%")
    control = ControlRun(history, history.sim.fault_log.open_period)
    ranks = set()
    for step in range(120):
        if step % 11:
            history.advance(NEVER, 1)
        else:
            give(history, "pay c-1 c-2 1")
        assert follow(control, history)
        assert state(control.history.sim) == state(history.sim)
        ranks.add(control.position.rank)
    assert len(ranks) > 5
    for index in random.sample(range(26, history.sim.events), 20):
        history.go_to(index)
        assert follow(control, history)
        assert state(control.history.sim) == state(history.sim)


@pytest.mark.integration(everywhere=True)
def test_a_command_precedes_the_events_that_only_the_control_has_at_its_time():
    healthy = history_of()
    healthy.advance(NEVER, 30)
    time = healthy.sim.now
    history = history_of("at 1ms crash r*")
    history.go_to_time(time)
    control = ControlRun(history, history.sim.fault_log.open_period)
    follow(control, history)  # through all events of that time
    give(history, "pay c-1 c-2 1")
    history.go_to_time(SECOND)
    follow(control, history)
    expected = history_of(f"at {time}us pay c-1 c-2 1")
    expected.go_to_time(SECOND)
    assert control.history.sim.digest == expected.sim.digest


@pytest.mark.integration(everywhere=True)
def test_a_seek_stops_at_its_deadline_and_has_no_position_until_it_is_finished():
    clock = itertools.count().__next__
    history = history_of("at 1s crash r0\nat 1.5s pay c-1 c-2 1\nat 9s crash r1", clock=clock)
    history.go_to_time(2 * SECOND)
    before = history.position, history.sim.digest
    control, slices = ControlRun(history, history.sim.fault_log.open_period), 0
    while not follow(control, history, clock() + 2):
        assert control.position is None
        slices += 1
    expected = history_of("at 1.5s pay c-1 c-2 1")
    expected.go_to_time(2 * SECOND)
    assert slices > 3
    assert (control.history.sim.digest, control.history.sim.pending) == (expected.sim.digest, [])
    assert (history.position, history.sim.digest) == before


@pytest.mark.parametrize(
    ("later", "problem"),
    [("", ""), ("at 4s send p-1 p-2 stumble", "the run without the fault failed: ValueError: stumbled")],
)
def test_a_control_fails_only_by_an_exception_after_the_fault(later, problem):
    history = history_of(f"at 1s send p-1 p-3 stumble\nat 2s restart p-3\nat 3s crash p-2\n{later}", PuppetScenario)
    history.go_to_time(5 * SECOND)
    assert history.sim.failure_count == 1
    control = ControlRun(history, history.sim.fault_log.open_period)
    assert follow(control, history)
    assert control.problem.partition(" (engine.py, line ")[0] == problem


class Frame(Message):
    pass


class Switch(Agent):
    """Forwards every frame, so that their number doubles at each hop."""

    def on_start(self):
        if self.id == 0:
            self.ctx.set_timer("send", SECOND)

    def on_timer(self, name):
        self.ctx.send_neighbours(Frame())

    def on_frame(self, sender, frame):
        for other in self.ctx.neighbours:
            if other != sender:
                self.ctx.send(other, frame)


class Storm(Scenario):
    name, title, roles = "storm", "Broadcast storm", (Role("s{}", Switch, 4),)


def stopped_storm(seconds, clock=lambda: 0.0):
    history = History(launch(Storm, {}, 0, "at 1.2s crash s3,s4", record=True), clock)
    history.go_to_time(round(seconds * SECOND))
    return history, ControlRun(history, history.sim.fault_log.open_period)


@pytest.mark.parametrize(
    ("limit", "other"), [("EVENT_ALLOWANCE", "PENDING_ALLOWANCE"), ("PENDING_ALLOWANCE", "EVENT_ALLOWANCE")]
)
def test_each_limit_stops_a_storm_and_a_rewind_has_values_again(monkeypatch, limit, other):
    monkeypatch.setattr(control_run, limit, 1_000)
    monkeypatch.setattr(control_run, other, 50_000)
    history, control = stopped_storm(10)
    assert follow(control, history)
    assert control.problem == TOO_LARGE
    assert control.history.sim.calendar.number < 4_000
    history.go_to_time(1_250_000)
    assert follow(control, history)
    assert (control.problem, control.history.sim.now) == ("", 1_250_000)


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("limit", ["EVENT_ALLOWANCE", "PENDING_ALLOWANCE"])
def test_the_moment_at_which_a_control_is_too_large_does_not_depend_on_its_slices(monkeypatch, limit):
    monkeypatch.setattr(control_run, limit, 300)
    clock, times = itertools.count().__next__, range(1_300_000, 1_800_000, 50_000)
    history, control = stopped_storm(1.25, clock)
    sliced, at_once = [], []
    for time in times:
        history.go_to_time(time)
        while not follow(control, history, clock() + 3):
            pass
        sliced.append(control.problem)
        fresh = ControlRun(history, history.sim.fault_log.open_period)
        follow(fresh, history)
        at_once.append(fresh.problem)
    assert sliced == at_once
    assert (sliced[0], sliced[-1]) == ("", TOO_LARGE)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["gossip", "auction", "pow", "pbft", "scaling"])
def test_a_featured_demo_stays_within_the_limits_through_ten_minutes_of_outage(name):
    history = History(launch(name, with_preset(find(name), DEMO, {}), 1, "at 1s crash *", record=True), lambda: 0.0)
    history.go_to_time(601 * SECOND)
    control = ControlRun(history, history.sim.fault_log.open_period)
    assert follow(control, history)
    assert (control.problem, control.history.sim.now) == ("", 601 * SECOND)
