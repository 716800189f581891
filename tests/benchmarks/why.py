"""Measures how long a reason and the search for a cause take, and how quickly the dialog handles keys meanwhile."""

import statistics
import time
from functools import partial
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

from engine.base.commands.grammar import parse
from engine.base.duration import NEVER
from engine.runtime.trace.ring import CAPACITY
from tests.benchmarks.figures import Figure, cpu_seconds, percentile
from tests.benchmarks.max_speed import VIRTUAL_TIME
from tests.benchmarks.terminal import Terminal
from tests.support.guilty_faults import history_of
from tests.support.questions import Moment
from tests.support.suggested_faults import FEATURED, Score, follow_suggestions

LARGE_RUN = ("pbft", "--preset", "demo", "-p", "f=10", "--seed", "1")
KEYS = ("j", "k")  # move the cursor down and up
CURSOR = "▸"
SEARCHING = "Replaying the run"
FAULTS = ("loss 20%", "crash 25%")
FULL_EVENTS = 4 * CAPACITY


def measure(searches: int = 3, seeds: int = 2) -> list[Figure]:
    """Return the latencies of keys during `searches` searches with 31 replicas, and the CPU time of an answer."""
    opening, latencies = _measure_keys(searches)
    return [
        Figure("key during a search, 31 replicas, 95th percentile", percentile(latencies, 0.95), "ms", at_most=50),
        Figure("keys pressed during those searches", len(latencies)),
        Figure("dialog opened, 31 replicas, median", statistics.median(opening), "ms"),
        *[figure for name in FEATURED for figure in _measure_answers(name, seeds)],
        *[figure for name in (*FEATURED, "raft") for figure in measure_reasons(name)],
    ]


def measure_reasons(name: str, events: int = FULL_EVENTS) -> list[Figure]:
    """Return the longest CPU time of a reason about the present with a full trace, and the cost of an old warning's."""
    history = history_of(name, 1, [f"at 1s {FAULTS[0]}"], 0)
    for limit in (events * 3 // 4, events):
        while history.sim.events < limit:
            history.advance(NEVER, CAPACITY // 8)
            history.take_checkpoint()
        if limit < events:
            history.apply(parse(FAULTS[1], {}))
    moment, sim = Moment(history), history.sim
    questions = [moment.status, *[partial(moment.agent, sim.names[agent]) for agent in sim.present()]]
    longest = 1000 * max(map(cpu_seconds, questions))
    extra_seconds = []
    for line in [line for line in moment.lines if line.tone == "warn" and not line.is_summary][:10]:
        times = []
        for action in (partial(history.simulation_at, line.index), partial(moment.questions.about_line, line)):
            history.simulation_at(0)
            times.append(cpu_seconds(action))
        extra_seconds.append(times[1] - times[0])
    figures = [Figure(f"reason for the status line or an agent in {name}, longest", longest, "ms", at_most=100)]
    if extra_seconds:  # these faults lead to no warning in gossip
        label = f"reason for a warning in {name}, beyond a seek to it, longest"
        figures.append(Figure(label, 1000 * max(extra_seconds), "ms", at_most=100))
    return figures


def _measure_answers(name: str, seeds: int) -> list[Figure]:
    """Return the CPU time of the answers at the stops of `N` in the demo `name`."""
    score = Score()
    for seed in range(21, 21 + seeds):
        follow_suggestions(name, seed, score, with_innocent=False)
    median, target = statistics.median(score.cpu_seconds), 3 if name == "pow" else 1
    return [
        Figure(f"CPU time of an answer in {name}, median", median, "s", at_most=target),
        Figure(f"CPU time of an answer in {name}, longest", max(score.cpu_seconds), "s"),
    ]


def _measure_keys(searches: int) -> tuple[list[float], list[float]]:
    """Return the ms until the dialog opens, and from each key during its search to the screen."""
    jitter, opening, latencies = Random(3), [], []
    with TemporaryDirectory() as folder:
        script = Path(folder) / "crash.txt"
        script.write_text("at 1s crash r0\n", encoding="utf-8")
        with Terminal(["-m", "app", "play", *LARGE_RUN, "--script", str(script), "--paused"]) as terminal:
            terminal.wait_for(VIRTUAL_TIME)
            terminal.press("g")
            terminal.rest(1)
            terminal.press("5s\r")
            terminal.wait_for(r"5\.00s", timeout=60)
            terminal.rest(10)  # for the control run
            for _ in range(searches):
                pressed = terminal.press("W")
                opening.append(1000 * (terminal.wait_for(SEARCHING) - pressed))
                deadline, presses = time.perf_counter() + 60, 0
                while SEARCHING in terminal.text and time.perf_counter() < deadline:
                    pressed = terminal.send(KEYS[presses % 2])
                    latencies.append(1000 * (terminal.wait_for(CURSOR) - pressed))
                    presses += 1
                    terminal.rest(jitter.uniform(0.05, 0.1))
                terminal.press("\x1b")
                terminal.rest(1)
    return opening, latencies
