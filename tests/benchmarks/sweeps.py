"""Measures the runs per second of each scenario, and the overhead of distributing them."""

import os
import statistics
import time
from collections.abc import Callable, Sequence
from importlib.util import find_spec
from typing import Any

from app.base.system.worker_pool import WorkerPool
from app.runs.sweeps.cluster import DaskPool
from app.runs.sweeps.trial import JobRunner
from engine.tools.sweep.plan import Job
from tests.benchmarks.figures import Figure, cpu_seconds, interleaved, median_ratio
from tests.support.scenarios import SINGLE

SWEPT = SINGLE  # side-by-side scenarios cannot be swept
PROCESSES = 2


def runs_per_second(scenario: str, duration_s: float) -> float:
    """Return the runs per CPU second with default parameters, measured for about `duration_s`."""
    trial = JobRunner(scenario)
    taken: list[float] = []
    trial(Job({}, 0))  # imports
    while sum(taken) < duration_s:
        seed = len(taken) + 1
        taken.append(cpu_seconds(lambda seed=seed: trial(Job({}, seed))))  # type: ignore[misc]
    return len(taken) / sum(taken)


def _timed(work: Callable[[], object]) -> tuple[float, float]:
    """Return the CPU seconds of `work`, including finished child processes, and its elapsed seconds."""
    before = os.times()
    started = time.perf_counter()
    work()
    after = os.times()
    return sum(after[:4]) - sum(before[:4]), time.perf_counter() - started


def _run_all(pool: WorkerPool[Job, Any] | DaskPool[Job, Any], jobs: list[Job]) -> None:
    with pool:
        assert len(list(pool.map(jobs))) == len(jobs)


def measure(
    seconds: float = 1.0, runs: int = 400, repetitions: int = 3, scenarios: Sequence[str] = SWEPT
) -> list[Figure]:
    """Return all sweep measurements, including those for Dask if it is installed."""
    figures = [Figure(f"runs of {name} per CPU second", runs_per_second(name, seconds), "/s") for name in scenarios]
    trial = JobRunner("gossip")
    jobs = [Job({"agents": 20}, seed) for seed in range(runs)]
    real: dict[int, list[float]] = {1: [], PROCESSES: []}

    def on(processes: int) -> float:
        cpu, taken = _timed(lambda: _run_all(WorkerPool(trial, processes), jobs))
        real[processes].append(taken)
        return cpu

    taken = interleaved({"one": lambda: on(1), "more": lambda: on(PROCESSES)}, repetitions)
    figures += [
        Figure(
            f"CPU on {PROCESSES} processes, relative to one",
            median_ratio(taken["more"], taken["one"]),
            "×",
        ),
        Figure(f"speed on {PROCESSES} processes, relative to one", median_ratio(real[1], real[PROCESSES]), "×"),
    ]
    return figures + (_measure_dask(trial, jobs, repetitions) if find_spec("distributed") else [])


def _measure_dask(trial: JobRunner, jobs: list[Job], repetitions: int) -> list[Figure]:
    """Compare a local Dask cluster with a process pool of the same size."""
    from distributed import LocalCluster  # type: ignore[import-not-found]

    with LocalCluster(host="127.0.0.1", n_workers=PROCESSES, threads_per_worker=1, dashboard_address=None) as cluster:
        address = cluster.scheduler_address
        _run_all(DaskPool(trial, address), jobs)  # imports
        taken = interleaved(
            {
                "dask": lambda: _timed(lambda: _run_all(DaskPool(trial, address), jobs))[1],
                "own": lambda: _timed(lambda: _run_all(WorkerPool(trial, PROCESSES), jobs))[1],
            },
            repetitions,
        )
    return [
        Figure(
            f"time on {PROCESSES} Dask workers, relative to local processes",
            median_ratio(taken["dask"], taken["own"]),
            "×",
        ),
        Figure(f"{len(jobs):,} runs on {PROCESSES} Dask workers", statistics.median(taken["dask"]), "s"),
    ]
