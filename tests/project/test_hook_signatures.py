"""The manual's signatures of hooks, and its reserved names of notes, agree with the code."""

import inspect
import re

import pytest

from engine.declarations.agent import HANDLERS
from engine.declarations.misbehaviour import HOOKS
from engine.declarations.notes import ENGINE_NOTE_KINDS
from swarmscope import Agent, Misbehaviour, Scenario
from tests.support.paths import ROOT

MANUAL = (ROOT / "docs" / "writing-scenarios.md").read_text(encoding="utf-8")
SCENARIO_HOOKS = ("abstract_state", "agent_row", "begin", "create", "finished", "next_name", "population")


def signature(kind: type, name: str) -> str:
    return f"{name}({', '.join(inspect.signature(getattr(kind, name)).parameters)})"


@pytest.mark.parametrize(("kind", "hooks"), [(Agent, HANDLERS), (Misbehaviour, HOOKS), (Scenario, SCENARIO_HOOKS)])
def test_the_manual_has_the_signature_of_every_hook(kind, hooks):
    rows = "\n".join(line.split(" | ")[0] for line in MANUAL.splitlines() if line.startswith("| "))
    assert [name for name in sorted(hooks) if f"`{signature(kind, name)}`" not in rows] == []


def test_the_manual_lists_the_reserved_names_of_notes():
    [sentence] = re.findall(r"no note class can be called [^.]*", MANUAL)
    assert re.findall(r"`(\w+)`", sentence) == sorted(kind.title().replace("-", "") for kind in ENGINE_NOTE_KINDS)
