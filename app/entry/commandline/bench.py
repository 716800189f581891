"""`swarmscope bench`: measure the speed and memory use of a scenario."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import click

from app.base.reports.plaintext import print_text
from app.base.system.platforms import cpu_time
from app.entry.commandline.options import (
    expand_definition,
    json_option,
    preset_option,
    print_json,
    print_warnings,
    resolve_run_options,
    scenario_argument,
    script_option,
    settings_option,
)
from app.entry.commandline.types import Seed, VirtualTime
from engine.base.duration import seconds

if TYPE_CHECKING:
    from collections.abc import Callable

    from engine.simulation import Simulation

TIMING_BUDGET_S = 1.0  # runs are repeated for this much CPU time, and their median is reported
MAX_TIMED_RUNS = 25
MAX_HANDLERS_SHOWN = 15


@click.command()
@scenario_argument
@settings_option
@preset_option
@click.option("--seed", type=Seed(), metavar="N", default=0, show_default=True, help="Random seed.")
@click.option("--until", type=VirtualTime(), metavar="T", help="Stop at this virtual time: 90, 1.5s, 250ms, 2m.")
@script_option
@json_option
def bench(
    scenario: str,
    settings: tuple[str, ...],
    preset: str | None,
    seed: int,
    until: int | None,
    script: str | None,
    as_json: bool,
) -> int:
    """Measure the speed and memory use of a scenario.

    Runs the scenario several times to measure events per second, the CPU share of each handler, and peak memory.
    """
    from scenarios.inputs.parameters import setup_warnings
    from scenarios.launch import launch
    from scenarios.registry import find

    scenario, settings = expand_definition(scenario, settings)
    scenario_class = find(scenario)
    params, commands = resolve_run_options(scenario_class, settings, script, None, preset)
    print_warnings(setup_warnings(scenario_class, [params], commands or ()))
    until_s = None if until is None else seconds(until)
    results = measure(lambda: launch(scenario_class, params, seed, commands), until_s)
    if as_json:
        print_json({"scenario": scenario_class.name, "params": params, "seed": seed, **results})
    else:
        print_text(_format_results(results))
    return 0


def measure(new_simulation: Callable[[], Simulation], until: float | None) -> dict[str, Any]:
    """Return the speed, the CPU share of each handler and the memory use of a run of up to `until` virtual seconds.

    Keys:
        scenario, params, seed: The inputs.
        events, time, agents: The number of events, the virtual time and the number of agents at the end.
        cpu, events_per_second: The median CPU time of a run, and the speed that it gives.
        peak_memory, checkpoint: The most bytes that a run allocates, and the bytes of a checkpoint at its end.
        handlers: The `name` of each handler and scenario method, with its `share` of the CPU time, its `calls`, and the
            CPU time of `each`. The largest share comes first.
        parts: The shares of the CPU time that `the scenario`, `the engine` and `Python` take.
    """
    from statistics import median

    from app.entry.commandline.profiling import peak_memory, profile_cpu

    cpu_times: list[float] = []
    while sum(cpu_times) < TIMING_BUDGET_S and len(cpu_times) < MAX_TIMED_RUNS:
        sim = new_simulation()
        started = cpu_time()
        sim.finish(until)
        cpu_times.append(cpu_time() - started)
    cpu = max(median(cpu_times), 1e-6)
    sim = new_simulation()
    handlers, layers = profile_cpu(sim, until)
    peak = peak_memory(new_simulation, until)
    return {
        "events": sim.events,
        "time": seconds(sim.now),
        "agents": len(sim.agents),
        "cpu": cpu,
        "events_per_second": round(sim.events / cpu),
        "peak_memory": peak,
        "checkpoint": sim.checkpoint().size,
        "handlers": [{**handler, "each": handler["share"] * cpu / handler["calls"]} for handler in handlers],
        "parts": layers,
    }


def _format_results(results: dict[str, Any]) -> str:
    from rich import filesize

    from app.base.reports.formatting import format_page, format_table

    handlers = [
        (f"{handler['share']:.1%}", f"{handler['calls']:,}", f"{1e6 * handler['each']:,.1f} µs", handler["name"])
        for handler in results["handlers"][:MAX_HANDLERS_SHOWN]
    ]
    speed = (
        f"{results['events_per_second']:,} events per second: {results['events']:,} events "
        f"({results['time']:,.4g} s of virtual time) in {1000 * results['cpu']:,.3g} ms"
    )
    peak = results["peak_memory"]
    memory = (
        f"{filesize.decimal(peak)} peak, {filesize.decimal(peak // max(1, results['agents']))} per agent, "
        f"{filesize.decimal(results['checkpoint'])} per checkpoint"
    )
    layers = ", ".join([f"{share:.0%} in {name}" for name, share in results["parts"].items()])
    summary = format_table([("speed", speed), ("memory", memory), ("CPU", layers)])
    handler_table = format_table([("share", "calls", "per call", ""), *handlers], right=(0, 1, 2))
    return format_page("", ("", summary), ("Handlers and checks (cumulative CPU time)", handler_table))
