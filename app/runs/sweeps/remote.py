"""The side of a sweep that runs on a Dask worker.

Dask calls tasks in threads, where the watchdog's signal cannot interrupt a stuck handler. Each thread therefore passes
its batches to a subprocess. Every sweep gets new subprocesses, so the code that they check is the code that they run.
"""

import io
import os
import pickle
import subprocess
import sys
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any, cast

from app.base.system.worker_pool import MAX_CONSECUTIVE_DEATHS, PROCESSES_DIED, run_batch

IDLE_TIMEOUT_S = 15.0  # workers are not notified when a sweep ends
_BOOTSTRAP = f"import sys; sys.path[:] = sys.argv[1:]; from {__name__} import serve; serve()"

Reply = bytes | str
"""A pickled `BatchResult`, or the reason for having none, worded to follow "the Dask worker ADDRESS"."""


class _Subprocess:
    """A process that runs `serve` for one sweep."""

    def __init__(self) -> None:
        command = [sys.executable, "-c", _BOOTSTRAP, *map(str, sys.path)]
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def run(self, setup: bytes, batch: bytes) -> Reply | None:
        """Return the reply to a batch, or None if the process died."""
        assert self._process.stdin is not None and self._process.stdout is not None
        try:
            pickle.dump((setup, batch), self._process.stdin)
            self._process.stdin.flush()
            reply: Reply = pickle.load(self._process.stdout)
        except OSError, EOFError, pickle.UnpicklingError:
            return None
        return reply

    def close(self) -> None:
        self._process.kill()
        with suppress(OSError):
            self._process.communicate()  # closes the pipes and reaps the process


_idle: dict[tuple[str, int], tuple[_Subprocess, threading.Timer]] = {}
"""The subprocesses between two batches, by session and thread. The thread that removes an entry owns its process."""


def run_in_subprocess(session: str, setup: bytes, batch: bytes) -> Reply:
    """Run a pickled `batch` in this thread's subprocess for `session`, and replace the subprocess if it dies."""
    key = session, threading.get_ident()
    for _ in range(MAX_CONSECUTIVE_DEATHS + 1):
        process = _take_idle_subprocess(key) or _Subprocess()
        reply = process.run(setup, batch)
        if reply is not None:
            timer = threading.Timer(IDLE_TIMEOUT_S, _close_idle_subprocesses, [key])
            timer.daemon = True
            _idle[key] = process, timer
            timer.start()
            return reply
        process.close()
    return f"cannot run a batch: {PROCESSES_DIED}"


def _take_idle_subprocess(key: tuple[str, int]) -> _Subprocess | None:
    entry = _idle.pop(key, None)
    if entry is None:
        return None
    process, timer = entry
    timer.cancel()
    return process


def _close_idle_subprocesses(key: tuple[str, int]) -> None:
    if process := _take_idle_subprocess(key):
        process.close()


def serve() -> None:
    """Answer the batches on standard input until it is closed. This is the main function of the subprocess."""
    requests = os.fdopen(os.dup(0), "rb")
    replies = os.fdopen(os.dup(1), "wb")
    with open(os.devnull, "rb") as null:  # noqa: PTH123
        os.dup2(null.fileno(), 0)
    os.dup2(2, 1)  # what a scenario prints goes to the worker's log, not into a reply
    work = None
    with suppress(EOFError, OSError, KeyboardInterrupt), requests, replies:
        while True:
            setup, batch = pickle.load(requests)
            work = work or _load_work(setup)
            reply = work if isinstance(work, str) else pickle.dumps(run_batch(work, pickle.loads(batch)))
            pickle.dump(reply, replies)
            replies.flush()


def _load_work(setup: bytes) -> Callable[[Any], Any] | str:
    """Return the work function in `setup`, or the reason why this machine must not run it."""
    from app.runs.sweeps.fingerprint import describe_mismatch, installation_fingerprint  # only the subprocess needs it

    stream = io.BytesIO(setup)
    # The first part is plain data, which any version can read.
    if mismatch := describe_mismatch(pickle.load(stream), installation_fingerprint()):
        return f"{mismatch}; install the same Swarmscope on every machine"
    try:
        work, fingerprint, expected = pickle.load(stream)
        mismatch = describe_mismatch(expected, fingerprint())
    except Exception as error:  # unpickling imports the user's modules
        return f"cannot load the sweep: {error}"
    return f"{mismatch}; copy the same file to every machine" if mismatch else cast("Callable[[Any], Any]", work)
