"""Finds the built-in scenarios that a test, its data and its helpers mention, without running the test."""

from __future__ import annotations

import inspect
import re
from collections.abc import Iterable, Iterator, Mapping
from functools import cache, partial
from pathlib import Path
from types import CodeType, FunctionType, ModuleType

from scenarios.registry import names
from tests.support.paths import RELEASES, ROOT

NAME = re.compile(rf"(?<![a-zA-Z])(?:{'|'.join(names())})(?![a-zA-Z])")
PACKAGE = re.compile(rf"\bscenarios[./]({'|'.join(names())})\b")
FILE_NAME = re.compile(r"[\w./-]+\.(?:swarm|exercise|py)")


def mentioned_scenarios(values: Iterable[object], *, follows_helpers: bool = True) -> set[str]:
    """Return the scenarios that `values` name or come from, also through the files and test code that they refer to."""
    found: set[str] = set()
    roots = list(values)
    pending, seen = list(roots), {}
    while pending:
        value = pending.pop()
        if id(value) in seen:
            continue
        seen[id(value)] = value  # keeps it alive, so that its id is not reused
        if isinstance(value, str):
            found |= _in_text(value)
        elif isinstance(value, Path):
            found |= _in_file(value)
        elif not isinstance(value, int | float | bytes | None):
            found.update(PACKAGE.findall(_module_of(value)))
            if follows_helpers or any(value is root for root in roots):
                pending += _parts(value)
    return found


@cache
def _in_text(text: str) -> frozenset[str]:
    stored = _in_file(RELEASES / text) if len(text) < 100 and FILE_NAME.fullmatch(text) else ()
    return frozenset([*NAME.findall(text), *stored])


@cache
def _in_file(path: Path) -> frozenset[str]:
    """Return the scenarios that a file of the project names, such as a page of the manual or a recording."""
    is_readable = path.is_relative_to(ROOT) and path.is_file()
    return frozenset(NAME.findall(path.read_text(encoding="utf-8", errors="replace")) if is_readable else ())


def _module_of(value: object) -> str:
    if isinstance(value, ModuleType):
        return value.__name__
    return str((value if isinstance(value, FunctionType | type) else type(value)).__module__)


def _parts(value: object) -> Iterable[object]:
    """Return what `value` holds or refers to. The product's own code is not followed."""
    if value is names:
        return names()
    if isinstance(value, Mapping):
        return [*value, *value.values()]
    if isinstance(value, tuple | list | set | frozenset):
        return value
    if isinstance(value, partial):
        return value.func, value.args, value.keywords
    if (wrapped := inspect.getattr_static(value, "__wrapped__", None)) and not isinstance(value, type):
        return [getattr(value, "__wrapped__", wrapped)]
    if isinstance(value, ModuleType):
        return ()
    if not isinstance(value, FunctionType | type):
        return [type(value), *getattr(value, "__dict__", {}).values()] if _is_data(value) else ()
    if not _module_of(value).startswith("tests."):
        return ()
    return _references(value) if isinstance(value, FunctionType) else [*value.__bases__, *vars(value).values()]


def _is_data(value: object) -> bool:
    return _module_of(value).startswith(("tests.", "app.", "scenarios."))


@cache
def _references(function: FunctionType) -> list[object]:
    """Return the constants, defaults, globals and enclosed values of `function`, and the modules that it imports."""
    codes = list(_codes(function.__code__))
    used = {name for code in codes for name in code.co_names}
    values = [function.__globals__[name] for name in used if name in function.__globals__]
    modules = [vars(one) for one in values if isinstance(one, ModuleType) and one.__name__.startswith("tests.")]
    return [
        *values,
        *[module[name] for module in modules for name in used if name in module],
        *[name for name in used if PACKAGE.match(name)],
        *[constant for code in codes for constant in code.co_consts if constant is not function.__doc__],
        *[cell.cell_contents for cell in function.__closure__ or ()],
        *(function.__defaults__ or ()),
        *(function.__kwdefaults__ or {}).values(),
    ]


def _codes(code: CodeType) -> Iterator[CodeType]:
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _codes(constant)
