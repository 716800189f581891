"""A scenario may import its own modules lazily. No result depends on whether a run has already used them."""

import sys

import pytest

from engine.declarations.authoring.invariant_defects import defect_of
from engine.declarations.compliance.derivation import derive_protocol
from scenarios.registry import find
from swarmscope import simulate

pytestmark = pytest.mark.integration

MODEL = """\
from swarmscope import SECOND, Agent, Role, Scenario, safety

lazy import {package}_library
lazy from . import broken, steps
lazy from .messages import Ping
lazy from .rules import require_few


class Peer(Agent):
    def on_start(self):
        self.pings = 0
        self.ctx.set_timer("ping", SECOND)

    def on_timer(self, name):
        self.ctx.send(1 - self.id, Ping())

    def on_ping(self, sender, ping):
        steps.store(self)


class Pings(Scenario):
    name = "pings"
    title = "Pings"
    roles = (Role("p{{}}", Peer, count=2),)

    @safety("stored")
    def few(self, sim, note, memory):
        require_few(sim.agents[note.agent])
"""
STEPS = """\
lazy import {package}.notes


def store(peer):
    peer.ctx.crash_point("before-store")
    peer.pings += 1
    peer.ctx.note({package}.notes.Stored())
"""
FILES = {
    "__init__": "",
    "model": MODEL,
    "steps": STEPS,
    "messages": "from swarmscope import Message\nclass Ping(Message): ...\n",
    "notes": "from swarmscope import Note\nclass Stored(Note): ...\n",
    "rules": "def require_few(peer):\n    assert peer.pings < 5\n",
    "broken": "import a_library_that_is_absent\n",
}


@pytest.fixture
def package(tmp_path, monkeypatch):
    """Write a package whose name no other test uses, and a library beside it."""
    folder = tmp_path / f"pings_{tmp_path.name}"
    folder.mkdir()
    for name, source in FILES.items():
        (folder / f"{name}.py").write_text(source.format(package=folder.name), encoding="utf-8")
    (tmp_path / f"{folder.name}_library.py").touch()
    monkeypatch.syspath_prepend(tmp_path)
    return folder


@pytest.fixture
def scenario(package):
    return find(str(package / "model.py"))


def test_a_script_may_name_a_crash_point_in_a_lazy_module(scenario):
    sim = simulate(scenario, until=2, script="crash p1 at before-store")
    assert [peer.name for peer in sim.alive()] == ["p2"]


def test_an_invariant_may_assert_in_a_lazy_module(scenario):
    assert defect_of(scenario, scenario.invariants[0]) is None


def test_the_derived_protocol_has_a_message_from_a_lazy_module(scenario):
    assert [kind.__name__ for kind in derive_protocol(simulate(scenario, events=0)).routes] == ["Ping"]


def test_only_the_modules_of_the_package_are_imported_early(scenario, package):
    assert f"{package.name}.notes" in sys.modules
    assert f"{package.name}_library" not in sys.modules
