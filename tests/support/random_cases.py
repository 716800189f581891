"""Seeded random cases: legal parameters, then random faults and their repair."""

import math
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from random import Random
from typing import Any

from engine.base.duration import NEVER, SECOND, format_duration
from engine.base.errors import CommandError, ParameterError, ScenarioError
from engine.declarations.params import ParamSpec, specs
from engine.simulation import Simulation
from engine.tools.hunt.trial import repair_commands
from scenarios.launch import launch
from scenarios.registry import find
from tests.support.cases import cases

DEFAULT_SHARE = 0.4  # of the parameters keep their default
END_SHARE = 0.15  # of the drawn numbers are an end of their range
SPREAD = 10  # a number without a limit is drawn from its default divided by this, to its default multiplied by this
NETWORK_LIMITS = {"latency": (0, 1), "loss": (0, 0.2), "degree": (2, 6)}
MAX_FAULTS = 4
FAULT_EVENTS = 500  # the most events between two faults
EVENTS_PER_CHECK = 100
MAX_EVENTS = 60_000  # a run that has not completed its work after this many more events has stalled
STEPS = 2  # by which an endless run must progress


@dataclass(frozen=True, kw_only=True)
class Space:
    """The part of a scenario's parameter space that is cheap to run."""

    sizes: Mapping[str, tuple[float, float]]  # ranges of the parameters whose default is too large
    limits: Mapping[str, tuple[float, float]] = field(default_factory=dict)  # ranges that replace `SPREAD`
    endless: Mapping[str, Any] = field(default_factory=dict)  # the parameters of continuous load, in half of the cases
    new_work: Callable[[Simulation], str] = lambda sim: ""  # a command to give at the start and after the repairs
    progress: Callable[[Simulation], float] | None = None  # replaces the `progress` of the scenario's `Case`
    needs_a_pause: tuple[str, ...] = ()  # liveness invariants that continuous load can keep pending
    gives_up_liveness: Callable[[Simulation], bool] = lambda sim: False  # the product must tell the user so


class PropertyViolationError(AssertionError):
    """A violated property, with the command and the script that reproduce it."""

    def __init__(self, sim: Simulation, params: Mapping[str, Any], problem: str) -> None:
        options = " ".join([f"-p {name}={value}" for name, value in params.items()])
        command = f"swarmscope run {sim.scenario.name} --seed {sim.seed} --until {sim.seconds} {options}"
        super().__init__("\n".join([problem, command, *sim.commands]))


def check_case(name: str, space: Space, seed: int) -> bool:
    """Run one case without faults and with faults. Return False if it stalled, as its parameters allow."""
    random = Random(f"{name} {seed}")
    params, sim = draw_run(name, space, seed, random)
    has_completed = complete_work(sim, params, space)
    duration = sim.now
    sim = launch(name, params, seed)
    inject_and_repair(sim, duration, random)
    return complete_work(sim, params, space) and has_completed


def draw_run(name: str, space: Space, seed: int, random: Random) -> tuple[dict[str, Any], Simulation]:
    """Draw parameters until the scenario accepts them, and return them with their run."""
    ranges = {**NETWORK_LIMITS, **space.limits, **space.sizes}
    declared = [spec for spec in specs(find(name).Params) if spec.type != "text"]
    while True:
        drawn = [spec for spec in declared if spec.name in space.sizes or random.random() > DEFAULT_SHARE]
        params = {spec.name: draw_value(spec, ranges.get(spec.name), random) for spec in drawn}
        if random.random() < 0.5:
            params |= space.endless
        with suppress(ParameterError, ScenarioError):  # such as a topology that needs more agents
            return params, launch(name, params, seed)


def draw_value(spec: ParamSpec, limits: tuple[float, float] | None, random: Random) -> Any:
    """Draw a choice, or a number on a logarithmic scale from the declared range within `limits`."""
    if spec.choices or spec.type == "yes/no":
        return random.choice(spec.choices or (False, True))
    lowest, highest = spec.low or 0, math.inf if spec.high is None else spec.high
    if limits is None:
        limits = (0, 1) if highest <= 1 else (spec.default / SPREAD, spec.default * SPREAD)
    low, high = max(lowest, limits[0]), min(highest, limits[1])
    if random.random() < END_SHARE or low == high:
        value = random.choice((low, high))
    elif spec.type == "integer" and high <= 20:
        value = random.uniform(low - 0.5, high + 0.5)
    else:
        value = math.exp(random.uniform(math.log(low or high / 100), math.log(high)))
    return round(value) if spec.type == "integer" else float(f"{value:.3g}")


def inject_and_repair(sim: Simulation, duration: int, random: Random) -> None:
    """Apply random faults within about `duration` µs, and then undo all of them."""
    duration = max(duration, SECOND)
    for _ in range(random.randint(1, MAX_FAULTS)):
        sim.run_to(sim.now + random.randrange(duration // 3), random.randrange(FAULT_EVENTS))
        with suppress(CommandError):  # such as the crash of an agent that is down
            sim.apply(draw_fault(sim, random))
    sim.run_to(sim.now + random.randrange(2 * duration), random.randrange(2 * FAULT_EVENTS))
    for command in list(repair_commands(sim)):
        if command.startswith("loss"):
            sim.apply(f"loss {sim.params.loss * 100:.6f}%")
        elif not command.startswith("byzantine"):  # an attacker that a parameter asks for stays
            sim.apply(command)


def draw_fault(sim: Simulation, random: Random) -> str:
    """Return a fault that every protocol must survive. Clock skew and Byzantine agents have their own tests."""
    names = [sim.names[agent] for agent in sim.present()]
    who = ",".join(random.sample(names, random.choice((1, 1, random.randint(1, len(names))))))
    delay = round(max(sim.params.latency, 0.01) * random.choice((3, 10, 20, 50)) * SECOND)
    return random.choice(
        [
            f"crash {who}",
            f"crash {who}",
            "restart *",
            f"freeze {who}",
            f"slow {who} 5x",
            f"partition {who} | *",
            f"partition {who} > *",
            f"loss {random.choice((30, 60, 100))}%",
            "duplicate 30%",
            "reorder 50%",
            f"latency {format_duration(delay)}",
        ]
    )


def complete_work(sim: Simulation, params: Mapping[str, Any], space: Space) -> bool:
    """Run until the work is complete or, under continuous load, has progressed.

    If it stalls, return False if the parameters allow that. Raise PropertyViolationError for anything else.
    """
    if command := space.new_work(sim):
        sim.apply(command)
    may_stall = space.gives_up_liveness(sim)
    exempt = space.needs_a_pause if sim.scenario.is_endless else ()
    progress = space.progress or cases()[sim.scenario.name].progress
    goal = progress(sim) + STEPS
    start = sim.events
    unmet = None  # the liveness invariants that have not held at any check since the work progressed
    while True:
        is_idle = not sim.run_to(NEVER, EVENTS_PER_CHECK, to_the_end=True)
        if sim.failures:
            raise PropertyViolationError(sim, params, sim.failures[0].error)
        for invariant, violation in sim.invariant_checker.broken.items():
            raise PropertyViolationError(sim, params, f"{invariant} is violated: {violation.detail}")
        if progress(sim) >= goal if sim.scenario.is_endless else is_idle:
            unmet = {
                name: detail
                for name, detail in sim.invariant_checker.unmet_liveness().items()
                if name not in exempt and (unmet is None or name in unmet)
            }
            if not unmet:
                return True
        if may_stall and (is_idle or sim.events - start > MAX_EVENTS // 10):
            return False
        if is_idle or sim.events - start > MAX_EVENTS:
            unmet = unmet or sim.invariant_checker.unmet_liveness()
            raise PropertyViolationError(sim, params, f"the work does not complete: {unmet}; {sim.over}")
