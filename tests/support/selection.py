"""Select the tests of one scenario for the option `--scenario`, and the cases of a test for `make test`.

`--scenario` reads from each test which scenarios it uses. `--check-selection` watches which ones the test really
loads or runs, and fails it if `--scenario` would have missed it.
"""

import inspect
import re
from collections.abc import Callable, Iterable
from functools import cache, wraps
from importlib import import_module
from types import ModuleType
from typing import Any

import pytest

from app.ui.screens.menu.preview import PreviewRun
from engine.simulation import Simulation
from scenarios import registry
from tests.support.mentions import PACKAGE, mentioned_scenarios, named_in
from tests.support.paths import ROOT


def scenarios_of(test: pytest.Function) -> set[str]:
    """Return the built-in scenarios that `test` uses, with those that they build on.

    A test in a scenario's folder, or a case with a scenario in its id, is about that scenario. Its helpers serve all
    scenarios, so their names for the others do not count.
    """
    marked = [name for mark in test.iter_markers("uses") for name in mark.args or registry.names()]
    parameters = test.callspec.params.values() if hasattr(test, "callspec") else ()
    path, _, case = test.nodeid.partition("[")
    subjects = {*PACKAGE.findall(path.partition("::")[0]), *named_in(case)}
    if subjects:
        in_code = _in_code((test.function,), follows_helpers=False)
    else:
        definitions = [one for named in test._fixtureinfo.name2fixturedefs.values() for one in named]
        fixtures = [one.func for one in definitions if one.argname != "_environment"]
        in_code = _in_code((test.function, *fixtures), follows_helpers=True)
    return with_bases([*marked, *subjects, *in_code, *mentioned_scenarios(parameters)])


@cache
def _in_code(functions: tuple[Callable[..., Any], ...], *, follows_helpers: bool) -> set[str]:
    return mentioned_scenarios(functions, follows_helpers=follows_helpers)


def with_bases(names: Iterable[str]) -> set[str]:
    """Return the scenarios `names`, and all those whose code they import."""
    found, pending = set(), list(names)
    while pending:
        if (name := pending.pop()) not in found:
            found.add(name)
            pending += _imported_by(name)
    return found


@cache
def _imported_by(name: str) -> set[str]:
    sources = [path.read_text(encoding="utf-8") for path in (ROOT / "scenarios" / name).rglob("*.py")]
    imports = [line for source in sources for line in re.findall(r"^ *(?:from|import) \S+", source, re.MULTILINE)]
    return set(PACKAGE.findall("\n".join(imports)))


def watch_scenarios(test: pytest.Function, monkeypatch: pytest.MonkeyPatch) -> set[str]:
    """Return a set that collects each built-in scenario that `test` runs or looks up by name in this process.

    Only runs count in a test of the screen, because the menu looks up the scenarios that it lists. Its previews do not
    count either, because they start on a timer.
    """
    used: set[str] = set()
    if any(not mark.args for mark in test.iter_markers("uses")):  # every scenario selects it
        return used
    start, preview = Simulation.__init__, PreviewRun.__init__

    def look_up(module: str) -> ModuleType:
        used.update(PACKAGE.findall(module))
        return import_module(module)

    @wraps(start)
    def start_run(sim: Simulation, scenario: Any, *args: Any, **options: Any) -> None:
        used.update(PACKAGE.findall(" ".join([base.__module__ for base in type(scenario).__mro__])))
        start(sim, scenario, *args, **options)

    def start_preview(*args: Any, **options: Any) -> None:
        before = set(used)
        try:
            preview(*args, **options)
        finally:
            used.intersection_update(before)

    if inspect.iscoroutinefunction(test.function):
        monkeypatch.setattr(PreviewRun, "__init__", start_preview)
    else:
        monkeypatch.setattr(registry, "import_module", look_up)
    monkeypatch.setattr(Simulation, "__init__", start_run)
    return used


def check_selection(test: pytest.Function, used: set[str]) -> None:
    """Fail if `--scenario` does not select `test` for each of the scenarios that it has `used`.

    The menu's tests are exempt, because they open scenarios by their place in the list.
    """
    if (
        used
        and not test.nodeid.startswith("tests/app/ui/screens/menu/")
        and (missed := sorted(used - scenarios_of(test)))
    ):
        mark = f"@pytest.mark.uses({', '.join(map(repr, missed))})"
        pytest.fail(f"`make test-scenario` would miss this test; mark it {mark}, or uses() for all", pytrace=False)


def quick_if(is_kept: bool) -> tuple[pytest.MarkDecorator, ...]:
    """Return the marks of a case that `make test` runs only if it `is_kept`. The release checks run it either way."""
    return () if is_kept else (pytest.mark.integration(everywhere=True),)
