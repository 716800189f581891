"""`swarmscope.protocols` exports the protocol toolbox."""

import re
import subprocess
import sys
from importlib import import_module

import pytest

from engine.protocols import toolbox
from swarmscope import protocols
from tests.support.paths import ROOT


def test_it_exports_the_toolbox_and_nothing_else():
    assert dir(protocols) == sorted(toolbox.__all__)
    assert all(getattr(protocols, name) is getattr(toolbox, name) for name in toolbox.__all__)
    with pytest.raises(AttributeError, match=r"'swarmscope\.protocols' has no attribute 'Raft'"):
        protocols.Raft  # noqa: B018


def test_a_module_of_the_toolbox_is_the_engines_module():
    assert import_module("swarmscope.protocols.store") is toolbox.store
    assert toolbox.store.__spec__.name == "engine.protocols.store"


@pytest.mark.parametrize("name", ["raft", "Store", "primitives"], ids=["unknown", "class", "private"])
def test_no_other_module_can_be_imported(name):
    with pytest.raises(ModuleNotFoundError, match=f"No module named 'swarmscope.protocols.{name}'"):
        import_module(f"swarmscope.protocols.{name}")


def test_the_manual_lists_every_name():
    page = (ROOT / "docs" / "reference" / "toolbox.md").read_text("utf-8")
    assert set(toolbox.__all__) <= set(re.findall(r"^#+ (?:protocols\.)?(\w+)$", page, re.MULTILINE))


@pytest.mark.integration
@pytest.mark.parametrize(
    "program",
    [
        "from swarmscope import protocols; assert 'engine' not in sys.modules; protocols.signing.sign",
        "import swarmscope.protocols; swarmscope.protocols.Log",
        "from swarmscope.protocols import Votes, merkle",
        "from swarmscope.protocols import *; Store, ledger",
        "from swarmscope.protocols.store import Command",
        "import swarmscope.protocols.bounded; swarmscope.protocols.bounded.Recent",
    ],
)
def test_every_form_of_import_works_in_a_new_process(program):
    subprocess.run([sys.executable, "-c", f"import sys; {program}"], check=True)
