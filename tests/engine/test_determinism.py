"""A run is a pure function of its scenario, parameters, seed and commands."""

import os
import subprocess
import sys
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from engine.base.errors import CommandError
from engine.simulation import Simulation
from scenarios.launch import launch
from tests.support.cases import cases
from tests.support.engine import (
    FAULTS,
    BusyAgent,
    BusyScenario,
    busy_run,
    in_flight,
    observable_state,
    puppet_run,
    try_command,
)
from tests.support.paths import ROOT

PROGRAM = """
from scenarios.launch import launch
from tests.support.engine import busy_run

sim = launch("gossip", {"agents": 60, "timing": "poisson", "latency_model": "lognormal", "loss": 0.1}, 7,
             "at 1s crash 30%\\nat 2s byzantine 2 liar\\nat 2s partition 30% of a-0*,a-1* | 30% of a-2*\\n"
             "at 3s rumour a-60 news\\nat 4s heal\\nat 5s join 3")
sim.finish(until=8.0)
bees = busy_run(20, seed=3)
for at, command in enumerate(["crash 30%", "join 2", "freeze 30%", "thaw *", "leave 2", "restart *"], 1):
    bees.schedule(f"at {at * 50}ms {command}")
bees.run(until=0.5)
print(sim.digest, sim.events, sim.metrics(), sim.commands, bees.digest, bees.events, bees.metrics())
"""


@pytest.mark.integration
def test_nothing_depends_on_the_hash_seed_or_the_process() -> None:
    told = set()
    for hash_seed in ("0", "1", "random"):
        environment = {**os.environ, "PYTHONHASHSEED": hash_seed, "PYTHONPATH": str(ROOT)}
        done = subprocess.run(
            [sys.executable, "-c", PROGRAM], env=environment, cwd=ROOT, capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, done.stderr
        told.add(done.stdout)
    assert len(told) == 1
    assert "crash 30%" in told.pop()


@pytest.mark.integration
def test_the_digests_of_these_runs_never_change() -> None:
    # Whoever sees this fail has changed what every recording and every published digest means. There may be good
    # reason to; then say so in the changelog.
    sim = busy_run(seed=7)
    for at, command in enumerate(("crash 30%", "latency lognormal 5ms 0.5", "duplicate 10%", "restart *", "join"), 1):
        sim.schedule(f"at {at * 20}ms {command}")
    sim.run(events=3_000)
    assert (sim.now, sim.digest) == (799322, "191fde3d5ff2e5c4f528ce96da060d77")


@pytest.mark.integration
def test_disabling_the_digest_does_not_change_a_run() -> None:
    plain, quick = busy_run(), busy_run(digest=False)
    for sim in (plain, quick):
        sim.schedule("at 40ms crash 30%")
        sim.run(events=2_000)
    assert quick.digest == ""
    pictures = observable_state(plain), observable_state(quick)
    for one in pictures:
        del one["digest"]
    assert pictures[0] == pictures[1]


@pytest.mark.integration
def test_seed_parameters_and_commands_all_affect_the_digest() -> None:
    def digest(seed: int = 1, command: str = "", **params: Any) -> str:
        sim = busy_run(seed=seed, **params)
        if command:
            sim.schedule(command)
        sim.run(events=500)
        return sim.digest

    digests = {
        digest(),
        digest(seed=2),
        digest(latency=0.006),
        digest(loss=0.06),
        digest(agents=7),
        digest(command="at 30ms crash b-1"),
        digest(command="at 31ms crash b-1"),
        digest(command="at 30ms crash b-2"),
        digest(command="at 30ms loss 5%"),  # which changes nothing but that it was given
    }
    assert len(digests) == 9
    assert digest() == digest()


def test_a_draw_in_one_place_does_not_shift_another() -> None:
    class Dice(BusyAgent):
        """Draws more often than other bees."""

        def on_start(self) -> None:
            if self.id == 2:
                for _ in range(7):
                    self.rng.word()
            super().on_start()

    class Casino(BusyScenario):
        def create(self, name: str, role: str) -> BusyAgent:
            return Dice()

    plain, casino = busy_run(), Simulation(Casino(busy_run().params), 1)
    for sim in (plain, casino):
        sim.run(until=0)
    first = {event[2]: event[0] for event in plain.calendar}
    second = {event[2]: event[0] for event in casino.calendar}
    assert {agent for agent in first if first[agent] != second[agent]} == {2}


def test_a_join_or_crash_does_not_shift_the_random_draws_of_others() -> None:
    plain, crowded = (
        puppet_run(4, latency_model="lognormal", loss=0.3),
        puppet_run(5, latency_model="lognormal", loss=0.3),
    )
    crowded.apply("join")
    for number in range(50):
        for sim in (plain, crowded):
            sim.agent(1).ctx.send(2, number)
        crowded.agent(4).ctx.send(2, "noise")
    fates = [[(event[0], event[4]) for event in in_flight(sim) if event[3] == 1] for sim in (plain, crowded)]
    assert len(fates[0]) == 50
    assert fates[0] == fates[1]


@pytest.mark.integration
@settings(max_examples=40)
@given(
    st.lists(st.sampled_from(FAULTS) | st.integers(1, 150) | st.floats(0.0001, 0.05), max_size=25),
    st.lists(st.tuples(st.sampled_from(FAULTS), st.integers(0, 400)), max_size=4),
    st.integers(0, 3),
)
def test_replaying_the_commands_reproduces_a_run(
    acts: list[str | int | float], script: list[tuple[str, int]], seed: int
) -> None:
    sim = busy_run(seed=seed)
    for command, at in script:
        sim.schedule(f"at {at}ms {command}")
    for act in acts:
        if isinstance(act, str):
            try_command(sim, act)
        else:
            go(sim, act)
    again = busy_run(seed=seed)
    for command in sim.commands:
        again.schedule(command)
    again.run(events=sim.events)
    again.run_to(sim.now, 0)
    assert again.commands == sim.commands
    assert again.digest == sim.digest
    assert [str(agent.state()) for agent in again.agents] == [str(agent.state()) for agent in sim.agents]
    assert [(event.index, event.summary) for event in again.trace.events() if not event.note] == [
        (event.index, event.summary) for event in sim.trace.events() if not event.note
    ]


def go(sim: Simulation, act: int | float) -> None:
    """Go on for so many events or seconds, whatever scripted commands are refused on the way."""
    goal = sim.events + act if isinstance(act, int) else sim.seconds + act
    while True:
        try:
            if isinstance(act, int):
                sim.run(events=int(goal) - sim.events)
            else:
                sim.run(until=goal)
            return
        except CommandError:
            continue


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    ("steps", "text"),
    [
        ([0], "at event 0 crash b-1"),
        ([0.0], "at event 6 crash b-1"),
        ([20], "at event 20 crash b-1"),
        ([0.500_001], "at 500.001ms crash b-1"),  # between two events only the time says when
        ([0.500_001, 1], "at event "),
    ],
)
def test_a_command_is_logged_in_a_form_that_can_be_replayed(steps: list[int | float], text: str) -> None:
    sim = busy_run()
    for step in steps:
        go(sim, step)
    sim.apply("crash b-1")
    sim.apply("restart b-1")
    at = sim.events - 2
    assert text in sim.commands[0]
    assert sim.commands[1] == f"at event {at + 1} restart b-1"
    sim.run(until=1)
    again = busy_run()
    for command in sim.commands:
        again.schedule(command)
    again.run(until=1)
    assert observable_state(again) == observable_state(sim)


def test_a_command_between_events_of_one_time_is_logged_by_event_number() -> None:
    sim = puppet_run(3)
    for number in range(3):
        sim.agent(0).ctx.send(1, number)
    sim.run(events=2)
    sim.schedule("at 1ms crash p-2")  # two of three events of this moment have happened
    sim.schedule("freeze p-3")
    sim.run(until=1)
    assert sim.commands == ["at event 5 crash p-2", "at event 6 freeze p-3"]
    again = puppet_run(3)
    for number in range(3):
        again.agent(0).ctx.send(1, number)
    for command in sim.commands:
        again.schedule(command)
    again.run(until=1)
    assert again.digest == sim.digest


def test_typed_commands_and_scripts_are_equivalent() -> None:
    script = ["at 30ms crash 2", "at 45ms restart *", "at 45ms join", "at 60ms latency 1ms..2ms b-1 - *"]
    scripted, typed = busy_run(), busy_run()
    for line in script:
        scripted.schedule(line)
    for pause, line in zip((0.0, 0.044, 0.044999, 0.0599), script, strict=True):
        typed.run(until=pause)
        typed.apply(line)
    for sim in (scripted, typed):
        sim.run(until=0.2)
    assert observable_state(typed) == observable_state(scripted)
    assert typed.commands == script


SMALL = {name: case.short for name, case in cases().items() if case.short is not None}


@pytest.mark.integration
@pytest.mark.parametrize("name", SMALL)
def test_every_scenario_ends_at_the_event_that_finishes_it(name: str) -> None:
    from engine.declarations.params import specs
    from scenarios.registry import find

    known = {spec.name for spec in specs(find(name).Params)}
    params = {key: value for key, value in SMALL[name].items() if key in known}
    whole = launch(name, params, 1)
    whole.finish()
    assert whole.over
    pieces = launch(name, params, 1)
    pieces.stop_at()
    while pieces.advance(37):
        pass
    assert (pieces.events, pieces.now, pieces.digest) == (whole.events, whole.now, whole.digest)
    before = launch(name, params, 1)
    before.run(events=whole.events - 1)
    assert not before.over
    before.step()
    assert before.over == whole.over
