"""Tracks the user's own modules that scenario files import, so that an edited one can be loaded again."""

import sys
import sysconfig
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from types import ModuleType

from engine.declarations.authoring import SOURCE
from engine.declarations.authoring.members import is_users_module
from scenarios.user_imports import LIBRARY_FOLDERS, reachable_modules

_STAMP = "__swarmscope_stamp__"  # in a module that a scenario file has imported: the `_stamp` of its file


@contextmanager
def tracking_imports() -> Iterator[None]:
    """Mark the user's modules that the block imports while it executes a scenario file."""
    before = set(sys.modules)
    try:
        yield
    finally:
        for name in sys.modules.keys() - before:
            if (path := _editable_path(name)) is not None:
                vars(sys.modules[name]).setdefault(_STAMP, _stamp(path))


def imported_modules(scenario_module: ModuleType) -> dict[str, ModuleType]:
    """Return the user's modules that the scenario may depend on, by name.

    Those are the ones that a scenario file imported when it was loaded, and those that its source can import later. A
    handler may compute a name, so the modules in and below the folder of the file count too.
    """
    folder = Path(scenario_module.__file__ or "").parent
    reachable = reachable_modules([scenario_module.__name__])
    return {
        name: module
        for name, module in list(sys.modules.items())
        if (path := _editable_path(name)) is not None
        and (_STAMP in vars(module) or name in reachable or path.is_relative_to(folder))
    }


def edited_modules(scenario_module: ModuleType, since: int) -> list[ModuleType]:
    """Return those of `imported_modules` whose files have changed or are gone.

    A module that a handler imported has changed if its file was modified after `since`, a wall-clock time in ns.
    """
    edited = []
    for module in imported_modules(scenario_module).values():
        if file := getattr(module, "__file__", None):
            stamp, known = _stamp(Path(file)), vars(module).get(_STAMP)
            if stamp != known if known else stamp[0] > since:
                edited.append(module)
    return edited


def _stamp(path: Path) -> tuple[int, int]:
    """Return the modification time (ns) and the size of a file, or zeros if it cannot be read."""
    try:
        status = path.stat()
    except OSError:
        return 0, 0
    return status.st_mtime_ns, status.st_size


def _editable_path(name: str) -> Path | None:
    """Return the source file of the module `name`, or the folder of a namespace package.

    Return None for a scenario file, the main program, Swarmscope, and an installed library.
    """
    module = sys.modules.get(name)
    if type(module) is not ModuleType or name == "__main__" or not is_users_module(name) or SOURCE in vars(module):
        return None
    file = vars(module).get("__file__")
    if file and not file.endswith(".py"):
        return None
    location = file or next(iter(vars(module).get("__path__", ())), None)
    if location is None:
        return None
    path = Path(location).absolute()
    is_library = not LIBRARY_FOLDERS.isdisjoint(path.parts) or path.is_relative_to(_standard_library())
    return None if is_library else path


@cache
def _standard_library() -> str:
    """Return the folder of the standard library. Looking it up for each loaded module would delay every reload."""
    return sysconfig.get_path("stdlib")
