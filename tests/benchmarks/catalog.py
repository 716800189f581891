"""Lists the benchmarks, and runs one by name."""

from collections.abc import Callable, Iterator, Sequence
from importlib import import_module
from typing import Any

from tests.benchmarks.figures import Figure

HEADLINE = "headline"
BENCHMARKS = {
    HEADLINE: "the results that users notice most",
    "engine": "message deliveries, compared with a bare loop and SimPy",
    "network": "a frame of the network pane, 200 messages in flight, 120x40",
    "frames": "a whole frame of the live screen, for every scenario",
    "latency": "key-to-screen latency at max speed",
    "max_speed": "max speed on the screen, relative to a headless run, in three demos",
    "pace": "the speed that the featured demos reach at half of max speed",
    "under_fault": "key-to-screen latency and max speed while a fault is active",
    "scale": "“How it works”, N, “what if” and a fault's cost, with up to 100 times the agents",
    "why": "the search for the cause of an event, and keys meanwhile",
    "histories": "opening the history of an item or an agent, and the cost of its notes",
    "demos": "CPU use and terminal output of the five featured demos, 120x40",
    "idle": "CPU use and output while paused",
    "start": "startup time",
    "static_site": "the static site; needs Node.js, Chromium and the extra test-external",
    "memory": "memory growth in a long run",
    "screen_memory": "six demos at max speed on the screen, under lasting faults; takes an hour of CPU time",
    "slow_terminal": "quitting on a terminal that accepts 60 kB/s",
    "small": "many small runs in one process",
    "sweeps": "many runs on several processes",
    "checkpoints": "taking and restoring a checkpoint",
    "judging": "linearizability checks of client histories",
    "findings": "the cost of analyzing a run",
    "protocols": "events per second of complete protocols",
    "raft_load": "Raft under load, compared with idle and with happy-simulator",
    "setup_time": "setting up a run with many agents",
    "seek": "seeking right after a million events at max speed",
    "stops": "going to the previous and the next stop of a story, in every demo",
    "animation": "exporting a GIF of 20 s of each featured demo, with and without a fault",
    "travel": "seeking in runs of up to ten million events",
    "long_log": "Raft with 100,000 entries: state size and seek time",
    "real_nodes": "echo requests through `swarmscope node`",
    "virtual_time": "the example nodes in virtual time; needs Node.js and Go",
    "proxies": "latency that `watch mcp` and `watch http` add to a call",
    "call_list": "drawing and filtering a list of 50,000 calls",
    "hunting": "finding planted bugs; slow",
    "node_hunting": "finding planted bugs in real nodes; slow, and needs Node.js and Go",
    "real_time_hunting": "finding the same bugs on the real clock; slow",
}
"""Name and subject of each benchmark, in the order in which they run."""

MODULES = {"network": "network_pane", "small": "small_runs"}  # benchmarks whose module has a different name
PANE_AIMS = {60: (4.0, 25.0), 1000: (6.0, None)}  # agents: CPU ms and kB per frame


def run_benchmark(name: str) -> list[Figure]:
    """Run the benchmark `name` and return its results."""
    measure: Callable[[], list[Any]] = import_module(f"tests.benchmarks.{MODULES.get(name, name)}").measure
    return list(_network_pane_results(measure())) if name == "network" else measure()


def _network_pane_results(rows: Sequence[dict[str, Any]]) -> Iterator[Figure]:
    for row in rows:
        agents = row["agents"]
        milliseconds, kilobytes = PANE_AIMS.get(agents, (None, None))
        yield Figure(f"CPU per frame, {agents} agents", row["cpu_ms"], "ms", at_most=milliseconds)
        yield Figure(f"bytes per frame, {agents} agents", row["kilobytes"], "kB", at_most=kilobytes)
