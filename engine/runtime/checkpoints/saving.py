"""Takes and restores checkpoints of a whole run.

They hold everything but the initial topology, which can be rebuilt.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from typing import TYPE_CHECKING, Any, Protocol

from engine.base.errors import StateError, SwarmscopeError
from engine.base.garbage_collection import gc_paused
from engine.runtime.agent_checks import check_payloads, check_state
from engine.runtime.checkpoints.encoding import (
    Checkpoint,
    gather_attributes,
    pickle_state,
    restore_attributes,
    to_chunks,
    to_columns,
    to_rows,
)
from engine.runtime.events import KIND, MESSAGE, SOURCE, Kind
from engine.runtime.execution.reseeding import set_stream_seed

if TYPE_CHECKING:
    from engine.simulation import Simulation


class Savable(Protocol):
    """A component of a simulation whose state is part of a checkpoint."""

    def state(self) -> Any:
        """Return the component's state as picklable data."""

    def load(self, state: Any) -> None:
        """Restore the component from the result of `state`."""


def take_checkpoint(sim: Simulation) -> Checkpoint:
    """Return a checkpoint of `sim`. If some state cannot be pickled, raise an error that names its owner."""
    with gc_paused():
        try:
            chunks = to_chunks(pickle_state(_collect_state(sim)))
            return Checkpoint(sim.events, sim.now, chunks, commands=tuple(sim.commands), calls=sim.calls.state())
        except SwarmscopeError:
            raise
        except Exception:
            for agent in sim.agents:
                check_state(sim.scenario, agent, agent.name)
            check_payloads(sim.scenario, _stored_payloads(sim))
            raise


def restore(sim: Simulation, checkpoint: Checkpoint) -> None:
    """Restore `sim` from `checkpoint`. Raise StateError if the checkpoint is from a different run."""
    with gc_paused():
        state = checkpoint.state()
        if state["run"] != _run_identity(sim):
            name, seed, _ = state["run"]
            raise StateError(
                f"this is a checkpoint of {name} with the seed {seed}, not of this run; "
                "scenario, parameters and seed must be the same"
            )
        _load_state(sim, state)
        sim.commands[:] = checkpoint.commands
        sim.calls.load(checkpoint.calls)


def _run_identity(sim: Simulation) -> tuple[str, int, Any]:
    return sim.scenario.name, sim.seed, sim.params


def _stored_payloads(sim: Simulation) -> Iterator[tuple[str, str, Any]]:
    """Yield each stored note, message and timer name, with its agent's name and a label."""
    names = dict(enumerate(sim.names))
    for note in sim.trace.notes:
        yield names.get(note.agent, ""), f"the note {note.kind!r}", note.data
    for event in (*sim.trace.ring, *sim.calendar):
        yield names.get(event[SOURCE], ""), "a timer" if event[KIND] == Kind.TIMER else "a message", event[MESSAGE]


def _collect_state(sim: Simulation) -> dict[str, Any]:
    groups = gather_attributes(sim.agents)
    sim.lifecycle.check_all_engine_attributes(groups)
    return {
        "run": _run_identity(sim),
        "names": (sim.names, sim.lifecycle.roles),
        "stream seed": sim.stream_seed,
        "draws": [agent.rng.position for agent in sim.agents],
        "agents": groups,
        "contexts": to_columns([agent.ctx.state() for agent in sim.agents]),
        "topology": sim.topology.state(),
        "user commands": sim.user_commands,
        "disturbed": sim.disturbed,
        "fault effects": sorted(sim.fault_effects),
        "parts": [part.state() for part in sim.parts],
    }


def _load_state(sim: Simulation, state: dict[str, Any]) -> None:
    names, roles = state["names"]
    del sim.agents[len(names) :]
    del sim.names[len(names) :]
    del sim.handlers[len(names) :]
    sim.lifecycle.truncate_agents(len(names))
    set_stream_seed(sim, state["stream seed"])
    sim.ids = {name: index for index, name in enumerate(names[: len(sim.agents)])}
    for name, role in islice(zip(names, roles, strict=True), len(sim.agents), None):
        sim.lifecycle.add(name, role)  # it joined before the checkpoint; loading the calendar discards this start
    restore_attributes(sim.agents, state["agents"])
    for agent, position, context in zip(sim.agents, state["draws"], to_rows(state["contexts"]), strict=True):
        agent.rng.position = position
        agent.ctx.load(*context)
    sim.topology.load_state(state["topology"])
    for part, part_state in zip(sim.parts, state["parts"], strict=True):
        part.load(part_state)
    sim.user_commands[:] = state["user commands"]
    sim.disturbed = state["disturbed"]
    sim.fault_effects = set(state["fault effects"])
    sim.network.refresh_all_fast_paths()
