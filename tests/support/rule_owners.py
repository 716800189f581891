"""Finds the code and the sentences of a scenario that repeat a rule instead of calling its owner."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType


def repetitions(owner: ModuleType, *, code: str, words: str) -> list[str]:
    """Return the expressions that match `code` and the strings that contain `words`, outside the module `owner`.

    It searches the owner's whole scenario. Docstrings cannot call the owner, so they need a test of their own.
    """
    owner_path = Path(owner.__file__)
    package = owner_path.parents[1]
    found = []
    for path in sorted(set(package.rglob("*.py")) - {owner_path}):
        for node in _nodes_without_docstrings(ast.parse(path.read_text(encoding="utf-8"))):
            if isinstance(node, ast.Constant) and isinstance(node.value, str):
                match = re.search(words, node.value)
            else:
                match = isinstance(node, (ast.BinOp, ast.Compare)) and re.fullmatch(code, ast.unparse(node))
            if match:
                found.append(f"{path.relative_to(package).as_posix()}: {match[0]}")
    return found


def _nodes_without_docstrings(node: ast.AST) -> Iterator[ast.AST]:
    for child in ast.iter_child_nodes(node):
        if not (isinstance(child, ast.Expr) and isinstance(child.value, ast.Constant)):
            yield child
            yield from _nodes_without_docstrings(child)
