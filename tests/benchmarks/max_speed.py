"""Measures the event rate at max speed in a real terminal, relative to a headless run of the same events.

The cost of an event changes during a run, so the headless side runs exactly the events that the screen has run. It
samples no metrics and takes no checkpoints, like `swarmscope run --until`. Each side starts in a new process, so that
neither finds signatures in a cache.
"""

import re
import statistics
import time
from collections.abc import Mapping
from typing import NamedTuple

from engine.base.duration import SECOND
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.benchmarks.figures import Figure, in_new_process
from tests.benchmarks.terminal import Terminal

DEMOS: Mapping[str, Mapping[str, int]] = {"pbft": {}, "pow": {"miners": 100}, "gossip": {"agents": 1000}}
"""The scenarios, each with the parameters that differ from its `demo` preset."""
SEED = 1
TARGET = 0.7
LOWEST = "max speed relative to headless, lowest of three demos"
VIRTUAL_TIME = r"\bt(?:ime)? ([\d,]+\.\d+)s"  # `--against` may run a release whose header has `t`


class Clocks(NamedTuple):
    """The virtual, real and CPU time of a run, in seconds."""

    virtual: float
    real: float
    cpu: float

    def since(self, start: Clocks) -> Clocks:
        """Return the times that have passed since `start`."""
        return Clocks(self.virtual - start.virtual, self.real - start.real, self.cpu - start.cpu)

    @property
    def speed(self) -> float:
        """The virtual seconds per real second, for a result of `since`."""
        return self.virtual / self.real


def read_clocks(terminal: Terminal) -> Clocks:
    """Return the clocks of the run in `terminal` when its header is next redrawn."""
    terminal.rest(0)
    terminal.forget()
    real = terminal.wait_for(VIRTUAL_TIME)
    return Clocks(float(re.findall(VIRTUAL_TIME, terminal.text)[-1].replace(",", "")), real, terminal.cpu_time())


def run_headless(sim: Simulation, until: float) -> Clocks:
    """Run `sim` to the virtual time `until` (s), and return the times that pass."""
    start = Clocks(sim.seconds, time.perf_counter(), time.process_time())
    sim.run_to(round(until * SECOND))
    return Clocks(sim.seconds, time.perf_counter(), time.process_time()).since(start)


def measure(seconds: float = 6.0, repetitions: int = 3, demos: Mapping[str, Mapping[str, int]] = DEMOS) -> list[Figure]:
    """Return the median rates of `repetitions` pairs of runs, each with `seconds` at max speed on the screen."""
    figures, ratios = [], []
    for name, params in demos.items():
        pairs = [measure_pair(name, params, seconds) for _ in range(repetitions)]
        speed = statistics.median(screen.speed for screen, _ in pairs)
        ratio = statistics.median(headless.real / screen.real for screen, headless in pairs)
        cpu_ratio = statistics.median(headless.cpu / screen.cpu for screen, headless in pairs)
        ratios.append(ratio)
        figures += [
            Figure(f"{name}: max speed, relative to real time", speed, "×"),
            Figure(f"{name}: max speed, relative to headless", ratio, "×", at_least=TARGET),
            Figure(f"{name}: the same in CPU time", cpu_ratio, "×"),
        ]
    return [*figures, Figure(LOWEST, min(ratios), "×", at_least=TARGET)]


def measure_pair(name: str, params: Mapping[str, int], seconds: float) -> tuple[Clocks, Clocks]:
    """Return the time of about `seconds` at max speed on the screen, and the time of the same events headless."""
    options = [word for key, value in params.items() for word in ("-p", f"{key}={value}")]
    with Terminal(["-m", "app", "play", name, "--preset", DEMO, *options, "--seed", str(SEED)]) as terminal:
        terminal.wait_for(VIRTUAL_TIME)
        terminal.press("f")
        terminal.wait_for("max speed")
        terminal.rest(seconds / 6)  # let the caches of the panes fill
        start = read_clocks(terminal)
        terminal.rest(seconds)
        end = read_clocks(terminal)
    return end.since(start), in_new_process(_time_headless, name, params, start.virtual, end.virtual)


def _time_headless(name: str, params: Mapping[str, int], start: float, end: float) -> Clocks:
    """Return the times that the demo takes headless, from the virtual time `start` to `end` (s)."""
    sim = launch(name, with_preset(find(name), DEMO, params), SEED)
    run_headless(sim, start)
    return run_headless(sim, end)
