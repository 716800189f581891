"""Runs batches of work on a Dask cluster. `remote.py` is the side that runs on the workers."""

import logging
import pickle
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import CancelledError
from contextlib import ExitStack, contextmanager, suppress
from importlib import import_module
from importlib.util import find_spec
from itertools import islice
from queue import Empty, SimpleQueue
from threading import Thread
from types import TracebackType
from typing import Any, Self
from uuid import uuid4

from app.base.system.worker_pool import BatchResult, WorkerError, next_batch_size
from app.runs.sweeps.fingerprint import Fingerprint, installation_fingerprint
from engine.base.errors import ScenarioError
from engine.base.install import missing_package
from engine.base.module_names import PREFIX

TARGET_BATCH_S = 1.0  # the scheduler needs about a millisecond per batch
BATCHES_PER_THREAD = 3  # one running, and two queued behind it
CONNECT_TIMEOUT_S = 10
REPLY_TIMEOUT_S = 60
POLL_INTERVAL_S = 0.5  # between two counts of the workers
DASK_LOGGERS = ("distributed", "distributed.client")
OTHER_KIND_OF_INSTALLATION = (
    "cannot work with this machine, because only one of them has an editable installation of Swarmscope or a release "
    "before 2.0; run pip install . on both"
)

TaskReply = tuple[str, bytes | str]
"""The address of a worker, and its `remote.Reply`."""


class DaskPool[T, R]:
    """A replacement for `WorkerPool` that uses the Dask cluster at `address`. Raises WorkerError if it is unreachable.

    Each worker must have the same Swarmscope code as this process, and get the same result from `fingerprint`.
    `notify` receives a message when the cluster has no workers.
    """

    def __init__(
        self,
        work: Callable[[T], R],
        address: str,
        fingerprint: Callable[[], Fingerprint] = dict,
        notify: Callable[[str], None] = lambda message: None,
    ) -> None:
        try:
            self._dask: Any = import_module("distributed")
        except ImportError:
            raise WorkerError(missing_package("--cluster", "distributed", "dask")) from None
        self._address = address
        self._notify = notify
        self._session = uuid4().hex
        self._setup = pickle.dumps(installation_fingerprint()) + _pickle_work(work, fingerprint)
        self._task = _make_task()
        self._threads: int | None = None
        self._next_poll = 0.0
        self._finished: SimpleQueue[Any] = SimpleQueue()
        self._replies: SimpleQueue[tuple[Any, TaskReply | BaseException]] = SimpleQueue()
        with ExitStack() as cleanup:
            cleanup.enter_context(_silence_dask_logs())
            try:
                self._client: Any = self._dask.Client(address, timeout=CONNECT_TIMEOUT_S, set_as_default=False)
            except (OSError, ValueError) as error:
                raise WorkerError(f"cannot connect to a Dask scheduler at {address}: {error}") from None
            Thread(target=self._fetch_replies, name="dask-results", daemon=True).start()
            cleanup.callback(self._finished.put, None)
            self._cleanup = cleanup.pop_all()

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, error_type: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        with self._cleanup, suppress(OSError, CancelledError):  # the scheduler may be gone
            self._client.close()  # also cancels the remaining batches

    def map(self, items: Iterable[T]) -> Iterator[tuple[T, R]]:
        """Yield each item with its result, in order of completion, and re-raise any exception from `work`.

        Dask repeats the batches of a lost worker. Raises WorkerError if the scheduler is lost, if a batch loses its
        worker too often, or if a worker has different code.
        """
        unsent = iter(items)
        batch_size = 1
        submitted: dict[Any, list[T]] = {}
        while True:
            capacity = BATCHES_PER_THREAD * max(1, self._count_threads())
            while len(submitted) < capacity and (batch := list(islice(unsent, batch_size))):
                with self._translate_dask_errors():
                    future = self._client.submit(
                        self._task, self._session, self._setup, pickle.dumps(batch), pure=False
                    )
                    future.add_done_callback(self._finished.put)
                submitted[future] = batch
            if not submitted:
                return
            try:
                future, reply = self._replies.get(timeout=POLL_INTERVAL_S)
            except Empty:
                continue
            batch = submitted.pop(future)
            result = self._decode(reply)
            if len(batch) >= batch_size:
                batch_size = next_batch_size(len(batch), result.elapsed_s, TARGET_BATCH_S)
            yield from zip(batch, result.results, strict=False)
            if result.error:
                raise result.error

    def _count_threads(self) -> int:
        """Return the current number of worker threads, and report when it drops to zero."""
        if self._threads is None or time.monotonic() >= self._next_poll:
            with self._translate_dask_errors():
                threads: int = sum(self._client.nthreads(callback_timeout=REPLY_TIMEOUT_S).values())
            if threads == 0 and self._threads != 0:
                self._notify(f"waiting for Dask workers; start some with: dask worker {self._address}")
            self._threads = threads
            self._next_poll = time.monotonic() + POLL_INTERVAL_S
        return self._threads

    def _fetch_replies(self) -> None:
        """Fetch the result of each finished future, until the queue yields None.

        This has its own thread because it blocks if the worker that holds a result is lost, until another one joins.
        """
        while (future := self._finished.get()) is not None:
            try:
                self._replies.put((future, future.result()))
            except BaseException as error:
                self._replies.put((future, error))

    def _decode(self, task_reply: TaskReply | BaseException) -> BatchResult[R]:
        if isinstance(task_reply, BaseException):
            with self._translate_dask_errors():
                raise task_reply
        worker, reply = task_reply
        if isinstance(reply, str):
            raise WorkerError(f"the Dask worker {worker} {reply}")
        result: BatchResult[R] = pickle.loads(reply)
        return result

    @contextmanager
    def _translate_dask_errors(self) -> Iterator[None]:
        """Turn any failure of a Dask call into a WorkerError. Dask's exception types vary with the timing."""
        try:
            yield
        except self._dask.KilledWorker as error:
            raise WorkerError(
                f"Dask workers died repeatedly on the same batch, most recently {error.last_worker.address}; "
                "check the worker logs and memory limits"
            ) from None
        except Exception as error:
            if isinstance(error, (OSError, CancelledError)) or self._client.status != "running":
                raise WorkerError(f"lost the connection to the Dask scheduler at {self._address}") from None
            raise WorkerError(f"the Dask cluster at {self._address} failed: {error!r}") from None


def _pickle_work[T, R](work: Callable[[T], R], fingerprint: Callable[[], Fingerprint]) -> bytes:
    """Serialize `work` and `fingerprint` with this process's fingerprint, as `remote.serve` reads them."""
    expected = fingerprint()
    try:
        pickled: bytes = import_module("cloudpickle").dumps((work, fingerprint, expected))
    except (pickle.PicklingError, TypeError) as error:
        raise ScenarioError(
            f"the scenario class cannot be sent to the cluster ({error}); put it in its own file and pass the path"
        ) from None
    return pickled


def _make_task() -> Callable[[str, bytes, bytes], TaskReply]:
    """Return the function that Dask runs for each batch.

    A nested function is pickled by value, so the scheduler does not need Swarmscope, and a worker can report that it
    lacks it.
    """

    def run_swarmscope_batch(session: str, setup: bytes, batch: bytes) -> TaskReply:
        address = import_module("distributed").get_worker().address
        installed = find_spec("swarmscope")
        if installed and bool(installed.submodule_search_locations) != bool(PREFIX):
            return address, OTHER_KIND_OF_INSTALLATION
        try:
            from app.runs.sweeps.remote import run_in_subprocess
        except ImportError:
            return address, "does not have this version of Swarmscope; install it there and restart the worker"
        return address, run_in_subprocess(session, setup, batch)

    return run_swarmscope_batch


@contextmanager
def _silence_dask_logs() -> Iterator[None]:
    """Suppress the tracebacks that the Dask client logs when it loses its connection. A WorkerError reports that."""
    with ExitStack() as restore:
        for logger in map(logging.getLogger, DASK_LOGGERS):
            restore.callback(logger.setLevel, logger.level)
            logger.setLevel(logging.CRITICAL)
        yield
