"""Finds the crash points in an author's source, so that a command or a search can name one before it is reached."""

import ast
import inspect
import sys
from collections.abc import Iterable
from types import ModuleType

from engine.declarations.authoring.members import is_users_module
from engine.declarations.authoring.source import literal_arguments, syntax_nodes, users_bases


def crash_points_in_class(kind: type) -> set[str]:
    """Return the crash points that the methods of the class `kind` mark with a literal name."""
    return {
        point
        for base in users_bases(kind)
        for node in syntax_nodes(sys.modules.get(base.__module__)) or ()
        if isinstance(node, ast.ClassDef) and node.name == base.__name__
        for point in literal_arguments(node, "crash_point", 0)
        if point
    }


def crash_points_in_modules(kinds: Iterable[type]) -> set[str]:
    """Return the crash points with a literal name in the author's modules that define the classes `kinds`."""
    trees = [nodes[0] for module in _users_modules(kinds) if (nodes := syntax_nodes(module))]
    return {point for tree in trees for point in literal_arguments(tree, "crash_point", 0) if point}


def has_only_literal_crash_points(kinds: Iterable[type]) -> bool:
    """Return whether `crash_points_in_modules` is complete: no name is computed, and no other module can mark one."""
    modules = _users_modules(kinds)
    for module in modules:
        if (nodes := syntax_nodes(module)) is None or None in literal_arguments(nodes[0], "crash_point", 0):
            return False
        imported = {inspect.getmodule(one) for one in vars(module).values() if callable(one) or inspect.ismodule(one)}
        if any(one is not None and is_users_module(one.__name__) for one in imported - modules):
            return False
    return True


def _users_modules(kinds: Iterable[type]) -> set[ModuleType | None]:
    return {sys.modules.get(base.__module__) for kind in kinds for base in users_bases(kind)}
