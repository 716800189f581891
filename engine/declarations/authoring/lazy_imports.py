"""Completes the lazy imports within a scenario's package.

Scripts and checks look up the notes, messages and crash points of a scenario before it runs. Their result must not
depend on which modules an earlier run in the same process has used. Imports of other packages stay lazy.
"""

import ast
import sys
from collections.abc import Iterator
from contextlib import suppress
from importlib import import_module
from types import ModuleType

from engine.declarations.authoring.source import syntax_nodes, users_bases
from engine.declarations.exceptions import SCENARIO_ERRORS


def import_own_modules(kind: type) -> None:
    """Complete the lazy imports of its own package that the modules of the class `kind` make, directly or not."""
    modules = [sys.modules.get(base.__module__) for base in users_bases(kind)]
    packages = {module.__package__.partition(".")[0] for module in modules if module and module.__package__}
    visited: set[ModuleType] = set()
    while packages and (unvisited := [module for module in modules if module and module not in visited]):
        visited.update(unvisited)
        for module in unvisited:
            _complete_imports(module, packages)
        modules = [module for name, module in list(sys.modules.items()) if name.partition(".")[0] in packages]


def _complete_imports(module: ModuleType, packages: set[str]) -> None:
    # The static site has Python 3.14, which lacks `types.LazyImportType`.
    pending = {name for name, value in vars(module).items() if type(value).__name__ == "lazy_import"}
    for name, imported in _own_imports(module, packages) if pending else ():
        if name in pending:
            with suppress(*SCENARIO_ERRORS):  # A run that uses the name gets the error.
                getattr(module, name)
                if imported:
                    import_module(imported)


def _own_imports(module: ModuleType, packages: set[str]) -> Iterator[tuple[str, str]]:
    """Yield each name that `module` imports from `packages`, with the `a.b` of `import a.b`, which binds only `a`."""
    for node in syntax_nodes(module) or ():
        if isinstance(node, ast.ImportFrom) and (node.level or (node.module or "").partition(".")[0] in packages):
            yield from [(alias.asname or alias.name, "") for alias in node.names]
        elif isinstance(node, ast.Import):
            for alias in node.names:
                if (package := alias.name.partition(".")[0]) in packages:
                    yield alias.asname or package, alias.name
