"""Tells from the source of a user's scenario whether its own code can read an input file.

The source decides, and not the run so far, because a recording stores its inputs before any handler has run.
"""

import ast
import sys
from collections.abc import Iterator, Sequence
from functools import lru_cache

from engine.declarations.authoring.members import is_users_module
from scenarios.user_imports import UserModule, modules_of

_READING_NAMES = frozenset({"open", "read_text", "read_bytes", "FileIO", "import_module", "__import__"})
_MODULES_THAT_OPEN_NO_FILE = frozenset(
    {
        *("__future__", "abc", "array", "base64", "bisect", "builtins", "collections", "contextlib", "copy", "csv"),
        *("dataclasses", "datetime", "decimal", "enum", "fractions", "functools", "graphlib", "hashlib", "heapq"),
        *("io", "itertools", "json", "math", "msgspec", "numbers", "operator", "os", "pathlib", "posixpath", "random"),
        *("re", "statistics", "string", "struct", "sys", "textwrap", "time", "types", "typing", "warnings"),
    }
)
"""Except through the `_READING_NAMES`."""
_FUNCTIONS_THAT_TAKE_ALL_FIELDS = frozenset({"asdict", "astuple", "to_builtins"})

_modules_of = lru_cache(maxsize=16)(modules_of)  # Each run of a sweep asks.


def is_read_by_author(kind: type, parameter: str) -> bool:
    """Return whether the user's code of the scenario `kind` can open files, and takes the value of `parameter`."""
    modules = _modules_of(kind)
    return any(_can_open_files(module, modules) for module in modules.values()) and takes_attribute(kind, parameter)


def takes_attribute(kind: type, name: str) -> bool:
    """Return whether the user's code of the scenario `kind` may take the value of an attribute `name`."""
    return any(module.nodes is None or _takes(module.nodes, name) for module in _modules_of(kind).values())


def _can_open_files(module: UserModule, own: dict[str, UserModule]) -> bool:
    if module.nodes is None:
        return True
    called = {node.func for node in module.nodes if isinstance(node, ast.Call)}
    # An attribute `open` that is not called is data, such as the number of open requests.
    code = [node for node in module.nodes if getattr(node, "attr", "") != "open" or node in called]
    if not _READING_NAMES.isdisjoint(_identifiers(code)):
        return True
    packages = {name.partition(".")[0] for name in module.imports} - {name.partition(".")[0] for name in own}
    return any(
        is_users_module(package) or package in sys.stdlib_module_names
        for package in packages - _MODULES_THAT_OPEN_NO_FILE
    )


def _takes(nodes: Sequence[ast.AST], name: str) -> bool:
    harmless = {part for node in nodes for part in _parts_that_open_nothing(node)}
    aliases = [node for node in nodes if isinstance(node, ast.Assign) and "params" in _identifiers([node.value])]
    holders = {"params", *_identifiers([target for node in aliases for target in node.targets])}
    for node in nodes:
        match node:
            case ast.Attribute(attr=attribute) if attribute == name and node not in harmless:
                return True
            case ast.MatchClass(kwd_attrs=attributes) if name in attributes:
                return True
            case ast.Attribute(attr="__struct_fields__"):
                return True
            case ast.Call(func=ast.Name(id=function) | ast.Attribute(attr=function), args=arguments):
                if _call_takes(function, arguments, name, holders):
                    return True
    return False


def _call_takes(function: str, arguments: Sequence[ast.expr], name: str, holders: set[str]) -> bool:
    """Return whether a call may take the attribute `name`. The variables `holders` have the parameters."""
    if function in _FUNCTIONS_THAT_TAKE_ALL_FIELDS:
        return any(not holders.isdisjoint(_identifiers([*ast.walk(argument)])) for argument in arguments)
    paths = {"getattr": arguments[1:2], "attrgetter": arguments}.get(function, ())
    return any(not isinstance(path, ast.Constant) or name in str(path.value).split(".") for path in paths)


def _parts_that_open_nothing(node: ast.AST) -> list[ast.AST]:
    """Return the expressions in `node` that are only tested, or that are not a path, such as `sim.trace`."""
    match node:
        case ast.If(test=test) | ast.IfExp(test=test) | ast.Assert(test=test) | ast.UnaryOp(operand=test):
            return [test, *(test.values if isinstance(test, ast.BoolOp) else ())]
        case ast.Compare(left=left, comparators=others):
            return [left, *others]
        case ast.Attribute(value=ast.Name(id="sim") | ast.Attribute(attr="sim")):
            return [node]
        case ast.Attribute(value=value, attr=attribute) if not hasattr(str, attribute):
            return [value]
    return []


def _identifiers(nodes: Sequence[ast.AST]) -> Iterator[str]:
    for node in nodes:
        match node:
            case ast.Name(id=name) | ast.Attribute(attr=name) | ast.alias(name=name):
                yield name
