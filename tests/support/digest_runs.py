"""The runs that must have the same digest and metrics on every Python and platform.

`python -m tests.support.digest_runs` prints them for `.ci/digests.py`. Paths are relative to the checkout.
"""

from collections.abc import Iterator
from contextlib import suppress
from random import Random
from typing import Any, NamedTuple

from engine.base.duration import SECOND
from engine.base.errors import ParameterError, ScenarioError
from engine.declarations.params import specs
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.registry import find
from tests.support.cases import cases
from tests.support.random_cases import draw_value, inject_and_repair
from tests.support.scenarios import SINGLE

RANDOM_RUNS = 4  # of each scenario
CHANGED_PARAMS = 5
FAULT_PERIOD = 5 * SECOND
DEFINITIONS = "tests/releases/d4389ff5-3.11/inputs"


class Run(NamedTuple):
    """The `arguments` of `swarmscope run`, and the commands of its `script`."""

    arguments: str
    script: tuple[str, ...] = ()


SENSITIVE_RUNS = {
    "pow-hashpower": Run("pow -p miners=12 --seed 0 --until 20", ("at 0s hashpower miner-1 0.6",)),
    "pow-zipf": Run("pow -p miners=6 -p hashpower=zipf -p transactions=0 --seed 2 --until 30"),
    "pow-double-spend": Run(
        "pow -p miners=11 -p bits=4 -p premined=0 -p transactions=0 --seed 0 --until 150",
        ("at 0s double-spend miner-1 miner-2 1",),
    ),
    "pow-hashes": Run("pow -p miners=6 -p mining=sampled -p bits=1 -p interval=4 -p transactions=0 --seed 0 --until 3"),
    "workflow-padding": Run(f"workflow -p definition={DEFINITIONS}/padding.json --seed 0"),
    "workflow-hour-24": Run(f"workflow -p definition={DEFINITIONS}/hour-24.json --seed 0 --until 5"),
    "messaging-backoff": Run("messaging -p backoff=1.05 --seed 0 --until 10", ("at 0s loss 100%",)),
    "auction-reserve": Run(
        "auction -p mode=single-item -p rule=first-price -p bids=equilibrium -p reserve=0.5 -p contractors=3 "
        "-p tasks=3 --seed 18"
    ),
}
"""Runs that depend on the last bit of a sum or a power, or on a text that Python versions parse differently."""


def _launch_with_changes(name: str, seed: int, random: Random) -> tuple[dict[str, Any], Simulation]:
    """Draw a few parameters until the scenario accepts them. A number at most doubles, so the run stays small."""
    declared = [spec for spec in specs(find(name).Params) if spec.choices or isinstance(spec.default, int | float)]
    while True:
        params = {
            spec.name: draw_value(spec, None if spec.choices else (spec.default / 2, spec.default * 2), random)
            for spec in random.sample(declared, CHANGED_PARAMS)
        }
        with suppress(ParameterError, ScenarioError):
            return params, launch(name, params, seed)


def random_run(name: str, seed: int) -> tuple[Run, Simulation]:
    """Run the scenario `name` with random parameters and faults. Return what repeats the run, and its simulation."""
    random = Random(f"{name} {seed}")
    params, sim = _launch_with_changes(name, seed, random)
    inject_and_repair(sim, FAULT_PERIOD, random)
    options = " ".join([f"-p {parameter}={value}" for parameter, value in params.items()])
    return Run(f"{name} {options} --seed {seed} --events {sim.events + 1000}", tuple(sim.commands)), sim


def all_runs() -> Iterator[Run]:
    yield from SENSITIVE_RUNS.values()
    yield Run("workflow -p definition=tests/support/sensitive_jsonata.json --seed 0")
    for name, case in cases().items():
        yield from [Run(f"{name} {options} --seed 7") for options in case.digest_runs]
    for name in SINGLE:
        yield from [random_run(name, seed)[0] for seed in range(RANDOM_RUNS)]


if __name__ == "__main__":
    for run in all_runs():
        print(run.arguments, *run.script, sep="\t")
