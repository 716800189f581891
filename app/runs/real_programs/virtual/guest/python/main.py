"""Prepares the interpreter once, and runs the user's program in each copy of it."""

from __future__ import annotations

import atexit
import gc
import importlib
import os
import runpy
import sys
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from pathlib import Path
from types import CodeType, ModuleType, TracebackType
from typing import Any, NoReturn

from app.runs.real_programs.virtual.guest.channel import SimulationChannel
from app.runs.real_programs.virtual.guest.python.clocks import install_clocks
from app.runs.real_programs.virtual.guest.python.guards import UnsupportedActionError, install_guards
from app.runs.real_programs.virtual.guest.python.libraries import install_adapters
from app.runs.real_programs.virtual.guest.python.randomness import SeededEntropy, hide_machine, install_entropy
from app.runs.real_programs.virtual.guest.python.scheduler import ThreadScheduler
from app.runs.real_programs.virtual.guest.python.streams import (
    StandardInputPipe,
    install_streams,
    replace_standard_input,
)
from app.runs.real_programs.virtual.guest.python.threads import install_threads
from app.runs.real_programs.virtual.guest.server import RunNode

COMMON_MODULES = ("asyncio", "concurrent.futures.thread", "dataclasses", "logging", "queue", "secrets", "traceback")
"""Imported once in the server, instead of in each process."""


def prepare(mode: str, target: str, arguments: list[str]) -> RunNode:
    """Return the function that runs `target`: a `file`, a `module` or `code`, according to `mode`."""
    channel, pipe, entropy = SimulationChannel(), StandardInputPipe(), SeededEntropy()
    scheduler = ThreadScheduler(channel, pipe)
    install_entropy(entropy)
    install_clocks(scheduler)
    install_threads(scheduler)
    install_streams(scheduler)
    for name in COMMON_MODULES:
        importlib.import_module(name)
    _keep_order_of_awaitables()
    install_adapters()
    own_package = __name__.partition(".")[0]
    _forget_modules(lambda name: name.partition(".")[0] == own_package)  # The program may have a package of this name.
    if not sys.flags.safe_path:
        sys.path[0] = _search_folder(mode, target)
        _forget_shadowed_modules(sys.path[0])
    sys.argv[:] = [{"module": "-m", "code": "-c"}.get(mode, target), *arguments]
    run_program = _load(mode, target)

    def run_node() -> NoReturn:
        start = channel.open()
        os.chdir(start.folder)
        os.environ.update(PWD=start.folder, TMPDIR=start.folder)
        entropy.seed(start.seed)
        scheduler.rng.seed(start.seed)
        scheduler.on_first_wait = gc.collect  # Later collections must not depend on which modules were compiled.
        pipe.open()
        replace_standard_input()
        hide_machine(channel)
        install_guards(channel)
        _exit(_run(run_program))

    return run_node


def _keep_order_of_awaitables() -> None:
    """Make `asyncio.as_completed` start coroutines in the given order, and not in that of their addresses."""
    import asyncio

    real: Callable[..., Any] = asyncio.as_completed

    def as_completed(fs: Iterable[Any], *, timeout: float | None = None) -> Any:
        return real([asyncio.ensure_future(awaitable) for awaitable in dict.fromkeys(fs)], timeout=timeout)

    vars(asyncio)["as_completed"] = as_completed


def _search_folder(mode: str, target: str) -> str:
    """Return the folder that Python would put first in `sys.path`."""
    return str(Path(target).resolve().parent if mode == "file" else Path.cwd())


def _forget_modules(is_forgotten: Callable[[str], bool]) -> None:
    for name in list(filter(is_forgotten, sys.modules)):
        del sys.modules[name]


def _forget_shadowed_modules(folder: str) -> None:
    """Let the program import its own `queue.py`, for example, although the server has imported the standard one."""
    with suppress(OSError):
        own = {path.stem for path in Path(folder).glob("*.py")} - {"__main__", *sys.builtin_module_names}
        _forget_modules(lambda name: name.partition(".")[0] in own)


def _load(mode: str, target: str) -> Callable[[], object]:
    """Return a function that runs the program as `__main__`."""
    sys.modules["__main__"] = main = ModuleType("__main__")
    vars(main)["__builtins__"] = sys.modules["builtins"]
    if mode == "module":
        return partial(vars(runpy)["_run_module_as_main"], target)  # as `python -m` does
    if mode == "code":
        return partial(exec, target, vars(main))
    main.__file__ = target
    try:
        code: CodeType = compile(Path(target).read_bytes(), target, "exec", dont_inherit=True)
    except (OSError, SyntaxError, ValueError):  # It is a folder or an archive, or the process should report the error.
        return partial(runpy.run_path, target, run_name="__main__")
    return partial(exec, code, vars(main))


def _run(program: Callable[[], object]) -> int:
    """Run `program`, and return its exit status."""
    try:
        program()
    except SystemExit as error:
        if error.code is None or isinstance(error.code, int):
            return error.code or 0
        print(error.code, file=sys.stderr)
        return 1
    except UnsupportedActionError as error:
        error.refuse()
    except BaseException as error:
        own_frames: TracebackType | None = error.__traceback__ and error.__traceback__.tb_next
        sys.excepthook(type(error), error.with_traceback(own_frames), own_frames)
        return 1
    return 0


def _exit(status: int) -> NoReturn:
    """End the process as the interpreter does, after all threads that are not daemons."""
    _flush()
    vars(sys.modules["threading"])["_shutdown"]()
    atexit._run_exitfuncs()
    _flush()
    os._exit(status & 0xFF)


def _flush() -> None:
    for stream in (sys.stdout, sys.stderr):
        with suppress(AttributeError, OSError, ValueError):
            stream.flush()
