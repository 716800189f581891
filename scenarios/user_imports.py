"""Finds the user's modules that a scenario can import, by reading their source and without importing any.

`sys.modules` would not do: a `lazy` import, or one inside a function, loads its module only when a run needs it.
"""

import ast
import sys
import warnings
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import lru_cache
from importlib.util import find_spec, resolve_name
from pathlib import Path
from types import FunctionType, ModuleType
from typing import NamedTuple

from engine.declarations.authoring import SOURCE
from engine.declarations.authoring.members import is_users_module
from engine.declarations.authoring.source import users_bases

LIBRARY_FOLDERS = frozenset({"site-packages", "dist-packages"})

_FALSE_IN_A_RUN = frozenset({"TYPE_CHECKING", "typing.TYPE_CHECKING", "__name__ == '__main__'"})


class UserModule(NamedTuple):
    """A module of the user's.

    `nodes` are those of its syntax tree that a run can execute, or None if its source is unavailable. `imports` has the
    absolute names that it imports, of which some are attributes. `is_importable` is false for a scenario file and for
    the main program.
    """

    nodes: tuple[ast.AST, ...] | None
    imports: frozenset[str]
    is_importable: bool


def modules_of(kind: type) -> dict[str, UserModule]:
    """Return the user's modules that define the class `kind` and its bases, and all that those can import, by name."""
    return reachable_modules([base.__module__ for base in users_bases(kind)])


def importable_modules(kind: type) -> list[str]:
    """Return the names of those `modules_of` the class `kind` that another process has to import by itself."""
    return sorted(name for name, module in modules_of(kind).items() if module.is_importable)


def reachable_modules(names: Iterable[str]) -> dict[str, UserModule]:
    """Return the modules with these `names`, and those that they can import. Other installed packages are left out."""
    unvisited = list(names)
    own_packages = {name.partition(".")[0] for name in unvisited}
    visited: set[str] = set()
    modules: dict[str, UserModule] = {}
    while unvisited:
        name = unvisited.pop()
        if not name or name in visited or not is_users_module(name):
            continue
        visited.add(name)
        unvisited.append(name.rpartition(".")[0])
        file = module_file(name)
        is_library = file and not LIBRARY_FOLDERS.isdisjoint(file.parts) and name.partition(".")[0] not in own_packages
        if not is_library and (file or name in own_packages):
            modules[name] = _read_module(name, file)
            unvisited += modules[name].imports
    return modules


def module_file(name: str) -> Path | None:
    """Return the file of the module `name`, or None if it has none. Unlike `find_spec`, this imports no package."""
    if name in sys.modules:
        file = getattr(sys.modules[name], "__file__", None)
        return Path(file) if isinstance(file, str) else None
    top, *parts = name.split(".")
    try:
        spec = find_spec(top)
    except ImportError, ValueError:
        return None
    if spec is None:
        return None
    if not parts:
        return Path(spec.origin) if spec.has_location and spec.origin else None
    stems = [Path(folder, *parts) for folder in spec.submodule_search_locations or ()]
    files = [file for stem in stems for file in (stem / "__init__.py", stem.with_suffix(".py"))]
    return next(filter(Path.is_file, files), None)


def _read_module(name: str, file: Path | None) -> UserModule:
    loaded = vars(sys.modules[name]) if name in sys.modules else {}
    nodes = None
    with suppress(OSError, SyntaxError, ValueError):  # If a run needs the module, its import reports the error.
        if SOURCE in loaded or file:
            nodes = _executable_nodes(loaded.get(SOURCE) or Path(file or "").read_bytes())
    package = name if file and file.stem == "__init__" else name.rpartition(".")[0]
    imports = {*_names_in_source(nodes or (), loaded.get("__package__") or package)}
    for value in list(loaded.values()):  # These show what a notebook has imported, and a computed name.
        if type(value) is ModuleType:
            imports.add(value.__name__)
        elif issubclass(type(value), type | FunctionType):
            imports.add(str(value.__module__))
    return UserModule(nodes, frozenset(imports), is_importable=name != "__main__" and SOURCE not in loaded)


@lru_cache(maxsize=64)
def _executable_nodes(source: bytes) -> tuple[ast.AST, ...]:
    with warnings.catch_warnings(action="ignore"):  # Python gives them when it compiles the module.
        tree = ast.parse(source)
    for statement in tree.body:
        if isinstance(statement, ast.If) and ast.unparse(statement.test) in _FALSE_IN_A_RUN:
            statement.body = []
    return tuple(ast.walk(tree))


def _names_in_source(nodes: Iterable[ast.AST], package: str) -> Iterator[str]:
    """Yield the absolute names that the `nodes` of a module in `package` import."""
    for node in nodes:
        with suppress(ImportError):  # a relative import outside a package
            match node:
                case ast.Import(names=aliases):
                    yield from [alias.name for alias in aliases]
                case ast.ImportFrom(module=module, names=aliases, level=level):
                    parent = resolve_name("." * level + (module or ""), package)
                    yield from [parent, *[f"{parent}.{alias.name}" for alias in aliases]]
                case ast.Call(
                    func=ast.Name(id="import_module") | ast.Attribute(attr="import_module"),
                    args=[ast.Constant(value=str(name)), *_],
                ):
                    yield resolve_name(name, package)
