"""Planted bugs: agents with one typical implementation mistake each, for `hunt` to find.

Each is a subclass of an agent class, and its docstring describes the bug. `FAULTY` in a scenario's `planted.py` lists
them. `HARD` lists those that no hunt has found within half a minute, or that may be harmless. For Raft and Paxos,
`REPRODUCTIONS` has scripts for the bugs that need a particular sequence of faults, and `REPORTS` in `reported.py` lists
bugs that are modelled on public reports against real implementations.
"""

from collections.abc import Mapping
from hashlib import sha256
from importlib import import_module
from typing import Any

from msgspec import Struct

from engine.declarations.agent import Agent
from engine.declarations.exceptions import RAISED
from engine.declarations.scenario import Scenario
from scenarios.launch import launch
from scenarios.registry import find
from tests.support.paths import SCENARIO_TESTS

SCENARIOS = tuple(sorted(path.parent.name for path in SCENARIO_TESTS.glob("*/planted.py")))


class Planted(Struct, frozen=True):
    """A planted bug. `agent` behaves like its base class except for that bug."""

    scenario: str
    agent: type[Agent]
    is_hard: bool = False

    @property
    def name(self) -> str:
        return f"{self.scenario}: {' '.join((self.agent.__doc__ or '').split())}"


class Reproduction(Struct, frozen=True):
    """A planted bug, and a run in which it violates `invariant`."""

    bug: Planted
    invariant: str
    params: Mapping[str, Any]
    seed: int
    script: str


class Report(Struct, frozen=True):
    """A bug that is modelled on the report at the URL `source`, and a run in which it violates `invariant`."""

    bug: Planted
    source: str
    invariant: str
    params: Mapping[str, Any]
    seed: int
    script: str


def reported_halves() -> tuple[list[Report], list[Report]]:
    """Return the reported bugs that the search may be tuned on, and those that are held out to evaluate it.

    The bugs are sorted by the SHA-256 hash of their class names and cut in the middle, so nobody chooses the halves.
    """
    reports = [
        report for name in ("raft", "paxos") for report in import_module(f"tests.scenarios.{name}.reported").REPORTS
    ]
    reports.sort(key=lambda report: sha256(report.bug.agent.__name__.encode()).digest())
    middle = len(reports) // 2
    return reports[:middle], reports[middle:]


def without(agent: type[Agent], *lost: str) -> tuple[str, ...]:
    """Return an agent class's durable attributes, except the given ones."""
    assert set(lost) <= set(agent.durable), lost
    return tuple(name for name in agent.durable if name not in lost)


def planted_in(scenario: str) -> list[Planted]:
    """Return the planted bugs of one scenario, both easy and hard."""
    module = import_module(f"tests.scenarios.{scenario}.planted")
    return [Planted(scenario, agent, agent in getattr(module, "HARD", ())) for agent in module.FAULTY]


def with_fault(fault: Planted, **hunt_params: Any) -> type[Scenario]:
    """Return a scenario in which all agents of the base class have the bug."""
    kind, agent = find(fault.scenario), fault.agent
    usual = agent.__mro__[1]

    def create(self: Scenario, name: str, role: str) -> Agent:
        made = kind.create(self, name, role)
        if isinstance(made, usual):
            made.__class__ = _mixed(type(made), agent, usual)
            getattr(made, "is_planted", lambda: None)()
        return made

    return type(
        kind.__name__,
        (kind,),
        {"create": create, "hunt_params": {**kind.hunt_params, **hunt_params}, "name": kind.name},
    )


def assert_violates(
    invariant: str, bug: Planted, script: str = "", *, until: float = 10, seed: int = 0, **params: Any
) -> None:
    """Assert that a run at the scale of `hunt_params` violates `invariant`, or leaves it pending, only with `bug`."""
    for scenario, holds in ((with_fault(bug), False), (find(bug.scenario), True)):
        sim = launch(scenario, {**scenario.hunt_params, **params}, seed, script)
        sim.run(until=until)
        report = next(one for one in sim.invariants() if one["name"] == invariant)
        assert not sim.failures
        assert report["holds"] is holds, report
        assert RAISED not in report["detail"]


_MIXED: dict[tuple[type[Agent], type[Agent]], type[Agent]] = {}


def _mixed(made: type[Agent], faulty: type[Agent], usual: type[Agent]) -> type[Agent]:
    """Return the faulty class, combined with `made` if the scenario creates that subclass."""
    if made is usual:
        return faulty
    if (made, faulty) not in _MIXED:
        kept = tuple(name for name in made.durable if name in faulty.durable or name not in usual.durable)
        name = f"{made.__name__}{faulty.__name__}"
        mixed = type(name, (faulty, made), {"durable": kept, "__module__": __name__})
        _MIXED[made, faulty] = globals()[name] = mixed  # where pickle looks for it, for checkpoints
    return _MIXED[made, faulty]
