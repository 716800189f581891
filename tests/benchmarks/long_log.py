"""Commits 100,000 entries on five Raft servers. Measures whether snapshots bound the state, and whether seeks are as
fast as in a gossip run with the same number of events."""

import pickle

from tests.benchmarks.figures import Figure, percentile
from tests.benchmarks.travel import MOMENTS, MOST_MEMORY, MOST_SEEK_MS, SIZES, Run

BUSY = {"clients": 5, "rate": 1000.0}
LOOKS, STRIDE = 20, 1_024  # samples of the state size; events between two checks of the commit count
MOST_GROWTH = 1.25
TURNS = 12  # the two runs alternate, so that background load affects both


def measure(entries: int = 100_000, moments: int = MOMENTS // 2) -> list[Figure]:
    """Return the size of the state during the run, and the CPU ms to seek to random events."""
    raft, sizes, logs = Run("raft", BUSY), [], []
    sim = raft.history.sim
    for look in range(1, LOOKS + 1):
        while sim.meters.value("committed") < entries * look // LOOKS:
            raft.advance(sim.events + STRIDE, compared=False)
        sizes.append(len(pickle.dumps(sim.checkpoint())))
        logs.append(sim.metrics()["log_length"])
    growth = max(sizes[LOOKS // 2 :]) / max(sizes[: LOOKS // 2])
    figures = [
        Figure(f"events for {entries:,} entries", sim.events, "events"),
        Figure("longest log", max(logs), "entries", at_most=2 * sim.params.snapshot_every),
        Figure("largest state", max(sizes) / 1000, "kB"),
        Figure("largest state in the second half, relative to the first", growth, "×", at_most=MOST_GROWTH),
    ]
    gossip = Run("gossip", {"agents": SIZES[0]})
    gossip.advance(sim.events, compared=False)
    times: dict[Run, list[float]] = {raft: [], gossip: []}
    for run in times:
        run.prefetch_checkpoints()
    for turn in range(TURNS):
        for run, taken in times.items():
            taken += run.seek(moments, turn)
    for run, taken in times.items():
        figures += [
            Figure(f"{run.scenario}: seek, 95th percentile", percentile(taken, 0.95), "ms", at_most=MOST_SEEK_MS),
            Figure(f"{run.scenario}: seek, median", percentile(taken, 0.5), "ms"),
            Figure(f"{run.scenario}: checkpoint memory", run.megabytes, "MB", at_most=MOST_MEMORY),
        ]
    ratio = percentile(times[raft], 0.95) / percentile(times[gossip], 0.95)
    return [*figures, Figure("raft's 95th percentile relative to gossip's", ratio, "×", at_most=1)]
