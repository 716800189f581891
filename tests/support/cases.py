"""Per-scenario data for the generic tests, CI and the screenshots: the `CASE` in a scenario's `case.py`."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache
from importlib import import_module
from typing import Any

from hypothesis.strategies import SearchStrategy

from engine.declarations.scenario import Scenario
from engine.simulation import Simulation
from scenarios.registry import names
from tests.support.paths import SCENARIO_TESTS


@dataclass(frozen=True, kw_only=True)
class Case:
    """The test data of one scenario. A field that is None excludes the scenario from that test."""

    parameters: str = ""  # names that scripts rely on, as are the next two
    choices: Mapping[str, str] = field(default_factory=dict)
    metrics: str = ""
    smallest: Mapping[str, Any] = field(default_factory=dict)  # parameters of its smallest run
    warm_up: float = 10.0  # virtual seconds after which the views have content
    short: Mapping[str, Any] | None = None  # parameters of a run that soon ends by itself
    checkpointed: Mapping[str, Any] | None = None  # parameters of a run that is restored at random
    walk_params: SearchStrategy[dict[str, Any]] | None = None  # parameters for random walks through time and branches
    commands: Sequence[str] = ()  # scenario commands to use on those walks
    snapshot: tuple[str, float] | None = None  # an experiment, and the second at which its screen is compared
    faults: Sequence[tuple[float, str]] = ()  # commands while it is watched for flicker, by the second of watching
    crash_runs: Sequence[CrashRun] = ()  # runs that need each durable attribute (tests/scenarios/test_durable.py)
    # Why no run needs a durable attribute, under a key such as "pow Miner.hashes": package, class and attribute
    durable_exemptions: Mapping[str, str] = field(default_factory=dict)
    progress: Callable[[Simulation], float] | None = None  # a count that keeps rising in the demo; see test_demos.py
    bounded_state: tuple[float, str] | None = None  # seconds after which the demo's state is steady, despite a fault
    slow_network: tuple[Mapping[str, Any], str] | None = None  # parameters, and a metric that rises at a latency of 1 s
    small: Mapping[str, Any] = field(default_factory=dict)  # parameters of a quick run, which every parameter changes
    conditional: Sequence[Condition] = ()  # runs for the parameters that leave that run unchanged in some mode
    excess_work: tuple[Mapping[str, Any], str] | None = None  # parameters that overload a role, and that role
    speed: tuple[float, Mapping[str, Any]] | None = None  # target event rate relative to gossip, and parameters
    digest_runs: Sequence[str] = ("",)  # options of runs that must have the same digest on every Python
    picture: tuple[str, float] | None = None  # like `snapshot`, if the manual's screenshot shows another moment


@dataclass(frozen=True, eq=False)
class CrashRun:
    """A run with crashes. `symptoms` lists each class's durable attributes, with the symptom of losing each one."""

    scenario: str
    params: dict[str, Any]
    script: str
    until: float
    symptoms: dict[str, str]
    seed: int = 1
    side: type[Scenario] | None = None  # where the scenario is one side of a pair, and has no name


@dataclass(frozen=True)
class Condition:
    """A run in which the parameters in `names` matter. Each must change one of its runs in every mode, or warn.

    The test chooses the mode, so `params` has no choice and no yes/no parameter, and `script` has no `switch`.
    """

    names: str
    script: str = ""  # semicolons separate the lines
    params: Mapping[str, Any] = field(default_factory=dict)
    changed: Mapping[str, Any] = field(default_factory=dict)  # the other value of a parameter, if the usual one fails
    seed: int = 1
    until: float | None = 22  # None runs to the end
    events: int = 1200


def crashes(who: str, start: float, every: float, down: float, times: int) -> str:
    """Return a script of `times` crashes that rotate through `who`. Each agent restarts after `down` seconds."""
    agents, lines = who.split(), []
    for number in range(times):
        agent, at = agents[number % len(agents)], start + number * every
        lines += [f"at {at:.3f}s crash {agent}", f"at {at + down:.3f}s restart {agent}"]
    return "\n".join(lines)


def three_faults(who: str, side: str, last: str, at: Sequence[float] = (5, 9, 10, 15, 16)) -> list[tuple[float, str]]:
    """Return timed commands: a crash and a restart, a partition and a heal, then the command `last`."""
    return [*zip(at, (f"crash {who}", "restart *", f"partition {side} | *", "heal", last), strict=True)]


def script(*parts: str) -> str:
    return "\n".join(parts)


@cache
def cases() -> dict[str, Case]:
    """Return the case of each built-in scenario, by name."""
    folders = [path.parent.name for path in SCENARIO_TESTS.glob("*/case.py")]
    own = {folder: import_module(f"tests.scenarios.{folder}.case").CASE for folder in folders}
    return {name: own.get(name.replace("-", "_"), Case()) for name in names()}


def by_scenario(attribute: str) -> dict[str, Any]:
    """Return one attribute of each case that sets it, by the name of the scenario."""
    return {name: value for name, case in cases().items() if (value := getattr(case, attribute))}
