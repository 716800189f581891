"""Reads the source of an author's modules, to tell a mistake from a definition that the author's own code uses.

Nothing is reported as a mistake if its source is unavailable, as in an interactive session.
"""

import ast
import inspect
import sys
import warnings
from collections.abc import Iterable, Iterator
from functools import lru_cache
from pathlib import Path
from types import FunctionType, ModuleType

from msgspec import Struct

from engine.declarations.authoring import SOURCE
from engine.declarations.authoring.members import is_users_module


def definition_of(function: FunctionType) -> ast.FunctionDef | None:
    """Return the `def` statement of `function`, or None if it is unknown."""
    for node in syntax_nodes(sys.modules.get(function.__globals__.get("__name__", ""))) or ():
        if isinstance(node, ast.FunctionDef) and node.name == function.__code__.co_name:
            first_line = (node.decorator_list[0] if node.decorator_list else node).lineno
            if first_line == function.__code__.co_firstlineno:
                return node
    return None


def location_of(kind: type, name: str) -> str:
    """Return the file and line at which the class `kind` defines `name`; empty if they are unknown.

    The class may be under construction, so it is found by its name.
    """
    module = sys.modules.get(kind.__module__)
    classes = [one for one in syntax_nodes(module) or () if isinstance(one, ast.ClassDef) and one.name == kind.__name__]
    lines = [statement.lineno for one in classes for statement in one.body if _defines(statement, name)]
    return f"{Path(getattr(module, '__file__', '')).name}, line {lines[0]}" if lines else ""


def location_of_value(kind: type, value: object) -> str:
    """Return the file and line of a function, or of a string in the modules of the class `kind`; empty if unknown.

    The author's other modules in the same folder count too.
    """
    if inspect.isfunction(value):
        return f"{Path(value.__code__.co_filename).name}, line {value.__code__.co_firstlineno}"
    own = [sys.modules.get(base.__module__) for base in users_bases(kind)]
    others = [module for name, module in list(sys.modules.items()) if _is_beside(module, own) and is_users_module(name)]
    for module in (*own, *others):
        for node in syntax_nodes(module) or ():
            if isinstance(node, ast.Constant) and node.value == value:
                return f"{Path(getattr(module, '__file__', '')).name}, line {node.lineno}"
    return ""


def _is_beside(module: object, modules: Iterable[object]) -> bool:
    """Return whether the file of `module` is in the folder of one of the `modules`, or below it."""
    file, *files = [getattr(one, "__file__", None) for one in (module, *modules)]
    return bool(file) and any(Path(str(file)).is_relative_to(Path(one).parent) for one in files if one)


def _defines(statement: ast.stmt, name: str) -> bool:
    if isinstance(statement, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
        return statement.name == name
    names = [node for node in ast.walk(statement) if isinstance(node, ast.Name)]
    return any(node.id == name and isinstance(node.ctx, ast.Store) for node in names)


def may_mention(function: FunctionType, name: str) -> bool:
    """Return whether `function` may mention the attribute `name`. A lambda cannot assign one, and does not count."""
    definition = definition_of(function)
    if definition is None:
        return function.__name__ != "<lambda>"
    return any(isinstance(node, ast.Attribute) and node.attr == name for node in ast.walk(definition))


def may_use(kind: type, name: str, *, as_timer: bool = False) -> bool:
    """Return whether an author's module that defines the class `kind` or one of its bases may read `name`.

    A `getattr` in those classes may read it, unless it names another attribute. With `as_timer`, so may a string.
    """
    bases = users_bases(kind)
    classes = {base.__name__ for base in bases}
    for module in {base.__module__ for base in bases}:
        if (nodes := syntax_nodes(sys.modules.get(module))) is None:
            return True
        for node in nodes:
            match node:
                case ast.Attribute(attr=attribute, ctx=ast.Load()) if attribute == name:
                    return True
                case ast.Constant(value=str(text)) if as_timer and text.replace(" ", "_") == name:
                    return True
                case ast.ClassDef() if node.name in classes and {name, None} & set(
                    literal_arguments(node, "getattr", 1)
                ):
                    return True
    return False


def literal_arguments(tree: ast.AST, function: str, position: int) -> Iterator[str | None]:
    """Yield the literal string at `position` in each call of `function` in `tree`, and None for any other use."""
    literals = {
        node.func: argument.value
        for node in ast.walk(tree)
        if isinstance(node, ast.Call)
        for argument in node.args[position : position + 1]
        if isinstance(argument, ast.Constant) and isinstance(argument.value, str)
    }
    for node in ast.walk(tree):
        match node:
            case ast.Name(id=name) | ast.Attribute(attr=name) if name == function:
                yield literals.get(node)


def users_bases(kind: type) -> list[type]:
    return [base for base in kind.__mro__ if is_users_module(base.__module__) and base not in Struct.__mro__]


@lru_cache(maxsize=16)
def syntax_nodes(module: ModuleType | None) -> tuple[ast.AST, ...] | None:
    """Return all nodes of the syntax tree of `module`, or None if its source is unavailable."""
    if module is None:
        return None
    try:
        source = getattr(module, SOURCE, None) or inspect.getsource(module)
        with warnings.catch_warnings(action="ignore"):  # Python gave the warnings when it compiled the module.
            return tuple(ast.walk(ast.parse(source)))
    except OSError, SyntaxError, TypeError:
        return None
