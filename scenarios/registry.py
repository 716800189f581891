"""Finds built-in scenarios by name, and loads custom scenarios from files."""

from __future__ import annotations

import sys
import traceback
from collections import ChainMap
from hashlib import blake2b
from importlib import import_module
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path
from typing import TYPE_CHECKING

from engine.base.errors import FileError, ScenarioError
from engine.base.module_names import PREFIX
from engine.declarations.authoring import SOURCE as SOURCE
from scenarios.catalog import CATALOG
from scenarios.inputs.access import check_runnable
from scenarios.inputs.text import MEGABYTE, FileType, read_bytes, user_path
from scenarios.packages import register_package

if TYPE_CHECKING:
    from types import ModuleType

    from engine.declarations.scenario import Scenario

SCENARIOS = {item.name: f"{PREFIX}scenarios.{item.name}.scenario:{item.class_name}" for item in CATALOG}
"""The location of each built-in scenario, as `module:Class`. Modules are imported on demand."""

WATCH_SCENARIOS: dict[str, str] = {
    "watch-mcp": f"{PREFIX}scenarios.real_programs.proxy.scenario:McpRelay",
    "watch-http": f"{PREFIX}scenarios.real_programs.proxy.scenario:HttpProxy",
    "watch-redis": f"{PREFIX}scenarios.real_programs.redis_streams.scenario:WatchRedis",
    "watch-otlp": f"{PREFIX}scenarios.real_programs.otlp.scenario:WatchOtlp",
}
"""The scenarios whose runs hold the user's real traffic. It is written only on request, and only to private files."""

REAL_TIME_SCENARIOS: dict[str, str] = {
    "node": f"{PREFIX}scenarios.real_programs.node.scenario:RealNodes",
    "node-virtual-time": f"{PREFIX}scenarios.real_programs.node.virtual_time.scenario:VirtualTimeNodes",
    **WATCH_SCENARIOS,
}
"""The scenarios whose agents are real programs. Recordings use them, but menus and lists omit them.

Each is started by the subcommand of the same name; `watch-http` stands for `swarmscope watch http`, and
`node-virtual-time` for `swarmscope node --virtual-time`.
"""

BUILT_IN = ChainMap(REAL_TIME_SCENARIOS, SCENARIOS)
"""Every scenario that a recording can name without a file."""

SCENARIO_FILE = FileType("scenario", 10 * MEGABYTE)


def names() -> tuple[str, ...]:
    """Return the names of the built-in scenarios."""
    return tuple(SCENARIOS)


def find(name_or_path: str) -> type[Scenario]:
    """Return the built-in scenario with this name, or the scenario in this file (see `is_file_name`).

    Raises ScenarioError for an unknown name, and for a file that cannot be read, raises an exception, or does not
    identify exactly one scenario.
    """
    if is_file_name(name_or_path):
        return load_file(user_path(name_or_path))
    name_or_path = canonical_name(name_or_path)
    if name_or_path not in BUILT_IN:
        from engine.base.commands.selection import suggest

        file = Path(f"{name_or_path}.py")
        nearest = f"; did you mean ./{file}?" if file.is_file() else suggest(name_or_path, SCENARIOS)
        known = f"; choose from {', '.join(SCENARIOS)}, or name a file such as ./mine.py"
        raise ScenarioError(f"there is no scenario {name_or_path!r}{nearest or known}")
    module, _, name = BUILT_IN[name_or_path].partition(":")
    scenario: type[Scenario] = getattr(import_module(module), name)
    return scenario


def canonical_name(name: str) -> str:
    """Return `name` in lower case if that is a built-in scenario, and unchanged otherwise."""
    return name.lower() if name.lower() in SCENARIOS else name


def is_file_name(name: str) -> bool:
    """Return whether `name` is a file path: it ends in `.py` or contains a path separator."""
    return name.endswith(".py") or "/" in name or "\\" in name


def load_file(path: Path, source: bytes | None = None) -> type[Scenario]:
    """Load and validate the scenario in `path`: the class named by `SCENARIO`, or its only Scenario subclass.

    If `source` is given, it is executed instead of the file's current contents. Raises ScenarioError.
    """
    from engine.declarations.authoring.members import is_declared
    from engine.declarations.authoring.validation import check_experiments, check_presets, check_scenario

    check_runnable(path)
    module = _load_module(path, read_file(path) if source is None else source)
    scenario = _select_scenario(module, path)
    for attribute in ("name", "title"):
        value = getattr(scenario, attribute, None)
        if not isinstance(value, str) and not is_declared(value):  # `check_scenario` reports a metric of that name
            raise ScenarioError(f'{path}: {scenario.__name__} has no {attribute}; add {attribute} = "…"')
    try:
        check_scenario(scenario)
        check_presets(scenario)
        check_experiments(scenario)
    except ScenarioError as error:
        raise ScenarioError(f"{path}: {error}") from None
    return scenario


def _select_scenario(module: ModuleType, path: Path) -> type[Scenario]:
    from engine.declarations.scenario import Scenario

    selected = getattr(module, "SCENARIO", None)
    if selected is not None:
        if isinstance(selected, type) and issubclass(selected, Scenario):
            return selected
        raise ScenarioError(f"{path}: SCENARIO is {selected!r}; it must be a subclass of Scenario")
    defined = [
        value
        for value in vars(module).values()
        if isinstance(value, type) and issubclass(value, Scenario) and value.__module__ == module.__name__
    ]
    if not defined:
        raise ScenarioError(f"{path} defines no scenario; it needs a class derived from swarmscope.Scenario")
    if len(defined) > 1:
        classes = ", ".join(scenario.__name__ for scenario in defined)
        raise ScenarioError(
            f"{path} defines several scenarios: {classes}; select one with SCENARIO = {defined[-1].__name__}"
        )
    return defined[0]


def read_file(path: Path) -> bytes:
    """Return the source of a user's scenario file. Raises ScenarioError if it cannot be read."""
    try:
        return read_bytes(path, SCENARIO_FILE)
    except FileError as error:
        raise ScenarioError(str(error)) from None


def module_name(path: Path, source: bytes) -> str:
    """Return the name of the module for the scenario file `path` while it contains `source`."""
    key = bytes(str(path.resolve()), "utf-8", "surrogateescape") + b"\0" + source
    return f"swarmscope_file_{blake2b(key, digest_size=8).hexdigest()}"


def module_of(path: Path, scenario: type[Scenario]) -> ModuleType | None:
    """Return the latest version of the file `path` that has `scenario`, which it may have imported, or None."""
    file = str(path.resolve())
    versions = [vars(one) for name, one in list(sys.modules.items()) if name.startswith("swarmscope_file_")]
    for names in reversed(versions):
        if names["__file__"] == file and any(value is scenario for value in names.values()):
            return sys.modules[names["__name__"]]
    return None


def _load_module(path: Path, source: bytes) -> ModuleType:
    """Execute `source` as a module. It is registered once per path and contents, so that its classes can be pickled."""
    from engine.declarations.authoring.overrides import DefinitionError
    from engine.declarations.decorators import DECORATED
    from scenarios.user_modules import tracking_imports

    resolved = path.resolve()
    name = module_name(path, source)
    if name in sys.modules:
        return sys.modules[name]
    package = register_package(resolved)
    spec = spec_from_file_location(f"{package}.{name}" if package else name, resolved, submodule_search_locations=None)
    if spec is None:
        raise ScenarioError(f"{path} is not a Python file; a scenario's file name must end in .py")
    module = module_from_spec(spec)
    module.__name__ = name  # pickle would import the package of a dotted name, which the file may not need
    vars(module)[SOURCE] = source
    vars(module)[DECORATED] = []
    sys.modules[name] = module
    try:
        with tracking_imports():
            exec(compile(source, str(resolved), "exec", dont_inherit=True), vars(module))
    except BaseException as error:
        # All but Ctrl+C and a lack of memory is an error in the user's file, even SystemExit.
        del sys.modules[name]
        if isinstance(error, KeyboardInterrupt | MemoryError) or (
            isinstance(error, DefinitionError) and error.location
        ):
            raise
        problem = _describe_error(error) + _import_hint(error, resolved)
        raise ScenarioError(f"{path}{_error_location(error, resolved)}: {problem}") from error
    return module


def _error_location(error: BaseException, resolved: Path) -> str:
    """Return the line of the file `resolved` that raised `error`, as ", line 3", or "" if it is unknown."""
    if isinstance(error, SyntaxError) and error.filename == str(resolved):
        return f", line {error.lineno}" if error.lineno else ""
    lines = [frame.lineno for frame in traceback.extract_tb(error.__traceback__) if frame.filename == str(resolved)]
    return f", line {lines[-1]}" if lines else ""


def _import_hint(error: BaseException, resolved: Path) -> str:
    """Return advice if `error` is the failed import of a module beside the file `resolved`, or of its own folder."""
    name = (error.name or "") if isinstance(error, ModuleNotFoundError) else ""
    folder = resolved.parent
    if name and (name == folder.name or (folder / f"{name}.py").is_file() or (folder / name).is_dir()):
        return "; to import a file beside it, put both in a folder with an __init__.py, and write: from . import NAME"
    return ""


def _describe_error(error: BaseException) -> str:
    if isinstance(error, ScenarioError):
        return str(error)
    kind = type(error).__name__
    text = error.msg if isinstance(error, SyntaxError) else str(error)
    return f"{kind}: {text}" if text else kind
