"""Short runs that together cover the variants, the modes and the recovery of a scenario."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from engine.base.errors import CommandError, ParameterError
from engine.base.streams import Stream
from engine.declarations.params import NetworkParams, specs
from engine.simulation import Simulation
from scenarios.launch import launch_side
from scenarios.registry import find

FAULTS = ("crash {agent}", "partition 50% | *", "restart *", "heal", "join 1", "loss 20%", "leave {agent}", "loss 0%")


class Variant(NamedTuple):
    """The parameters of a run, and the commands that it executes after each of its stages."""

    params: Mapping[str, Any]
    commands: tuple[str, ...]


def modes(name: str) -> list[dict[str, Any]]:
    """Return each value of each choice and switch that the demo does not use, as a change of one parameter."""
    kind = find(name)
    demo = kind.presets["demo"]
    network = {spec.name for spec in specs(NetworkParams)}
    return [
        {spec.name: value}
        for spec in specs(kind.Params)
        for value in spec.choices or ((not spec.default,) if isinstance(spec.default, bool) else ())
        if spec.name not in network and value != demo.get(spec.name, spec.default)
    ]


def variants(name: str) -> list[Variant]:
    """Return the demo with each command and Byzantine fault, each experiment, and each value of each choice."""
    kind = find(name)
    demo = kind.presets["demo"]
    commands = (*[spec.example for spec in kind.commands], *FAULTS)
    found = [
        Variant(demo, commands),
        *[Variant(demo, ("", f"byzantine {{agent}} {mode.name}", "", "")) for mode in kind.misbehaviours],
        *[Variant(experiment.params, commands) for experiment in kind.experiments],
        *[Variant({**demo, **mode}, commands) for mode in modes(name)],
    ]
    return [variant for index, variant in enumerate(found) if variant not in found[:index]]


def stages(name: str, variant: Variant, seed: int = 1, events: int = 400) -> Iterator[tuple[Simulation, int]]:
    """Run `variant` on each side, and yield the run after every `events` events with the index of the first of them."""
    kind, rng = find(name), Stream(seed, "variants")
    for side in range(len(kind.side_labels)):
        try:
            sim = launch_side(kind, variant.params, seed, side)
        except ParameterError:  # the choice does not go with the demo's other parameters
            return
        for command in (*variant.commands, ""):
            first = sim.events + 1
            sim.run(events=events)
            yield sim, first
            with suppress(CommandError):  # such as `join` in a scenario with fixed members
                if command:
                    sim.apply(command.replace("{agent}", sim.names[rng.choice(sim.present())]))
