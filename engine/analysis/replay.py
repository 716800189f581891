"""Finds the findings of any simulation, by repeating its run if it was not analyzed while it ran."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.analysis.analyzer import Analyzer
from engine.analysis.findings import Finding
from engine.base.duration import NEVER
from engine.base.errors import StateError

if TYPE_CHECKING:
    from engine.simulation import Simulation


def findings_of(sim: Simulation) -> list[Finding]:
    """Return the findings of `sim` so far. Raise StateError if the run must be repeated and the repeat differs."""
    if isinstance(sim.trace_reader, Analyzer) and not sim.restores:
        return sim.trace_reader.findings(sim)
    twins = () if sim.twins is None else sim.twins.scenarios
    replay = type(sim)(type(sim.scenario)(sim.params), sim.seed, digest=bool(sim.digest), twins=twins)
    replay.trace_reader = analyzer = Analyzer(replay)
    try:
        return analyzer.findings(repeat(sim, replay))
    except StateError as error:
        raise StateError(f"{error}; pass findings=True to simulate") from None


def repeat(sim: Simulation, replay: Simulation) -> Simulation:
    """Run the new simulation `replay` to where `sim` stands, and return it. Raise StateError if their events differ."""
    for command in sim.commands:
        _run_through(replay, command)
    replay.run_to(NEVER, sim.events - replay.events)
    if replay.digest != sim.digest:
        raise StateError("cannot analyze this run, because repeating it gives other events")
    replay.run_to(sim.now, 1 if replay.now < sim.now else 0)
    return replay


def _run_through(replay: Simulation, command: str) -> None:
    """Run up to and including the timed `command`.

    Commands are scheduled one at a time, because some of them, such as `cancel`, remove all scheduled commands.
    """
    replay.schedule(command)
    timed = replay.pending[0]
    if timed.after is not None:
        replay.run_to(NEVER, timed.after - replay.events)
    elif timed.at:
        replay.run_to(timed.at - 1)
    replay.step()
