"""The manual's signatures of hooks, and its reserved names of notes, agree with the code."""

import ast
import re

import pytest

from engine.base.introspection import parameters_by_name
from engine.declarations.agent import HANDLERS
from engine.declarations.misbehaviour import HOOKS
from engine.declarations.notes import ENGINE_NOTE_KINDS
from swarmscope import Agent, Misbehaviour, Scenario
from tests.support.paths import ROOT

MANUAL = (ROOT / "docs" / "reference" / "author-api.md").read_text(encoding="utf-8")
SCENARIO_HOOKS = ("abstract_state", "agent_row", "begin", "create", "finished", "next_name", "population")


def parameters_in_manual(kind: type, name: str) -> list[str] | None:
    found = re.search(rf"### {kind.__name__}\.{name}\n\n```text\n{name}(\(.*?)\n```", MANUAL, re.DOTALL)
    return found and [argument.arg for argument in ast.parse(f"def hook{found[1]}: ...").body[0].args.args]


def parameters_in_code(kind: type, name: str) -> list[str]:
    return list(parameters_by_name(getattr(kind, name)))[1:]


@pytest.mark.parametrize(("kind", "hooks"), [(Agent, HANDLERS), (Misbehaviour, HOOKS), (Scenario, SCENARIO_HOOKS)])
def test_the_manual_has_the_signature_of_every_hook(kind, hooks):
    """The reference omits a method that has no docstring."""
    for name in sorted(hooks):
        assert parameters_in_manual(kind, name) == parameters_in_code(kind, name), name


def test_the_manual_lists_the_reserved_names_of_notes():
    [sentence] = re.findall(r"no note class can be called [^.]*", " ".join(MANUAL.split()))
    assert re.findall(r"`(\w+)`", sentence) == sorted(kind.title().replace("-", "") for kind in ENGINE_NOTE_KINDS)
