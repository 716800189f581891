"""Times "How it works", `N`, "what if" and the cost of a fault, with up to a hundred times the agents of a demo.

    python -m tests.benchmarks.scale pow 10 100

A key is pressed while the run is paused and the terminal is quiet, so the first text that follows is its answer.
"""

import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from msgspec.structs import replace

import swarmscope
from scenarios.presets import DEMO
from tests.benchmarks.figures import Figure
from tests.benchmarks.max_speed import VIRTUAL_TIME
from tests.benchmarks.terminal import Terminal, usual_environment

FACTORS = (1, 10, 100)
KEY_MS = 50
QUIET_S = 0.5
PATIENCE_S = 300


class Demo(NamedTuple):
    """The parameters that multiply the agents of a demo, a fault in a run of `until` seconds, and a setting."""

    params: Callable[[int], Mapping[str, int]]
    fault: str
    until: float
    what_if: str


DEMOS = {
    "gossip": Demo(lambda factor: {"agents": 16 * factor}, "at 1s crash 25%", 15, "fanout 2"),
    "auction": Demo(lambda factor: {"contractors": 6 * factor}, "at 1s crash m-1", 15, "capacity 2"),
    "pow": Demo(lambda factor: {"miners": 8 * factor}, "at 5s crash 25%", 30, "interval 6s"),
    "pbft": Demo(lambda factor: {"f": (4 * factor - 1) // 3}, "at 0.5s crash r0", 3, "timeout 2s"),
    "scaling": Demo(
        lambda factor: {"workers": 3 * factor, "max_workers": 8 * factor, "arrival_rate": 2 * factor},
        "at 1s crash coordinator",
        15,
        "spike_factor 2",
    ),
    "raft": Demo(lambda factor: {"servers": 5 * factor}, "at 0.5s crash leader", 2, "rate 7"),
}


def measure(names: Sequence[str] = tuple(DEMOS), factors: Sequence[int] = FACTORS) -> list[Figure]:
    """Return the times of the keys, the command line and the Python API, for each demo and factor."""
    return [
        replace(figure, name=f"{name} × {factor}: {figure.name}")
        for name in names
        for factor in factors
        for figure in (*time_keys(name, factor), *time_headless(name, factor))
    ]


def _arguments(name: str, factor: int) -> list[str]:
    options = [word for key, value in DEMOS[name].params(factor).items() for word in ("-p", f"{key}={value}")]
    return [name, "--preset", DEMO, *options]


def time_keys(name: str, factor: int) -> list[Figure]:
    """Return the time to the first frame, and from each key to its answer."""
    with Terminal(["-m", "app", "play", *_arguments(name, factor), "--seed", "1"]) as terminal:
        start_s = terminal.wait_for(VIRTUAL_TIME, PATIENCE_S) - terminal.began
        terminal.rest(2)
        _pause(terminal)
        how_it_works = _answer_ms(terminal, "]")
        terminal.press("\x1b")
        terminal.rest(QUIET_S)
        _pause(terminal)
        next_fault = _answer_ms(terminal, "N")
        _wait_until_quiet(terminal)
        terminal.press("i")
        terminal.wait_for("Story:", PATIENCE_S)
        terminal.press(DEMOS[name].what_if)
        terminal.wait_for("ame fault", PATIENCE_S)
        terminal.rest(QUIET_S)
        what_if = _answer_ms(terminal, "\r", VIRTUAL_TIME)
    return [
        Figure("first frame", start_s, "s"),
        Figure("“How it works”", how_it_works, "ms", at_most=KEY_MS),
        Figure("N", next_fault, "ms", at_most=KEY_MS),
        Figure("“what if”, which starts a run", what_if, "ms"),
    ]


def _pause(terminal: Terminal) -> None:
    terminal.press(" ")
    terminal.wait_for("PAUSED", PATIENCE_S)
    _wait_until_quiet(terminal)


def _wait_until_quiet(terminal: Terminal) -> None:
    """Return when the screen has not changed for longer than the gap between the frames of a seek."""
    while True:
        terminal.forget()
        terminal.rest(3 * QUIET_S)
        if not terminal.received:
            return


def _answer_ms(terminal: Terminal, key: str, pattern: str = r"\w") -> float:
    pressed = terminal.press(key)
    return 1000 * (terminal.wait_for(pattern, PATIENCE_S) - pressed)


def time_headless(name: str, factor: int) -> list[Figure]:
    """Return the times of a run without a fault, and of the fault's cost through each interface."""
    demo = DEMOS[name]
    arguments = [*_arguments(name, factor), "--until", str(demo.until)]
    with TemporaryDirectory() as folder:
        script = Path(folder) / "fault.txt"
        script.write_text(demo.fault)
        with_fault = [*arguments, "--script", str(script)]
        figures = [
            Figure("run", _command_seconds(["run", *arguments, "--seed", "1"], folder), "s"),
            Figure("run with a fault", _command_seconds(["run", *with_fault, "--seed", "1"], folder), "s"),
            Figure("sweep of two seeds with it", _command_seconds(["sweep", *with_fault, "--seeds", "2"], folder), "s"),
        ]
    began = time.perf_counter()
    sim = swarmscope.simulate(name, demo.params(factor), seed=1, script=demo.fault, until=demo.until, preset=DEMO)
    swarmscope.fault_cost(sim)
    return [*figures, Figure("simulate and fault_cost", time.perf_counter() - began, "s")]


def _command_seconds(arguments: Sequence[str], folder: str) -> float:
    """Return the seconds that a command takes. Its status may be 1, because the fault is not repaired."""
    began = time.perf_counter()
    command = [sys.executable, "-m", "app", *arguments]
    result = subprocess.run(command, cwd=folder, env=usual_environment(), capture_output=True, text=True, check=False)
    if result.returncode not in (0, 1):
        raise AssertionError(result.stderr)
    return time.perf_counter() - began


if __name__ == "__main__":
    for one in measure(sys.argv[1:2], [int(word) for word in sys.argv[2:]] or FACTORS):
        print(one)
