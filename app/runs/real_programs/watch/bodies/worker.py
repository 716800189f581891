"""Redacts long bodies in a process of its own.

Redaction takes up to a millisecond for each kilobyte. In the proxy's process, even in a thread, it would delay traffic.
The worker reads jobs from standard input and writes results to standard output. It exits when its input ends.
"""

import asyncio
import json
import os
import pickle
import struct
import subprocess
import sys
from contextlib import suppress
from typing import NamedTuple

from app.runs.real_programs.watch.bodies.body import as_text
from app.runs.real_programs.watch.redaction import Redactor
from engine.base.module_names import IMPORT_ROOT

_LENGTH = struct.Struct("<Q")  # precedes each pickle
_START = f"import sys; sys.path[0] = sys.argv[1]; from {__name__} import serve; serve()"
_NICENESS = 10


class RedactionJob(NamedTuple):
    original: bytes  # JSON
    limit: int  # characters
    contexts: dict[str, str] | None
    secrets: frozenset[str]  # that are known so far
    exempt: tuple[str, ...] = ()  # names
    tag_key: bytes = b""  # of the run's redactor, so that a word has the same placeholder in all bodies


class RedactionResult(NamedTuple):
    text: str
    is_cut: bool
    secrets: list[str]  # that the body has revealed


class RedactionWorkerError(Exception):
    """The process could not be started, or has exited."""


def redact(job: RedactionJob) -> RedactionResult:
    """Do one job."""
    redactor = Redactor(exempt=job.exempt, tag_key=job.tag_key)
    for secret in job.secrets:
        redactor.remember(secret, permanently=True)
    redacted, is_cut = redactor.whole_copy(json.loads(job.original), job.limit, job.contexts)
    return RedactionResult(as_text(redacted), is_cut, sorted(redactor.secrets - job.secrets))


def serve() -> None:
    """Do the jobs on standard input."""
    with suppress(AttributeError, OSError):  # Windows has no `nice`
        os.nice(_NICENESS)
    while length := sys.stdin.buffer.read(_LENGTH.size):
        job = pickle.loads(sys.stdin.buffer.read(_LENGTH.unpack(length)[0]))
        sys.stdout.buffer.write(_frame(redact(job)))
        sys.stdout.buffer.flush()


class RedactionWorker:
    """The proxy's end of the process, which starts with the first job."""

    def __init__(self) -> None:
        self._process: asyncio.subprocess.Process | None = None

    async def redact(self, job: RedactionJob) -> RedactionResult:
        """Do `job`. Only one may be in progress. Raise RedactionWorkerError; the next job then starts a new process."""
        try:
            process = self._process = self._process or await _start()
            assert process.stdin and process.stdout
            process.stdin.write(_frame(job))
            await process.stdin.drain()
            length = await process.stdout.readexactly(_LENGTH.size)
            result: RedactionResult = pickle.loads(await process.stdout.readexactly(_LENGTH.unpack(length)[0]))
        except OSError, asyncio.IncompleteReadError:
            await self.close()
            raise RedactionWorkerError from None
        return result

    async def close(self) -> None:
        process, self._process = self._process, None
        if process is not None:
            with suppress(ProcessLookupError):
                process.kill()
            await process.communicate()


async def _start() -> asyncio.subprocess.Process:
    return await asyncio.create_subprocess_exec(
        *(sys.executable, "-c", _START, str(IMPORT_ROOT)),
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.DEVNULL,  # a traceback could quote a body
        start_new_session=True,  # Ctrl+C must not end it before the last bodies are recorded
        creationflags=getattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 0),  # the same on Windows
    )


def _frame(message: RedactionJob | RedactionResult) -> bytes:
    data = pickle.dumps(message, pickle.HIGHEST_PROTOCOL)
    return _LENGTH.pack(len(data)) + data
