"""Measures the events per second of protocols with default parameters, relative to gossip in the same process."""

import statistics

from scenarios.launch import launch
from tests.benchmarks.figures import Figure, cpu_seconds
from tests.support.cases import by_scenario

MEASURE, WARM = "gossip", 2_000  # the baseline scenario; warm-up events
AIMS = {name: aim for name, (aim, _) in by_scenario("speed").items()}
"""Targets for the events per second, relative to gossip."""
PARAMS = {name: params for name, (_, params) in by_scenario("speed").items()}
"""Parameters for the scenarios whose default run ends too soon."""


def measure(events: int = 60_000, repetitions: int = 9) -> list[Figure]:
    """Return the event rates. The scenarios alternate, so that background load affects them equally."""
    taken: dict[str, list[float]] = {name: [] for name in (MEASURE, *AIMS)}
    for _ in range(repetitions):
        for name, times in taken.items():
            sim = launch(name, PARAMS.get(name, {}), 1)
            sim.run(events=WARM)
            times.append(cpu_seconds(lambda sim=sim: sim.run(events=events)))  # type: ignore[misc]
    median = {name: statistics.median(times) for name, times in taken.items()}
    figures = [Figure(f"events of {name}", events / time, "/s") for name, time in median.items()]
    return [Figure(f"events of {name}, relative to {MEASURE}", median[MEASURE] / median[name], "×", at_least=aim)
            for name, aim in AIMS.items()] + figures  # fmt: skip
