"""Identifies the faults that are active in a run, and the commands that are faults although they leave none."""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from typing import TYPE_CHECKING

from engine.base.commands import vocabulary as c
from engine.base.tone import Health
from engine.runtime.execution.executor import HONEST
from engine.runtime.network import Link

if TYPE_CHECKING:
    from engine.simulation import Simulation

NEVER_FAULTS = c.Join | c.Upgrade | c.Switch | c.Reseed | c.SchedulingChoice
"""A control run gets these too."""
BRIEF_FAULTS = (c.Leave, c.DropMessage, c.DeliverMessage, c.DuplicateMessage, c.EditMessage)
"""These leave nothing to repair."""


def built_in_faults(sim: Simulation) -> Iterator[Hashable]:
    """Yield a value for each active fault of the network or an agent. It holds the fault's setting and value."""
    network = sim.network
    yield from network.cuts
    yield from map(str, sim.lifecycle.crash_points.waiting)
    for pair, link in ((None, network.default_link), *network.links.items()):
        yield from [(pair, *setting) for setting in _faulty_settings(link, network.configured)]
    for agent in map(sim.agents.__getitem__, sim.present()):
        if (health := sim.lifecycle.health[agent.id]) in (Health.CRASHED, Health.FROZEN):
            yield agent.id, health
        if agent.mode != HONEST:
            yield agent.id, "byzantine", agent.mode
        if agent.ctx.slowness != NORMAL_SLOWNESS:
            yield agent.id, "slow", agent.ctx.slowness
        if agent.ctx.ahead or agent.ctx.drift:
            yield agent.id, "skew"


def _faulty_settings(link: Link, configured: Link) -> Iterator[tuple[str, str]]:
    """Yield the name and the value of each setting that differs from the parameters. Less loss is not a fault."""
    for name in Link.__struct_fields__:
        value, normal = getattr(link, name), getattr(configured, name)
        if value is not None and (value > normal if name == "loss" else value != normal):
            yield name, repr(value)


def is_offered_as_fault(sim: Simulation, command: c.Command) -> bool:
    """Return whether `command` is a scenario's own, and the whole of a fault that the scenario's `guide` suggests."""
    guide = sim.declared.guide
    if guide is None or not isinstance(command, c.ScenarioCommand):
        return False
    return any("\n" not in fault.command and fault.command.split()[:1] == [command.name] for fault in guide.faults)


NORMAL_SLOWNESS = 1000
