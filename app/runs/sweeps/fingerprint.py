"""Identifies the code and files that a sweep's results depend on, so that machines can be compared."""

from __future__ import annotations

import ast
import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from hashlib import sha256
from importlib.util import find_spec, resolve_name
from pathlib import Path
from types import FunctionType, ModuleType

from app.runs.recordings.source import hash_of_file, hash_source
from app.version import __version__
from engine.base.module_names import ROOT, as_in_checkout
from engine.declarations.authoring.members import is_built_in
from engine.declarations.authoring.source import syntax_nodes
from engine.declarations.scenario import Scenario
from scenarios.inputs.text import MEGABYTE, FileType, read_bytes
from scenarios.registry import SOURCE

Fingerprint = dict[str, str]
"""A version or a hash for each component, by the component's name in messages."""

INPUT_FILE = FileType("sweep input", 500 * MEGABYTE)
VERSION = "Swarmscope version"


def installation_fingerprint() -> Fingerprint:
    """Return the version of Swarmscope and the hashes of its source."""
    app_files = sorted((ROOT / "app").rglob("*.py"), key=Path.as_posix)
    app_source = as_in_checkout(b"\0".join(map(Path.read_bytes, app_files)))
    return {
        VERSION: __version__,
        "source code for Swarmscope's engine or scenarios": hash_source(Scenario),
        "source code for the Swarmscope application": hash_of_file(app_source),
    }


def files_fingerprint(modules: Iterable[str], input_paths: Iterable[str]) -> Fingerprint:
    """Return the hashes of the input files, and of those `modules` that are installed. Raises FileError."""
    fingerprint = {f"contents in the input file {path}": hash_input_file(path) for path in input_paths}
    return fingerprint | {f"source code for the module {name}": code for name, code in module_hashes(modules).items()}


def module_hashes(modules: Iterable[str]) -> dict[str, str]:
    """Return the hash of the source of each of the `modules` that is installed, by name."""
    hashes = {}
    for name in modules:
        try:
            spec = find_spec(name)
        except ImportError, ValueError:
            continue  # if the scenario needs it, loading the scenario reports it
        if spec is not None and spec.origin is not None and Path(spec.origin).is_file():
            hashes[name] = hash_of_file(Path(spec.origin).read_bytes())
    return hashes


def hash_input_file(path: str) -> str:
    """Return the SHA-256 hash of an input file. Raises FileError."""
    return sha256(read_bytes(path, INPUT_FILE)).hexdigest()


def describe_mismatch(expected: Fingerprint, actual: Fingerprint) -> str:
    """Describe the first component of `actual` that differs from `expected`, or return "" if none does."""
    for name, value in actual.items():
        if value != expected.get(name, value):
            return f"has {name} {value}, not {expected[name]}" if name == VERSION else f"has different {name}"
    return ""


def user_modules(scenario: type[Scenario]) -> list[str]:
    """Return the names of the user's modules that `scenario` depends on and that a worker imports by itself.

    These are the modules that define the class and its bases, and those that they import at the top level,
    transitively. Third-party libraries are excluded.
    """
    unvisited = [cls.__module__ for cls in scenario.__mro__]
    packages = {name.partition(".")[0] for name in unvisited}
    modules: dict[str, ModuleType] = {}
    while unvisited:
        name = unvisited.pop()
        module = sys.modules.get(name)
        if module is not None and name not in modules and _is_user_module(name, module, packages):
            modules[name] = module
            unvisited += _imported_modules(module)
    # A script's classes and a scenario file are sent to the workers.
    return sorted(name for name, module in modules.items() if name != "__main__" and not hasattr(module, SOURCE))


def _is_user_module(name: str, module: ModuleType, scenario_packages: set[str]) -> bool:
    package = name.partition(".")[0]
    if is_built_in(name) or package in sys.stdlib_module_names:
        return False
    folders = Path(getattr(module, "__file__", None) or "").parts
    return package in scenario_packages or not {"site-packages", "dist-packages"} & set(folders)


def _imported_modules(module: ModuleType) -> Iterator[str]:
    """Yield the names of the modules that `module` imports, as far as its globals and its source show them."""
    for value in list(vars(module).values()):
        if isinstance(value, ModuleType):
            yield value.__name__
        elif isinstance(value, (type, FunctionType)):
            yield value.__module__
    # An imported constant does not reveal its module.
    with suppress(ImportError):
        for node in syntax_nodes(module) or ():
            if isinstance(node, ast.ImportFrom):
                yield resolve_name("." * node.level + (node.module or ""), module.__package__)
