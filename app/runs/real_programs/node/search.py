"""Plans the fault search of `swarmscope node --hunt`."""

from collections.abc import Collection, Mapping, Sequence
from typing import Any, ClassVar

from msgspec.structs import replace

from app.runs.hunts.runner import HuntSpec
from app.runs.real_programs.exit_reason import MAX_REASON_CHARS, last_error
from app.runs.real_programs.node.options import NodeTest
from app.runs.real_programs.node.virtual_time import ProgramUnderTest, TimedStandardError, run_to_end
from engine.base.duration import NEVER
from engine.declarations.params import read_params
from engine.declarations.scenario import Scenario
from engine.simulation import Simulation
from engine.tools.hunt.enumeration import ExhaustiveOptions
from engine.tools.hunt.shrinking import Shrinker
from engine.tools.hunt.validation import check_name, resolve_aliases
from scenarios.launch import launch
from scenarios.real_programs.node.calibration import AVAILABLE, Calibration, Clock, calibrate, stretch, stretched_search
from scenarios.real_programs.node.protocol import shorten
from scenarios.real_programs.node.search import DEFAULT_FAULTS, FAULTS
from scenarios.real_programs.node.virtual_time.search import EXHAUSTIVE_PARAMS, SearchedNodes
from scenarios.real_programs.node.virtual_time.shrinking import NodeShrinker


class ClusterHuntSpec(HuntSpec, frozen=True, kw_only=True):
    """The options of a search of real nodes, on either clock."""

    calibration: Calibration = Calibration()
    has_service_faults: bool = False
    traffic_advice: ClassVar[str] = "raise --time-limit, --rate or --nodes"

    @property
    def fault_advice(self) -> str:
        return "" if self.has_service_faults else self.calibration.advice

    @property
    def obstacle(self) -> str:
        return self.calibration.obstacle

    def invariant_names(self, scenario: type[Scenario]) -> list[str]:
        return [spec.name for spec in scenario(read_params(scenario.Params, self.params)).invariants]  # by workload


class NodeHuntSpec(ClusterHuntSpec, frozen=True, kw_only=True):
    """The options of a search of `program`, which must have been loaded with `SearchedNodes`."""

    program: ProgramUnderTest
    shrinker_class: ClassVar[type[Shrinker]] = NodeShrinker

    def load_scenario(self) -> type[Scenario]:
        return stretched_search(self.program.scenario, self.calibration.factor, with_services=self.has_service_faults)


def choose_faults(named: Sequence[str], nemesis: Collection[str]) -> tuple[str, ...]:
    """Return the `named` fault kinds or the usual ones, and those of `--nemesis`. Raises ScenarioError."""
    kinds = resolve_aliases(SearchedNodes, [*(named or DEFAULT_FAULTS), *sorted(nemesis)])
    for kind in kinds:
        check_name(kind, FAULTS, "--faults has no fault")
    return tuple(kinds)


def plan_search(
    program: ProgramUnderTest,
    test: NodeTest,
    seed: int,
    faults: tuple[str, ...] = DEFAULT_FAULTS,
    invariant: str = "",
    exhaustive: ExhaustiveOptions | None = None,
) -> NodeHuntSpec:
    """Fit `test` to the program, and return its search. Raise ProgramError if the program cannot be tested.

    `exhaustive.until` limits only the faults, because most checks need the final reads.
    """
    if exhaustive is not None:
        exhaustive = replace(exhaustive, until=None, faults_until=exhaustive.until)
    usual = {**SearchedNodes.hunt_params, **(EXHAUSTIVE_PARAMS if exhaustive else {})}
    calibration = calibrate(_virtual_clock(program, seed), usual, test.params, is_exhaustive=bool(exhaustive))
    params = {**(stretch(EXHAUSTIVE_PARAMS, calibration.factor) if exhaustive else {}), **test.params}
    return NodeHuntSpec(
        SearchedNodes.name,
        params,
        seed,
        invariant,
        faults,
        exhaustive=exhaustive,
        exempt=exempt_invariants(test, calibration),
        program=program,
        calibration=calibration,
        has_service_faults=test.has_service_faults,
    )


def exempt_invariants(test: NodeTest, calibration: Calibration) -> tuple[str, ...]:
    """Return the invariants that the search of `test` does not check.

    Faults may keep a correct program from answering, so availability is checked only if the user has set a share, or
    if the program lacks it even without faults.
    """
    is_required = read_params(SearchedNodes.Params, test.params).availability or not calibration.is_available
    return () if is_required else (AVAILABLE,)


def _virtual_clock(program: ProgramUnderTest, seed: int) -> Clock:
    def start(params: Mapping[str, Any]) -> Simulation:
        sim = launch(program.scenario, params, seed)
        program.runner.prepare(sim.params.nodes)
        return sim

    def run_until(sim: Simulation, until: int) -> None:
        if until == NEVER:
            run_to_end(sim)
        else:
            sim.run_to(until, to_the_end=True)

    def logged_error(sim: Simulation, node: str) -> str:
        return shorten(last_error(TimedStandardError(sim)[node]), MAX_REASON_CHARS)

    return Clock(start, run_until, logged_error)
