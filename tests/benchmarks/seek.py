"""Measures seeks right after a run at max speed, before any checkpoint is added in idle time.

`travel.py` measures more runs, and also after idle time, but takes much longer.
"""

import statistics

from tests.benchmarks.figures import Figure, cpu_seconds, percentile
from tests.benchmarks.travel import MILLION, MOMENTS, Run


def measure(agents: int = 500, events: int = MILLION, moments: int = MOMENTS) -> list[Figure]:
    """Return the CPU time of a seek in gossip, in ms and in frames, and the fixed costs that limit it."""
    run = Run("gossip", {"agents": agents})
    run.advance(events, compared=False)
    checkpoint_ms = 1000 * run.history.usually_spent
    checkpoint = run.history.sim.checkpoint()
    restore_ms = 1000 * cpu_seconds(lambda: run.history.sim.restore(checkpoint))
    seek_ms = percentile(run.seek(moments), 0.95)
    frame_ms = statistics.median(run.seek(max(1, moments // 5), frame_only=True))
    return [
        Figure("seek right after max speed, 95th percentile", seek_ms, "ms"),
        Figure("the same, relative to drawing all panes", seek_ms / frame_ms, "×"),
        Figure("drawing all panes after a seek, median", frame_ms, "ms"),
        Figure("taking a checkpoint", checkpoint_ms, "ms"),
        Figure("restoring the last checkpoint", restore_ms, "ms"),
    ]
