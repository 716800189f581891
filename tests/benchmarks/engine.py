"""Compares the engine with a minimal event loop and with SimPy, on the same workload.

1,000 agents, one message each in flight; a delivery sends one message to a random peer after a uniform 1–10 ms delay;
300,000 deliveries. The engine runs with trace, digest, counters, loss, crash and partition checks on.
"""

import statistics
from collections.abc import Callable

from engine.declarations.decorators import InvariantSpec
from engine.runtime.events import Event
from engine.simulation import Simulation
from tests.benchmarks.figures import Figure, cpu_seconds, interleaved, median_ratio
from tests.benchmarks.flood import Flood, FloodParams
from tests.benchmarks.rivals import bare_loop, simpy_stores

AGENTS = 1000
DELIVERIES = 300_000
SIMPY_SHARE = 6  # SimPy does a sixth of the deliveries, and its rate is compared
LOSSY_SHARE = 15  # loss drains the workload, so stop while most messages are still in flight
ISOLATED_SHARE = 3  # so does a partition


class WatchedFlood(Flood):
    """The workload with an invariant that is checked after each event."""

    invariants = (InvariantSpec("monotonic time", "safety", "time never decreases", "check_time"),)

    def check_time(self, sim: Simulation, event: Event, memory: dict[str, int]) -> str:
        """Return a violation if `event` is earlier than the previous event."""
        before = memory.get("time", 0)
        memory["time"] = event[0]
        return "time decreased" if event[0] < before else ""


def prepared(agents: int, *commands: str, scenario: type[Flood] = Flood, digest: bool = True) -> Simulation:
    """Return a run of the workload in its steady state."""
    sim = Simulation(scenario(FloodParams(agents=agents)), 7, digest=digest)
    for command in ("latency 1ms..10ms", *commands):
        sim.apply(command)
    sim.run(events=2 * agents)
    return sim


def measure(agents: int = AGENTS, deliveries: int = DELIVERIES, repetitions: int = 7) -> list[Figure]:
    """Return the cost relative to the bare loop and to SimPy, and the deliveries per CPU second."""

    def seconds_each(count: int, work: Callable[[], object]) -> float:
        return cpu_seconds(work) / count

    def engine(*commands: str, share: int = 1, scenario: type[Flood] = Flood, digest: bool = True) -> float:
        sim = prepared(agents, *commands, scenario=scenario, digest=digest)
        return seconds_each(deliveries // share, lambda: sim.run(events=deliveries // share))

    one_way = "partition a-0000 > a-0001"
    taken = interleaved(
        {
            "bare": lambda: seconds_each(deliveries, lambda: bare_loop(agents, deliveries)),
            "engine": engine,
            "no digest": lambda: engine(digest=False),
            "cut": lambda: engine(one_way),
            "isolated": lambda: engine("partition a-0000 | *", share=ISOLATED_SHARE),
            "lossy": lambda: engine("loss 1%", share=LOSSY_SHARE),
            "watched": lambda: engine(scenario=WatchedFlood),
        },
        repetitions,
    )
    count = deliveries // SIMPY_SHARE
    versus = interleaved(
        {
            "engine": engine,
            "simpy": lambda: seconds_each(count, lambda: simpy_stores(agents, count)),
        },
        max(1, repetitions // 2),
    )
    bare = taken["bare"]
    return [
        Figure("cost relative to the bare loop", median_ratio(taken["engine"], bare), "×"),
        Figure("cost without the digest, relative to the bare loop", median_ratio(taken["no digest"], bare), "×"),
        Figure("speed relative to SimPy", median_ratio(versus["simpy"], versus["engine"]), "×", at_least=5.0),
        Figure("cost with a partition, relative to the bare loop", median_ratio(taken["cut"], bare), "×"),
        Figure("cost with one agent isolated, relative to the bare loop", median_ratio(taken["isolated"], bare), "×"),
        Figure("cost with 1% loss, relative to the bare loop", median_ratio(taken["lossy"], bare), "×"),
        Figure("cost with a per-event invariant, relative to the bare loop", median_ratio(taken["watched"], bare), "×"),
        Figure("deliveries", 1 / statistics.median(taken["engine"]), "/s"),
        Figure("deliveries without the digest", 1 / statistics.median(taken["no digest"]), "/s"),
        Figure("deliveries of the bare loop", 1 / statistics.median(bare), "/s"),
        Figure("deliveries of SimPy", 1 / statistics.median(versus["simpy"]), "/s"),
    ]
