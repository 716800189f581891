"""Fits the length of a search's tests, and so of their faults, to the timeouts of a program.

The measurements use only the clients' requests, so they do not depend on the clock that the program runs on.
"""

from collections import Counter
from collections.abc import Callable, Collection, Mapping
from typing import Any, NamedTuple

from engine.base.duration import NEVER, SECOND, brief_duration, seconds
from engine.base.plural import plural
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from engine.tools.hunt.event_faults import isolation_command
from engine.tools.hunt.faults import AGENT_KINDS
from engine.tools.hunt.outages import busiest_agent
from scenarios.real_programs.node.nemesis import service_fault_advice
from scenarios.real_programs.node.notes import Completed
from scenarios.real_programs.node.phases import Phase
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.schedule import current_phase

AVAILABLE = "available"
FACTORS = (1, 2, 4, 6, 8, 10, 12, 16, 20)
MAX_RATE_DIVISOR = 4  # At a lower rate, clients would rarely have a request open when a fault starts or ends.
RETRY_FACTORS = (4, 20)  # of further tests without faults, while a type of request never succeeds
WAITS_PER_TEST = 5  # A test must hold an election, an outage that outlasts another one, and a third after the outage.
WAITS_PER_EXHAUSTIVE_TEST = 2
MIN_FAILOVER_LIMIT = 12 * SECOND  # how long the other nodes get to replace an isolated one
FAILOVER_RATE = 10
POLL_INTERVAL = SECOND // 4

Params = Mapping[str, Any]


class Clock(NamedTuple):
    """Runs the tests of a calibration, in virtual or in real time.

    `start` returns a new test with the given parameters. `run_until` runs it up to a time in µs, or to its end.
    `logged_error` returns the last exception in the standard error of a node, if that is known.
    """

    start: Callable[[Params], NodeRun]
    run_until: Callable[[NodeRun, int], object]
    logged_error: Callable[[NodeRun, str], str] = lambda sim, node: ""


class Calibration(NamedTuple):
    """Tests are `factor` times as long as usual. `reason` is empty if the factor is 1.

    `is_available` is whether the invariant `available` holds in such a test without faults. `advice` says which
    option the faults need to affect this program, if any. Requests that time out without faults give a `warning`
    or, if their node has also logged an exception, an `obstacle` to a pass.
    """

    factor: int = 1
    reason: str = ""
    is_available: bool = True
    advice: str = ""
    warning: str = ""
    obstacle: str = ""


def stretch(params: Params, factor: int) -> dict[str, Any]:
    """Return `params` with a time limit that is `factor` times as long, and a lower rate, which saves events."""
    factors = {"time_limit": factor, "rate": 1 / min(factor, MAX_RATE_DIVISOR)}
    return {name: round(value * factors[name], 6) if name in factors else value for name, value in params.items()}


def stretched_search(scenario: type[Scenario], factor: int, *, with_services: bool = False) -> type[Scenario]:
    """Return a subclass of `scenario` whose `hunt_params` and `hunt_variations` are stretched by `factor`.

    `with_services` extends its network faults to the links to services.
    """
    params = stretch(scenario.hunt_params, factor)
    variations = []
    for text in scenario.hunt_variations:
        name, _, values = text.partition("=")
        usual = [float(value) for value in values.split(",")]
        stretched = [stretch({name: value}, factor)[name] for value in usual]
        if name == "time_limit":  # The longest test is meant for unknown timeouts, and would be slow if stretched.
            stretched = [min(value, max(*usual, params[name])) for value in stretched]
        variations.append(f"{name}={','.join([f'{value:g}' for value in stretched])}")
    declarations = {"hunt_params": params, "hunt_variations": tuple(variations)}
    if with_services:
        declarations["hunt_roles"] = (*scenario.hunt_roles, "service")
        declarations["unsafe"] = (*scenario.unsafe, f"{' '.join(AGENT_KINDS)} role:service")
    return type(scenario.__name__, (scenario,), {**declarations, "__module__": scenario.__module__})


def calibrate(clock: Clock, usual: Params, fixed: Params, *, is_exhaustive: bool = False) -> Calibration:
    """Return by how much the `usual` test must be stretched. The user's `fixed` parameters override it.

    The program's slowest reaction decides: its first success in a test without faults, or its failover. The second
    is needed because many programs start their first election at once, whatever their timeout.
    """
    params = {**usual, **fixed}
    waits, unchanged = _run_without_faults(clock, params)
    if "time_limit" in fixed:
        return unchanged
    for factor in RETRY_FACTORS:
        if waits.first_attempts.keys() != waits.first_successes.keys():
            load = {name: usual[name] for name in ("time_limit", "rate")}
            waits, _ = _run_without_faults(clock, params | stretch(load, factor))
    wait, event = waits.longest, "its first success without faults"
    if waits.first_successes and not is_exhaustive:
        failover = _measure_failover(clock, {**usual, "rate": FAILOVER_RATE, **fixed}, waits)
        if failover > wait:
            wait, event = failover, "its first success after the loss of a node"
    needed_s = seconds(wait) * (WAITS_PER_EXHAUSTIVE_TEST if is_exhaustive else WAITS_PER_TEST)
    factor = next((factor for factor in FACTORS if factor * usual["time_limit"] >= needed_s), FACTORS[-1])
    if factor == 1:
        return unchanged
    _, stretched = _run_without_faults(clock, {**stretch(usual, factor), **fixed})
    return stretched._replace(factor=factor, reason=f"the program needed {brief_duration(wait)} for {event}")


class _Waits:
    """Records when each type of request to `nodes` is first sent from now on, and when it first succeeds (µs)."""

    def __init__(self, sim: NodeRun, nodes: Collection[str]) -> None:
        self._nodes = nodes
        self._since = sim.now
        self.first_attempts: dict[str, int] = {}
        self.first_successes: dict[str, int] = {}
        self.timeouts: Counter[str] = Counter()
        """By node, without the requests that preceded the first success of their type, as during an election."""
        sim.note_listeners.append(self._record)

    def _record(self, noted: Noted) -> None:
        if not isinstance(noted.data, Completed):
            return
        call = noted.data.call
        if call.node in self._nodes and call.start >= self._since and not call.is_final:
            self.first_attempts[call.type] = min(call.start, self.first_attempts.get(call.type, NEVER))
            if call.outcome == "ok":
                self.first_successes.setdefault(call.type, call.end)
            elif not call.reply and call.start >= self.first_successes.get(call.type, NEVER):
                self.timeouts[call.node] += 1

    @property
    def longest(self) -> int:
        """The longest time from the first attempt of a type to its first success. Types that never succeed are left
        out, because a longer test would not help them."""
        return max([end - self.first_attempts[kind] for kind, end in self.first_successes.items()], default=0)


def _run_without_faults(clock: Clock, params: Params) -> tuple[_Waits, Calibration]:
    """Return the waits of a test, and the calibration that keeps its length."""
    sim = clock.start(params)
    waits = _Waits(sim, sim.params.node_names)
    clock.run_until(sim, NEVER)
    calibration = Calibration(1, "", AVAILABLE not in sim.invariant_checker.broken, service_fault_advice(sim))
    for node, count in sorted(waits.timeouts.items()):
        symptom = f"{node} did not answer {plural(count, 'request')} in a test without faults"
        advice = "run the test with --log-stderr instead of --hunt"
        if error := clock.logged_error(sim, node):
            return waits, calibration._replace(obstacle=f"{symptom} (standard error: {error}); {advice}")
        calibration = calibration._replace(warning=f"{symptom}; to look for an error, {advice}")
    return waits, calibration


def _measure_failover(clock: Clock, params: Params, start_up: _Waits) -> int:
    """Isolate the busiest node, and return the µs for which the others cannot serve. Return 0 if they never can."""
    warm_up = SECOND + 2 * start_up.longest
    limit = max(MIN_FAILOVER_LIMIT, 4 * start_up.longest)
    sim = clock.start({**params, "time_limit": seconds(warm_up + limit)})
    _run_while(clock, sim, lambda: current_phase(sim) == Phase.SETUP)
    clock.run_until(sim, sim.now + warm_up)
    if sim.over or not (leader := busiest_agent(sim)):
        return 0
    sim.apply(isolation_command(sim, sim.ids[leader]))
    waits = _Waits(sim, set(sim.params.node_names) - {leader})
    _run_while(
        clock,
        sim,
        lambda: current_phase(sim) == Phase.LOAD and start_up.first_successes.keys() - waits.first_successes.keys(),
    )
    return waits.longest


def _run_while(clock: Clock, sim: NodeRun, condition: Callable[[], object]) -> None:
    while condition() and not sim.over:
        clock.run_until(sim, sim.now + POLL_INTERVAL)
