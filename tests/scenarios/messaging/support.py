"""Helpers for the tests of the `messaging` scenario."""

from typing import Any

from engine.simulation import Simulation
from engine.views.framing import Framer
from scenarios.launch import launch


def play(until: float = 30.0, seed: int = 1, script: str = "", **params: Any) -> Simulation:
    sim = launch("messaging", params, seed, script, record=True)
    sim.run(until=until)
    return sim


def notes_of(sim: Simulation, kind: type[Any]) -> list[Any]:
    return [note.data for note in sim.trace.notes if isinstance(note.data, kind)]


def event_text(sim: Simulation) -> str:
    return " ".join(line.text for line in Framer(sim).event_lines())
