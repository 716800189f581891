"""Finds the invariants that listen for no note, or whose source neither returns a result nor raises an exception."""

import ast
import inspect
from collections.abc import Iterator
from functools import lru_cache
from types import FunctionType
from typing import NamedTuple

from engine.declarations.authoring.members import deferred_kind, function_of, is_built_in, is_users_module
from engine.declarations.authoring.source import definition_of
from engine.declarations.decorators import InvariantSpec, NotANote, method_named, specs_of
from engine.declarations.notes import Note

_RESULTS = {
    "safety": "a description of the violation, or an empty string",
    "liveness": "what has not happened yet, or an empty string",
    "sometimes": "whether the situation occurred",
}


class Defect(NamedTuple):
    """`reason` follows the invariant's name. With `is_in_trigger`, the method is sound if some other note calls it."""

    reason: str
    advice: str
    is_in_trigger: bool = False


def defect_of(scenario: type, spec: InvariantSpec) -> Defect | None:
    """Return the defect of the invariant `spec` of the class `scenario`, if it has one."""
    if is_built_in(scenario.__module__) or spec.guarantee is not None or spec.lists_facts:
        return None
    method = method_named(scenario, spec.method)
    function = getattr(method, "__func__", method)
    return _find_defect(function, scenario, spec.kind, spec.on) if inspect.isfunction(function) else None


@lru_cache(maxsize=256)
def _find_defect(function: FunctionType, scenario: type, kind: str, on: str) -> Defect | None:
    if is_built_in(function.__module__ or "") or deferred_kind(function):
        return None
    if not _may_return_value(function) and not _may_raise(function, scenario, set()):
        return Defect("returns no value", f"return {_RESULTS[kind]}")
    for spec in specs_of(function):
        if isinstance(spec, NotANote):
            advice = "record a Note with self.ctx.note() in the agent, and name its class"
            return Defect(f"listens for {spec.name}, which is not a Note class", advice, is_in_trigger=True)
    for name in on.split("|"):
        named = function.__globals__.get(name)
        if isinstance(named, type) and issubclass(named, Note) and not name.islower():
            advice = f"write @{kind}({name}) without quotes"
            return Defect(f"names the class {name} as a string", advice, is_in_trigger=True)
    return None


def _may_return_value(function: FunctionType) -> bool:
    """Return whether `function` has a `return` statement with a value other than None, or its source is unknown."""
    definition = definition_of(function)
    return definition is None or any(value not in ("", "None") for value in _returned(definition))


def _returned(node: ast.AST) -> Iterator[str]:
    """Yield the expression of each `return` statement in `node`, except those of nested functions."""
    for child in ast.iter_child_nodes(node):
        if isinstance(child, ast.Return):
            yield ast.unparse(child.value) if child.value else ""
        elif not isinstance(child, (ast.FunctionDef, ast.AsyncFunctionDef)):
            yield from _returned(child)


def _may_raise(function: FunctionType, scenario: type, visited: set[FunctionType]) -> bool:
    """Return whether `function`, or a user's function that it names, has an assertion or a `raise` statement."""
    if function in visited:
        return False
    visited.add(function)
    definition = definition_of(function)
    if definition is None:
        return True
    nodes = [node for statement in definition.body for node in ast.walk(statement)]
    names = {node.id for node in nodes if isinstance(node, ast.Name)}
    names |= {node.attr for node in nodes if isinstance(node, ast.Attribute)}
    return (
        any(name.startswith("assert") or name in ("exit", "fail", "record_violation") for name in names)
        or any(isinstance(node, (ast.Assert, ast.Raise)) for node in nodes)
        or any(_may_raise(helper, scenario, visited) for helper in _helpers(function, scenario, names))
    )


def _helpers(function: FunctionType, scenario: type, names: set[str]) -> Iterator[FunctionType]:
    """Yield the user's functions and methods that `function` can reach by one of `names`."""
    visible = [scenario, *function.__globals__.values()]
    namespaces = [function.__globals__, *(vars(one) for one in visible if inspect.ismodule(one))]
    namespaces += [dict(vars(base)) for one in visible if isinstance(one, type) for base in one.__mro__]
    for namespace in namespaces:
        for helper in [function_of(namespace.get(name)) for name in names]:
            if inspect.isfunction(helper) and is_users_module(helper.__module__ or ""):
                yield helper
