"""The version of Python in the browser, which is older than the one that builds the site."""

import ast
import warnings
from pathlib import Path

from app.entry.site.tools import SiteError

BROWSER_PYTHON = "3.14"  # that of the pinned Pyodide
NEWER_BUILTINS = frozenset({"frozendict", "sentinel"})


def check_builtins(path: Path, source: bytes) -> None:
    """Raise SiteError if a scenario uses a built-in name that the browser lacks.

    The trial in Pyodide only starts a scenario, so it would miss such a name in a handler.
    """
    with warnings.catch_warnings(action="ignore"):  # Python gave the warnings when it loaded the file.
        nodes = list(ast.walk(ast.parse(source)))
    annotations = [getattr(node, field, None) for node in nodes for field in ("annotation", "returns")]
    annotations += [node.value for node in nodes if isinstance(node, ast.TypeAlias)]
    unevaluated = {node for annotation in annotations if annotation for node in ast.walk(annotation)}
    missing = NEWER_BUILTINS.difference(map(_defined_name, nodes))
    for node in nodes:
        if isinstance(node, ast.Name) and node.id in missing and node not in unevaluated:
            raise SiteError(
                f"{path}, line {node.lineno}: the browser has Python {BROWSER_PYTHON}, which lacks {node.id}; "
                "write the scenario without it"
            )


def _defined_name(node: ast.AST) -> str:
    """Return the name that `node` defines, or ""."""
    match node:
        case ast.Name(id=name, ctx=ast.Store()) | ast.arg(arg=name):
            return name
        case ast.FunctionDef() | ast.ClassDef():
            return node.name
        case ast.alias():
            return node.asname or node.name
    return ""
