"""The lines at the end of Events that say when the scheduled repairs are due."""

from __future__ import annotations

from collections import defaultdict

from app.runs.live.fault_settings import NORMAL_SETTINGS, agent_change, agent_settings
from engine.base.commands import vocabulary as c
from engine.base.duration import brief_duration
from engine.base.viewdata.panes import NarrationLine
from engine.runtime.observers.active_faults import asks_for_fault, link_setting
from engine.simulation import Simulation
from widgets.kit.text import clip

MAX_LINES = 3
MAX_COMMAND_CELLS = 60


def with_due_repairs(lines: tuple[NarrationLine, ...], sim: Simulation) -> tuple[NarrationLine, ...]:
    """Return `lines`, followed by a line for each of the next times at which an active fault is repaired."""
    due: dict[int, list[str]] = defaultdict(list)
    for timed in sim.pending if lines else ():
        if len(due) == MAX_LINES and timed.at not in due:
            break
        if timed.at is not None and _ends_a_fault(timed.command, sim):
            due[timed.at].append(str(timed.command))
    texts = {time: clip("; ".join(commands), MAX_COMMAND_CELLS) for time, commands in due.items()}
    return lines + tuple(
        [
            NarrationLine(time, f"Repair due at {brief_duration(time)}: {text}", "dim", lines[-1].index)
            for time, text in texts.items()
        ]
    )


def _ends_a_fault(command: c.Command, sim: Simulation) -> bool:
    """Return whether `command` would end an active fault, or replace it with another value."""
    network = sim.network
    if isinstance(command, c.Heal):
        return bool(network.cuts)
    if setting := link_setting(command):
        values = (getattr(link, setting[0]) for link in (network.default_link, *network.links.values()))
        return any(value is not None and not network.is_as_configured(setting[0], value) for value in values)
    if (change := agent_change(command)) is None:
        return False
    who, name, value = change
    agents = [sim.ids[term.name] for term in who.items if term.name in sim.ids]
    current = (agent_settings(sim, agent)[name] for agent in agents)
    if asks_for_fault(sim, command):
        return any(one not in (value, NORMAL_SETTINGS[name]) for one in current)
    return any(one != value for one in current)
