"""Run `swarmscope export` in a child process and follow its progress."""

import asyncio
import os
import sys
from collections.abc import Awaitable, Callable, Sequence
from typing import NamedTuple, Protocol

from app.base.storage.files import remove_unfinished
from app.runs.export.request import ExportError
from engine.base.module_names import IMPORT_ROOT, PREFIX
from scenarios.inputs.access import is_visitor

PROGRESS_PREFIX = "progress "
"""With `--report-progress`, the child prints lines with this prefix and the finished share, from 0 to 1."""


class ExportJob(NamedTuple):
    """An export: its format, its output file, and further options for `swarmscope export`."""

    format: str
    out: str
    options: tuple[str, ...]


class ExportProcess(Protocol):
    """The members of `asyncio.subprocess.Process` that an export uses."""

    stdout: asyncio.StreamReader | None
    stderr: asyncio.StreamReader | None

    @property
    def returncode(self) -> int | None: ...

    async def wait(self) -> int: ...

    def kill(self) -> None: ...


StartProcess = Callable[[Sequence[str]], Awaitable[ExportProcess]]
"""Starts Swarmscope with the given arguments. Raises ExportError."""


async def start_process(arguments: Sequence[str]) -> ExportProcess:
    """Start Swarmscope in a child process. Raises ExportError."""
    path = os.pathsep.join([str(IMPORT_ROOT), *filter(None, [os.environ.get("PYTHONPATH")])])
    try:
        return await asyncio.create_subprocess_exec(
            *(sys.executable, "-P", "-m", f"{PREFIX}app", *arguments),
            stdin=asyncio.subprocess.DEVNULL,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.PIPE,
            env={**os.environ, "PYTHONPATH": path},
            start_new_session=not is_visitor(),  # the server ends a visitor's processes as one group
        )
    except OSError as error:
        raise ExportError(f"Cannot start {sys.executable}: {error.strerror}") from None


async def run_export(
    job: ExportJob, recording: str, on_progress: Callable[[float], None], start: StartProcess = start_process
) -> str:
    """Export a recording and return the child's summary. Raises ExportError.

    If the task is cancelled, the child is killed and its unfinished file is removed.
    """
    command = [
        "export",
        recording,
        "--to",
        job.format,
        "-o",
        job.out,
        "--allow-changed",
        "--report-progress",
        *job.options,
    ]
    process = await start(command)
    assert process.stdout is not None and process.stderr is not None
    try:
        summary, errors = await asyncio.gather(_read_output(process.stdout, on_progress), process.stderr.read())
        await process.wait()
    finally:
        if process.returncode is None:
            await _discard(process, job.out)
    if process.returncode:
        lines = errors.decode("utf-8", "replace").strip().splitlines()
        raise ExportError(
            lines[-1].removeprefix("swarmscope: ") if lines else f"The export exited with status {process.returncode}."
        )
    return summary


async def _read_output(stdout: asyncio.StreamReader, on_progress: Callable[[float], None]) -> str:
    """Pass on the progress lines, and return the last other line."""
    summary = ""
    async for raw in stdout:
        line = raw.decode("utf-8", "replace").strip()
        share = line.removeprefix(PROGRESS_PREFIX)
        if share != line and share.replace(".", "", 1).isdecimal():
            on_progress(float(share))
        elif line:
            summary = line
    return summary


async def _discard(process: ExportProcess, out: str) -> None:
    try:
        process.kill()
        await process.wait()
    finally:  # the application cancels the task a second time when it exits
        remove_unfinished(out)
