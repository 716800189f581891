"""Loads an edited scenario file beside the version that is running.

A checkpoint finds its classes by the names of their modules. Both versions use the same names, so only one of them is
in `sys.modules` at a time, and that is the running one until the edited one is installed.
"""

from __future__ import annotations

import importlib
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, ClassVar

from app.base.recovery.watchdog import raise_if_stuck
from engine.base.errors import ScenarioError, SwarmscopeError
from engine.declarations.exceptions import SCENARIO_ERRORS, error_location, format_error
from scenarios.inputs.text import user_path
from scenarios.launch import launch_sides
from scenarios.registry import SOURCE, is_file_name, load_file, module_name, module_of, read_file
from scenarios.user_modules import edited_modules, imported_modules

if TYPE_CHECKING:
    from app.runs.live.session import Session
    from engine.declarations.scenario import Scenario


class EditedFile:
    """The scenario in the file `path`, which now contains `source`. Raises SwarmscopeError if it cannot be loaded.

    `running` is the module of the version that it is to replace.
    """

    running_since: ClassVar[int] = time.time_ns()
    """When the running version was loaded, in ns. For the first one, it is when the first run was opened."""

    def __init__(self, path: Path, source: bytes, running: ModuleType) -> None:
        self._loaded_at = time.time_ns()
        self.name = path.name
        self._modules: dict[str, ModuleType] = {}
        self._running = running
        self._seen: set[str] = set()  # the loaded modules, among which the user's have been looked for
        self._names = {module_name(path, source)}
        with self.active():
            self.kind = load_file(path, source)

    @contextmanager
    def active(self) -> Iterator[None]:
        """Run the edited code in the block. Raise ScenarioError if that raises an exception or does not return."""
        running = self._take_modules()
        sys.modules.update(self._modules)
        try:
            with raise_if_stuck(lambda: None):
                yield
        except SwarmscopeError, StopIteration:
            raise
        except SCENARIO_ERRORS as error:
            raise ScenarioError(
                f"{self.name}: {format_error(error)}{error_location(error, only_users=True)}"
            ) from error
        finally:
            self._modules = self._take_modules()
            sys.modules.update(running)

    def check_setup(self, session: Session) -> None:
        """Raise SwarmscopeError if the edited scenario cannot set up the run of `session`."""
        with self.active():
            launch_sides(self.kind, session.params, session.seed or 0, session.script)

    def install(self) -> None:
        """Make the edited version the running one. The other can no longer take or restore a checkpoint."""
        self._take_modules()
        sys.modules.update(self._modules)
        EditedFile.running_since = self._loaded_at

    def _take_modules(self) -> dict[str, ModuleType]:
        """Remove the user's modules from `sys.modules`, and return them. Any run may have imported another one."""
        if not self._seen.issuperset(sys.modules):
            self._seen.update(sys.modules)
            self._names.update(imported_modules(self._running))
        return {name: sys.modules.pop(name) for name in self._names if name in sys.modules}


def load_if_edited(scenario: str, kind: type[Scenario]) -> EditedFile | None:
    """Load the file `scenario` again if it, or a module that it imports, has changed since `kind` was loaded from it.

    Return None if nothing has changed, or if the scenario is built in. Raises SwarmscopeError.
    """
    if not is_file_name(scenario):
        return None
    path = user_path(scenario)
    source = read_file(path)
    running = module_of(path, kind)
    if running is None:
        return None
    if source == vars(running)[SOURCE] and not edited_modules(running, EditedFile.running_since):
        return None
    importlib.invalidate_caches()
    return EditedFile(path, source, running)
