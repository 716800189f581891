"""Benchmark results, and helpers that measure CPU time without garbage collection and in alternation."""

import gc
import statistics
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ProcessPoolExecutor
from itertools import chain
from multiprocessing import get_context
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from app.entry.commandline.cli import GC_THRESHOLDS


class Figure(Struct, frozen=True):
    """A measured value. `at_most` or `at_least` is its target, if it has one."""

    name: str
    value: float
    unit: str = ""
    at_most: float | None = None
    at_least: float | None = None
    runs: tuple[float, ...] = ()
    """The value in each of several runs, of which `value` is the median. Empty after a single run."""

    @property
    def met(self) -> bool | None:
        """Whether the target is met, or None without a target."""
        if self.at_most is not None:
            return self.value <= self.at_most
        return None if self.at_least is None else self.value >= self.at_least

    @property
    def target(self) -> str:
        """The target as text, such as `≤ 2`."""
        if self.at_most is not None:
            return f"≤ {self.at_most:g}"
        return "" if self.at_least is None else f"≥ {self.at_least:g}"

    def as_data(self) -> dict[str, Any]:
        """Return the result in the form that `--json` prints."""
        return {
            "name": self.name,
            "value": self.value,
            "unit": self.unit,
            "at_most": self.at_most,
            "at_least": self.at_least,
            "met": self.met,
            "runs": list(self.runs or [self.value]),
        }


def combine_runs(runs: Sequence[Sequence[Figure]]) -> list[Figure]:
    """Return one figure for each name in `runs`, with the median and all of its values."""
    by_name: dict[str, list[Figure]] = {}
    for figure in chain.from_iterable(runs):
        by_name.setdefault(figure.name, []).append(figure)
    combined = []
    for figures in by_name.values():
        values = tuple(figure.value for figure in figures)
        combined.append(replace(figures[0], value=statistics.median(values), runs=values))
    return combined


def in_new_process[T](function: Callable[..., T], *arguments: object) -> T:
    """Return the result of `function`, called in a process that has no caches or memory from earlier measurements."""
    with ProcessPoolExecutor(1, get_context("spawn"), gc.set_threshold, GC_THRESHOLDS) as pool:
        return pool.submit(function, *arguments).result()


def cpu_seconds(work: Callable[[], object]) -> float:
    """Return the CPU seconds that `work` takes in this process, with the garbage collector off."""
    gc.collect()
    gc.freeze()
    gc.disable()
    try:
        before = time.process_time()
        work()
        return time.process_time() - before
    finally:
        gc.enable()
        gc.unfreeze()


def interleaved(sides: Mapping[str, Callable[[], float]], repetitions: int) -> dict[str, list[float]]:
    """Run the measurements in `sides` in turn, so that background load affects them equally."""
    taken: dict[str, list[float]] = {name: [] for name in sides}
    for _ in range(repetitions):
        for name, measure in sides.items():
            taken[name].append(measure())
    return taken


def median_ratio(above: Sequence[float], below: Sequence[float]) -> float:
    """Return the median ratio of paired measurements."""
    return statistics.median(a / b for a, b in zip(above, below, strict=True))


def percentile(values: Sequence[float], share: float) -> float:
    """Return the smallest value that `share` of the values do not exceed."""
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, max(0, -int(-share * len(ordered) // 1) - 1))]
