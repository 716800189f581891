"""A process pool for many small work items: `with WorkerPool(work) as pool: for item, result in pool.map(items): …`.

Items are sent in batches that take about 50 ms, which makes the cost of sending them negligible. A process that dies is
replaced, and its batch is repeated.
"""

import multiprocessing
import os
import signal
import sys
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from itertools import islice
from multiprocessing.connection import Connection, wait
from multiprocessing.process import BaseProcess
from types import ModuleType
from typing import NamedTuple, Self

from app.base.system.platforms import IS_WINDOWS
from engine.base.errors import SwarmscopeError
from scenarios.registry import SOURCE

TARGET_BATCH_S = 0.05
MAX_BATCH_GROWTH = 4  # the factor from one batch size to the next
MAX_CONSECUTIVE_DEATHS = 3
MAX_WINDOWS_JOBS = 60  # Windows cannot wait for many more pipes at once
PROCESSES_DIED = (
    "worker processes died repeatedly; the system may be out of memory, or the scenario's code exits the process"
)
START_METHOD = "fork" if sys.platform == "linux" else "spawn"
"""A forked process starts at once, with all modules loaded. Forking is only safe on Linux."""


class WorkerError(SwarmscopeError):
    """A worker process or a cluster failed."""


class BatchResult[R](NamedTuple):
    """The results of a batch, up to the first item that raised `error`."""

    results: list[R]
    error: BaseException | None
    elapsed_s: float


class Worker(NamedTuple):
    """A worker process and the parent's end of its pipe."""

    process: BaseProcess
    pipe: Connection


def available_cores() -> int:
    """Return the number of cores that this process may use."""
    return len(os.sched_getaffinity(0)) if sys.platform == "linux" else os.cpu_count() or 1


def workers_can_load(cls: type | None) -> bool:
    """Return whether worker processes have access to `cls`. Spawned ones must be able to import it."""
    if cls is None or START_METHOD == "fork":
        return True
    return cls.__module__ != "__main__" and not hasattr(sys.modules[cls.__module__], SOURCE)


def run_batch[T, R](work: Callable[[T], R], batch: Sequence[T]) -> BatchResult[R]:
    """Apply `work` to each item of `batch`, and stop at the first exception."""
    started = time.perf_counter()
    results: list[R] = []
    error = None
    try:
        for item in batch:
            results.append(work(item))
    except Exception as raised:
        error = raised
    return BatchResult(results, error, time.perf_counter() - started)


def next_batch_size(size: int, elapsed_s: float, target_s: float) -> int:
    """Return the size of a batch that should take `target_s`, given that `size` items took `elapsed_s`."""
    return max(1, min(MAX_BATCH_GROWTH * size, int(size * target_s / max(elapsed_s, 1e-6))))


class WorkerPool[T, R]:
    """A pool of `jobs` processes that apply `work` to items. With one job, the calling process does the work.

    `work`, the items, the results and any exceptions must be picklable.
    """

    def __init__(self, work: Callable[[T], R], jobs: int = 0) -> None:
        self._work = work
        self._jobs = jobs or available_cores()
        if IS_WINDOWS:
            self._jobs = min(self._jobs, MAX_WINDOWS_JOBS)
        self._idle: list[Worker] = []
        self._busy: dict[Connection, tuple[Worker, list[T]]] = {}
        self._finished: deque[tuple[list[T], BatchResult[R]]] = deque()
        self._batch_size = 1

    def __enter__(self) -> Self:
        if self._jobs > 1:
            self._idle = [self._start_worker() for _ in range(self._jobs)]
        return self

    def __exit__(self, *_: object) -> None:
        workers = [*self._idle, *[worker for worker, _ in self._busy.values()]]
        for worker in workers:
            worker.process.terminate()
        for worker in workers:
            worker.process.join()
            worker.pipe.close()
        self._idle = []
        self._busy = {}

    def map(self, items: Iterable[T]) -> Iterator[tuple[T, R]]:
        """Yield each item with its result, in order of completion, and re-raise any exception from `work`.

        Exhaust the iterator before calling `map` again. Raises WorkerError if the processes keep dying.
        """
        if self._jobs == 1:
            yield from ((item, self._work(item)) for item in items)
            return
        unsent = iter(items)
        retries: deque[list[T]] = deque()
        deaths = 0
        while True:
            while self._idle and (batch := retries.popleft() if retries else list(islice(unsent, self._batch_size))):
                self._send(self._idle.pop(), batch)
            yield from self._drain_finished()  # after sending, so that the workers do not wait for the caller
            if not self._busy:
                return
            ready = wait(list(self._busy))
            for pipe in [pipe for pipe in self._busy if pipe in ready]:
                worker, batch = self._busy.pop(pipe)
                try:
                    result: BatchResult[R] = pipe.recv()
                except EOFError, OSError:
                    deaths += 1
                    if deaths > MAX_CONSECUTIVE_DEATHS:
                        raise WorkerError(PROCESSES_DIED) from None
                    self._replace(worker)
                    retries.append(batch)
                    continue
                deaths = 0
                self._idle.append(worker)
                self._finished.append((batch, result))
                if len(batch) >= self._batch_size:
                    self._batch_size = next_batch_size(len(batch), result.elapsed_s, TARGET_BATCH_S)

    def map_in_order(self, items: Iterable[T]) -> Iterator[tuple[T, R]]:
        """Yield each item with its result like `map`, but in the order of `items`, which must be distinct objects."""
        awaited: deque[T] = deque()
        finished: dict[int, R] = {}

        def remember(item: T) -> T:
            awaited.append(item)
            return item

        for item, result in self.map(map(remember, items)):
            finished[id(item)] = result
            while awaited and id(awaited[0]) in finished:
                first = awaited.popleft()
                yield first, finished.pop(id(first))

    def _drain_finished(self) -> Iterator[tuple[T, R]]:
        while self._finished:
            batch, result = self._finished.popleft()
            yield from zip(batch, result.results, strict=False)
            if result.error:
                raise result.error

    def _send(self, worker: Worker, batch: list[T]) -> None:
        self._busy[worker.pipe] = worker, batch
        with suppress(OSError):  # `map` notices a dead worker when it reads the reply
            worker.pipe.send(batch)

    def _start_worker(self) -> Worker:
        context = multiprocessing.get_context(START_METHOD)
        parent_end, child_end = context.Pipe()
        process = context.Process(target=_serve, args=(child_end, parent_end, self._work), daemon=True)  # type: ignore[attr-defined]
        with _hide_main_module():
            process.start()
        child_end.close()
        return Worker(process, parent_end)

    def _replace(self, worker: Worker) -> None:
        worker.process.join()
        worker.pipe.close()
        self._idle.append(self._start_worker())


@contextmanager
def _hide_main_module() -> Iterator[None]:
    """Keep a spawned process from importing the user's script, which would run again if it has no `__main__` guard."""
    main = sys.modules["__main__"]
    if START_METHOD != "fork":
        sys.modules["__main__"] = ModuleType("__main__")
    try:
        yield
    finally:
        sys.modules["__main__"] = main


def _serve[T, R](pipe: Connection, parent_end: Connection, work: Callable[[T], R]) -> None:
    """Run batches in a worker process until the parent closes the pipe."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the parent handles Ctrl+C
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    parent_end.close()  # an open copy would hide the parent's exit
    try:
        while True:
            pipe.send(run_batch(work, pipe.recv()))
    except EOFError, OSError:
        return
