"""Measures the CPU time per message of a five-server Raft cluster, idle and under load, beside happy-simulator's.

Both simulators use a constant one-way delay of 10 ms, a heartbeat every 50 ms and election timeouts of 150 to 300 ms.
Swarmscope runs with its trace, digest, metrics and invariants on, including the linearizability check. happy-simulator
is optional; docs/evidence/performance.md says how to install it.
"""

import statistics
import sys
from collections.abc import Callable
from functools import partial
from importlib.util import find_spec

from engine.simulation import Simulation
from scenarios.launch import launch
from tests.benchmarks.figures import Figure, cpu_seconds, interleaved, median_ratio

SERVERS = 5
LATENCY_S = 0.01
WRITES_PER_S = 100
CLIENTS = 10
WARM_UP_S = 2.0  # virtual seconds, in which a leader is elected
IDLE_STRETCH = 4  # an idle run lasts this many times as long, because it sends fewer messages per second
PEER_MISSING = (
    "happy-simulator is not installed, so Raft is not compared with it. Install it with: pip install -e '.[bench]'"
)


def cluster(writes_per_s: int) -> Simulation:
    """Return a cluster with a leader, whose clients write `writes_per_s` times a second in total."""
    # A client pauses between a response and its next request, and a write takes two round trips.
    rate = 1 / (CLIENTS / writes_per_s - 4 * LATENCY_S) if writes_per_s else 0.0
    params = {"servers": SERVERS, "clients": CLIENTS, "rate": rate, "write_share": 1.0}
    sim = launch("raft", {**params, "latency": LATENCY_S, "latency_model": "constant"}, 7)
    sim.run(until=WARM_UP_S)
    return sim


def seconds_per_message(writes_per_s: int, duration_s: float) -> float:
    """Return the CPU seconds per message of `duration_s` virtual seconds."""
    sim = cluster(writes_per_s)
    before = sim.network.sent
    return cpu_seconds(lambda: sim.run(until=WARM_UP_S + duration_s)) / (sim.network.sent - before)


def measure(duration_s: float = 10.0, repetitions: int = 9) -> list[Figure]:
    """Return the cost under load relative to idle, and the speed relative to happy-simulator if it is installed."""
    idle_s = IDLE_STRETCH * duration_s
    sides: dict[str, Callable[[], float]] = {
        "idle": partial(seconds_per_message, 0, idle_s),
        "loaded": partial(seconds_per_message, WRITES_PER_S, duration_s),
    }
    if find_spec("happysimulator") is None:
        print(PEER_MISSING, file=sys.stderr)
    else:
        from tests.benchmarks import raft_peer

        sides["peer loaded"] = partial(raft_peer.seconds_per_message, WRITES_PER_S, duration_s)
        sides["peer idle"] = partial(raft_peer.seconds_per_message, 0, duration_s)
    taken = interleaved(sides, repetitions)
    load = f"at {WRITES_PER_S} writes/s"
    figures = [
        Figure(
            f"CPU per message {load}, relative to idle", median_ratio(taken["loaded"], taken["idle"]), "×", at_most=2.5
        ),
        Figure("CPU per message, idle", 1e6 * statistics.median(taken["idle"]), "µs"),
        Figure(f"CPU per message {load}", 1e6 * statistics.median(taken["loaded"]), "µs"),
    ]
    if "peer idle" in taken:
        idle_speed = median_ratio(taken["peer idle"], taken["idle"])
        loaded_speed = median_ratio(taken["peer loaded"], taken["loaded"])
        figures += [
            Figure("speed per message relative to happy-simulator, idle", idle_speed, "×"),
            Figure(
                f"speed per message relative to happy-simulator, {WRITES_PER_S} writes/s",
                loaded_speed,
                "×",
                at_least=5.0,
            ),
        ]
    return figures
