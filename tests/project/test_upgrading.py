"""Every old and new name in the tables of docs/reference/upgrading.md exists, including arguments and options."""

import inspect
import re
import sys
from importlib import import_module

import pytest

import swarmscope
from app.entry.commandline.commands import cli
from engine.declarations import compat
from engine.runtime.context import Context
from tests.support.paths import ROOT

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning")

PAGE = (ROOT / "docs/reference/upgrading.md").read_text(encoding="utf-8")
SECTION = PAGE.partition("## Deprecated names")[2].partition("\n## ")[0]
ROWS = re.findall(r"^\|(.*`.*)\|$", SECTION, re.MULTILINE)
COMMIT = re.compile(r"[0-9a-f]{7,8}")


@pytest.fixture
def scope(monkeypatch):
    """The objects in which the page's names are looked up. A name without a dot may be a member of any of them."""
    for module in compat.MOVED_MODULES:
        monkeypatch.setitem(sys.modules, module, None)
        monkeypatch.delitem(sys.modules, module)
    sim = swarmscope.simulate("gossip", events=1)
    protocols = swarmscope.protocols
    return {
        "swarmscope": swarmscope,
        "protocols": protocols,
        "ledger": protocols.ledger,
        "quorums": protocols.quorums,
        "authentication": protocols.authentication,
        "embedding": import_module("engine.embedding"),
        "Scenario": swarmscope.Scenario,
        "Agent": swarmscope.Agent,
        "Note": swarmscope.Note,
        "Log": import_module("engine.protocols.log").Log,
        "Store": protocols.Store,
        "ctx": Context,
        "sim": sim,
    }


def resolve(path, scope):
    first, *rest = path.split(".")
    if first == "engine":
        found, rest = import_module(f"engine.{rest[0]}"), rest[1:]
    elif first in scope:
        found = scope[first]
    else:
        found = next((getattr(one, first) for one in scope.values() if hasattr(one, first)), None)
        assert found is not None or any(hasattr(one, first) for one in scope.values()), path
    for name in rest:
        found = getattr(found, name)
    return found


def check_option(words, row):
    commands = [words.pop(0)] if words[0] in cli.commands else re.findall(r"`(\w+)`", row)
    for command in commands:
        [option] = [one for one in cli.commands[command].params if words[0] in one.opts]
        for value in words[1:]:
            option.type.convert(value, option, None)


def check_python(code, scope):
    path, arguments = re.fullmatch(r"@?([\w.]+)(?:\((.*)\))?", code).groups()
    found = resolve(path, scope)
    for keyword in re.findall(r"(\w+)=", arguments or ""):
        if (path, keyword) not in (
            ("ctx.note", "kind"),
            ("Chain", "now"),
        ):  # tests/engine/declarations/test_compat.py calls these
            assert keyword in inspect.signature(found).parameters


@pytest.mark.parametrize("row", ROWS, ids=lambda row: row.partition("|")[0].strip()[:40])
def test_the_names_in_a_row_exist(row, scope):
    for code in re.findall(r"`([^`]+)`", row):
        if "--" in code:
            check_option(code.split(), row)
        elif code.startswith("from "):
            exec(code, {})
        elif not COMMIT.fullmatch(code) and not ("--" in row and code in cli.commands):
            check_python(code, scope)


def test_the_tables_are_found():
    assert len(ROWS) > 30


@pytest.mark.integration
def test_lhs_and_its_deprecated_name_give_the_same_sweep():
    arguments = ("gossip", {"agents": "5..20:4"}, 1)
    rows = swarmscope.sweep(*arguments, lhs=3, jobs=1)
    with pytest.warns(DeprecationWarning, match=r"use sweep\(lhs=…\)"):
        assert swarmscope.sweep(*arguments, latin=3, jobs=1) == rows
    assert len(rows) == 3
    with pytest.raises(TypeError, match="pass only lhs="):
        swarmscope.sweep(*arguments, lhs=3, latin=3)
