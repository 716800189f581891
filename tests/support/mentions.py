"""Finds the built-in scenarios that a test, its data and its helpers mention, without running the test."""

import gc
import re
from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from pathlib import Path
from types import CodeType, FunctionType, ModuleType

from scenarios.catalog import FEATURED
from scenarios.registry import names
from tests.support.exercises import EXAMPLES
from tests.support.paths import RELEASES, ROOT

WORDS = {
    **{spelling: name for name in names() for spelling in (name, name.capitalize())},
    "StartAt": "workflow",  # the key of a definition, which runs without the scenario's name
    "SwarmscopeApp": FEATURED[0],  # the menu opens on it
}
"""The scenario that each word stands for."""
WORD = re.compile(rf"(?<![a-zA-Z])(?:{'|'.join(WORDS)})(?![a-zA-Z])")
COMMAND_ON_ALL = re.compile(r"^ +swarmscope (?:list|tutorials|protocols) *(?:#|$)", re.MULTILINE)
PACKAGE = re.compile(rf"\bscenarios[./]({'|'.join(names())})\b")
TEST_MODULES = "tests.", "test_"
CACHED_FUNCTION = type(cache(len))
FILE_NAME = re.compile(r"[\w./-]+\.(?:swarm|exercise|py)")
EXERCISES = {path.stem: path for path in EXAMPLES.glob("*.exercise")}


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


def named_in(text: str) -> set[str]:
    """Return the scenarios that `text` names."""
    if COMMAND_ON_ALL.search(text):
        return set(names())
    return {WORDS[word] for word in WORD.findall(text)}


@cache
def _in_text(text: str) -> frozenset[str]:
    if text in EXERCISES:
        return _in_file(EXERCISES[text])
    stored = _in_file(RELEASES / text) if len(text) < 100 and FILE_NAME.fullmatch(text) else ()
    return frozenset([*named_in(text), *stored])


@cache
def _in_file(path: Path) -> frozenset[str]:
    """Return the scenarios that a file of the project names, such as a page or an exercise."""
    is_in_project = path.is_relative_to(ROOT) and path.is_file()
    return frozenset(named_in(path.read_text(encoding="utf-8", errors="replace")) if is_in_project else ())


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
    module = _module_of(value)
    if isinstance(value, FunctionType):  # its attributes include the function that a decorator has wrapped
        return [*vars(value).values(), *(_references(value) if module.startswith(TEST_MODULES) else ())]
    if isinstance(value, type):
        return [*value.__bases__, *vars(value).values()] if module.startswith(TEST_MODULES) else ()
    if isinstance(value, CACHED_FUNCTION):
        return [value.__wrapped__]
    is_data = module.startswith((*TEST_MODULES, "app.", "scenarios.", "functools", "hypothesis.core"))
    return gc.get_referents(value) if is_data and not isinstance(value, ModuleType) else ()


@cache
def _references(function: FunctionType) -> list[object]:
    """Return the constants, defaults, globals and enclosed values of `function`, and the modules that it imports."""
    codes = list(_codes(function.__code__))
    used = {name for code in codes for name in code.co_names}
    values = [function.__globals__[name] for name in used if name in function.__globals__]
    modules = [vars(one) for one in values if isinstance(one, ModuleType) and one.__name__.startswith(TEST_MODULES)]
    return [
        *values,
        *[module[name] for module in modules for name in used if name in module],
        *[name for name in used if PACKAGE.match(name) or name == "SwarmscopeApp"],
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
