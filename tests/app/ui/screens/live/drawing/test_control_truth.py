"""The drawn values of the control run against independent runs, under random faults, repairs and rewinds."""

import re
from contextlib import suppress
from itertools import count
from random import Random

import pytest

from engine.base.duration import SECOND, format_duration
from engine.base.errors import CommandError
from engine.base.viewdata.formatting import format_metric
from scenarios.launch import launch
from swarmscope import simulate
from tests.support.app import NARROW, WIDE, until
from tests.support.random_faults import demo_screen, fault_and_repair, play_until, read, rewind
from tests.support.scenarios import SINGLE
from widgets.metrics.values import value_forms

STEPS = 7
WORK = {
    "gossip": "rumour a-02 hello",
    "auction": "announce leader",
    "pow": "pay miner-1 miner-2 1",
    "pbft": "pay c-1 c-2 5",
    "scaling": "routing random",
}
"""A command of each featured scenario that the control gets too."""
WITHOUT_WORK = [name for name in SINGLE if name not in WORK]


class Model:
    """The user's commands, and from those the script of the control. It does not read the fault log."""

    def __init__(self):
        self.script = []
        self.without_faults = {}  # by the time of each fault that was given while no other was active
        self.repairs = ()

    def control_script(self, frame, controls):
        """Return the script of the control that `frame` shows, or None if it shows none.

        The recovery decides at which of the possible times the control starts, and for how long the column stays.
        """
        if not frame.has_control:
            assert not self.repairs or controls.verdict().chart.is_final
            return None
        return "\n".join(self.without_faults[controls.current.period.start.time])

    def copy(self):
        other = Model()
        vars(other).update(vars(self), script=list(self.script), without_faults=dict(self.without_faults))
        return other

    def act(self, screen, random):
        """Give a random fault, repair or command."""
        sim = screen.sim
        fault, repair = fault_and_repair(sim, random)
        kind = random.choice(("fault", "repair", "repair", "work") if self.repairs else ("fault", "fault", "work"))
        if kind == "repair":
            self._give(screen, self.repairs[0])
            self.repairs = self.repairs[1:]
        elif kind == "work" and sim.scenario.name in WORK:
            line = self._give(screen, WORK[sim.scenario.name])
            self.without_faults = {time: [*script, line] for time, script in self.without_faults.items()}
        elif repair not in self.repairs and not (sim.scenario.name == "scaling" and " w-" in repair):
            # The coordinator would remove a faulty worker, which is a repair that this model cannot foresee.
            self._give(screen, fault)
            if not self.repairs:
                self.without_faults[sim.now] = self.script[:-1]
            self.repairs = (*self.repairs, repair)

    def _give(self, screen, command):
        screen.run_command(command)
        self.script.append(f"at {format_duration(screen.sim.now)} {command}")
        return self.script[-1]


def plain(label):
    """Remove the name of the update that gossip adds to `coverage`."""
    return re.sub(r"^\S+ (?=cov)", "", label)


def compare_with_independent_runs(run, frame, script):
    """Check each drawn row against a run with `script`. Return how many rows differ from their control."""
    if script is None:
        return 0
    kind, params, seconds = type(run.scenario), run.params, frame.now / SECOND
    params = {name: getattr(params, name) for name in params.__struct_fields__}
    sampled = launch(kind, params, run.seed, script, record=True)  # only such a run has recent values
    sampled.run(until=seconds)
    totals = simulate(kind, params, run.seed, until=seconds, script=script).metrics()
    views = sampled.scenario.metric_views(sampled)
    assert frame.rows
    for label, row in frame.rows.items():
        if not row.control:  # no delay is compared while work has stopped
            assert row.value.endswith("s")
            continue
        pattern = ".*".join(re.escape(part.strip()) for part in plain(label).split("…"))
        matching = [view for view in views if re.fullmatch(pattern, plain(view.label))]
        expected = {view.value for view in matching}
        if row.is_whole_run and len(matching) == 1 and matching[0].name in totals:
            expected = {format_metric(totals[matching[0].name], percent=matching[0].is_share)}
        drawn = re.sub(r"\.0+(?!\d)", "", row.value if row.control == "same" else row.control)
        expected = {re.sub(r"\.0+(?!\d)", "", form) for value in expected for form in value_forms(value)}
        if any(value.endswith("…") for value in expected):  # too long for the column, and digits are never cut
            expected.add("…")
        units = ("", *[view.unit for view in matching])
        assert drawn in {value + unit for value in expected for unit in units}, (label, frame.now, script)
    return sum(row.control != "same" for row in frame.rows.values())


async def settled(screen, pilot):
    """Return the cells once the application has used its idle time."""
    screen.draw(everything=True)
    await until(pilot, lambda: not screen.control.controls.has_work)
    return await read(screen, pilot)


async def check(name, seed, size):
    """Play a demo, rewind to each frame, and continue from one in a new branch. Return how many values differed."""
    random = Random(f"{name} {seed}")
    async with demo_screen(name, seed, size) as (screen, pilot):
        sim, seen = screen.sim, []
        second = sim.scenario.default_speed * SECOND  # of real time

        async def play(model, steps):
            for _ in range(steps):
                play_until(screen, sim.now + round(random.uniform(0.1, 1) * second))
                with suppress(CommandError):  # such as a payment by a client that is down
                    model.act(screen, random)
                play_until(screen, sim.now + round(random.choice((1, 1, 6)) * random.uniform(1, 6) * second))
                frame = await settled(screen, pilot)
                seen.append((frame, model.copy(), model.control_script(frame, screen.control.controls)))

        await play(Model(), STEPS)
        for live, _, _ in random.sample(seen, len(seen)):
            await rewind(screen, pilot, live.now)
            assert (await settled(screen, pilot)).metrics == live.metrics
        screen.driver.history.fork()
        await play(next(model for frame, model, _ in seen if frame.now == sim.now).copy(), 2)
    return sum(compare_with_independent_runs(sim, frame, script) for frame, _, script in seen)


@pytest.mark.integration
@pytest.mark.parametrize(("name", "size"), [("pbft", NARROW), ("gossip", WIDE)])
async def test_the_drawn_control_values_are_those_of_the_run_without_the_faults(name, size):
    assert await check(name, 1, size) > 0


@pytest.mark.slow
@pytest.mark.parametrize(("name", "seed"), [*zip(WORK, count(10, 2)), *zip(WITHOUT_WORK, count(1, 2))])
async def test_the_drawn_control_values_are_right_in_every_scenario(name, seed):
    await check(name, seed, WIDE)
