"""Python evaluates an annotation when a tool asks for it, as `help()`, `inspect.signature` and Textual do."""

import inspect
import pkgutil
from annotationlib import get_annotations
from importlib import import_module

import pytest

import swarmscope
from tests.support.paths import ROOT

PACKAGES = ("app", "engine", "scenarios", "widgets")
NOT_IMPORTABLE = (
    "app.base.system.windows",
    "app.runs.real_programs.realtime.python_startup",
    "app.runs.real_programs.virtual.guest",
    "app.ui.terminal.windows_driver",
)
"""Code that runs only on Windows, or inside a user's node."""


def annotated_members(owner):
    """Yield `owner` and, if it is a class, the functions, properties and classes that it defines."""
    yield owner
    if not inspect.isclass(owner):
        return
    for member in list(vars(owner).values()):
        for name in ("fget", "func", "__func__"):
            member = getattr(member, name, member)
        is_nested = inspect.isclass(member) and member.__qualname__.startswith(f"{owner.__qualname__}.")
        if inspect.isfunction(member) or is_nested:
            yield from annotated_members(member)


def unreadable_annotations(definitions):
    errors = []
    for definition in definitions:
        if inspect.isclass(definition) or inspect.isfunction(definition):
            for member in annotated_members(definition):
                try:
                    get_annotations(member)
                except Exception as error:
                    errors.append(f"{member.__module__}.{member.__qualname__}: {error!r}")
    return errors


@pytest.mark.parametrize("api", [swarmscope, swarmscope.protocols], ids=["swarmscope", "protocols"])
def test_every_public_signature_can_be_evaluated(api):
    assert unreadable_annotations(getattr(api, name) for name in api.__all__) == []


@pytest.mark.codebase
@pytest.mark.parametrize("package", PACKAGES)
def test_every_annotation_in_the_source_can_be_evaluated(package):
    definitions = []
    for found in pkgutil.walk_packages([str(ROOT / package)], f"{package}."):
        if not found.name.startswith(NOT_IMPORTABLE) and not found.name.endswith("__main__"):
            module = import_module(found.name)
            definitions += [one for one in vars(module).values() if getattr(one, "__module__", "") == found.name]
    assert definitions
    assert unreadable_annotations(definitions) == []


def test_an_annotation_that_a_member_hides_is_found():
    class Shelf:
        def list(self) -> list[str]: ...

    assert len(unreadable_annotations([Shelf])) == 1
