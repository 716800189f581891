"""Every built-in scenario declares its protocol, and keeps to it with and without faults."""

from collections.abc import Iterator
from typing import Any

import pytest
from msgspec.structs import replace

from engine.declarations.messages import Message
from engine.declarations.params import specs
from engine.declarations.scenario import Scenario
from engine.runtime.observers.compliance import ComplianceMonitor
from engine.simulation import Simulation
from scenarios.launch import launch_sides
from scenarios.registry import find, names
from tests.support.compliance import breaches, deliveries

FAULTS = (
    "duplicate 10%",
    "crash 30%",
    "loss 15%",
    "restart *",
    "partition 50% | *",
    "join 1",
    "heal",
    "freeze 1",
    "reorder 20%",
    "thaw *",
    "crash 50%",
    "restart *",
    "loss 0%",
)
CHECKED_TYPES = (int, str, bool, dict)


class Stranger(Message):
    """A message of no protocol."""


def runs(name: str, params: dict[str, Any], seed: int = 1, script: str = "") -> list[Simulation]:
    return list(launch_sides(find(name), params, seed, script)[1:])


def modes(kind: type[Scenario]) -> Iterator[dict[str, Any]]:
    """Yield the default parameters, each other choice of each parameter, and the sizes that `hunt` varies."""
    yield {}
    for spec in specs(kind.Params):
        choices = [not spec.default] if spec.type == "yes/no" else spec.choices
        if spec.name not in ("topology", "latency_model"):
            yield from ({spec.name: choice} for choice in choices if choice not in (spec.default, "trace", "file"))
    for varied in kind.hunt_variations:
        name, _, values = varied.partition("=")
        if values:
            yield {name: values.split(",")[-1]}


def faulty_breaches(name: str, params: dict[str, Any], seed: int, events: int) -> list[str]:
    """Run without faults, then spread the faults and the scenario's own commands over the time that this took."""
    healthy = runs(name, params, seed)
    reports = [report for sim in healthy for report in breaches(sim, 60, events)]
    span = max(sim.trace.ring.at(sim.events)[0] for sim in healthy) / 1e6
    commands = [*FAULTS, *(spec.example for spec in find(name).commands if ".json" not in spec.example)]
    script = "\n".join(f"at {span * step / len(commands):.4f}s {text}" for step, text in enumerate(commands))
    for sim in runs(name, params, seed, script):
        reports += breaches(sim, 2 * span + 1, 2 * events)
    return reports


@pytest.mark.parametrize("name", names())
def test_a_message_of_an_undeclared_kind_is_reported(name: str) -> None:
    for sim in runs(name, {}):
        assert sim.scenario.protocol_spec is not None, "declare a ProtocolSpec in `protocol_spec`"
        assert "protocol has no such message" in ComplianceMonitor(sim).check(0, 1, Stranger())


@pytest.mark.integration
@pytest.mark.parametrize("name", names())
def test_a_wrong_field_type_is_reported_for_each_kind(name: str) -> None:
    for sim in runs(name, {}):
        monitor = ComplianceMonitor(sim)
        examples = {type(event[5]): event for event in deliveries(sim, 30, 400)}
        checked = 0
        for _, _, target, source, _, payload, _, _ in examples.values():
            message = getattr(payload, "body", payload)
            fields = getattr(message, "__struct_fields__", ())
            for field in [name for name in fields if type(getattr(message, name)) in CHECKED_TYPES]:
                assert f"its field {field} is" in monitor.check(source, target, replace(message, **{field: [1]}))
                checked += 1
        assert checked


@pytest.mark.integration
@pytest.mark.parametrize("name", names())
def test_default_runs_comply(name: str) -> None:
    assert faulty_breaches(name, {}, 1, 1500) == []


@pytest.mark.slow
@pytest.mark.parametrize("name", names())
def test_every_mode_complies(name: str) -> None:
    reports = {str(mode): faulty_breaches(name, mode, seed, 2000) for seed, mode in enumerate(modes(find(name)))}
    assert {mode: found[:3] for mode, found in reports.items() if found} == {}


@pytest.mark.slow
@pytest.mark.parametrize("name", names())
def test_experiments_without_byzantine_agents_comply(name: str) -> None:
    reports = {
        experiment.name: breaches(sim, 120, 5000)
        for experiment in find(name).experiments
        if "byzantine" not in experiment.script and "edit" not in experiment.script
        for sim in runs(name, dict(experiment.params), experiment.seed, experiment.script)
    }
    assert {experiment: found[:3] for experiment, found in reports.items() if found} == {}
