"""Deprecated names work and warn; current names do not warn."""

import importlib
import subprocess
import sys
import warnings

import pytest

import engine.views
import swarmscope
from app.runs.hunts.runner import HuntSpec
from engine.base.errors import CommandError
from engine.declarations import compat
from engine.views.framing import Framer
from swarmscope import Agent, Chain, Message, Note, Role, Scenario, command, metric, simulate
from tests.support.paths import RELEASES

LOCK_SERVICE = RELEASES / "lock_service.py"


class Pair(Scenario):
    name, title = "pair", "Pair"
    roles = (Role("a{}", Agent, 2),)


class Won(Note):
    number: int


class Ping(Message):
    pass


@pytest.fixture
def sim():
    return simulate(Pair)


def import_as_suggested(warning):
    """Execute the import statement in the text of `warning`, and return what it imports."""
    _, statement, _ = str(warning.message).split("`")
    namespace = {}
    with warnings.catch_warnings(action="error"):
        exec(statement, namespace)
    return namespace[statement.split()[-1]]


@pytest.mark.parametrize(("old", "new"), compat.RENAMED_VIEWS.items())
def test_a_renamed_view_type_is_the_new_one(old, new):
    with pytest.warns(DeprecationWarning, match=f"swarmscope.{old} is deprecated") as caught:
        assert getattr(swarmscope, old) is getattr(swarmscope, new) is import_as_suggested(caught[0])
    assert caught[0].filename == __file__


@pytest.mark.parametrize(("name", "module"), [("Health", "swarmscope"), ("Frame", "engine.base.viewdata.panes")])
def test_the_warning_for_a_moved_view_type_has_its_import_statement(name, module):
    with pytest.warns(DeprecationWarning, match=f"use `from {module} import {name}`") as caught:
        assert getattr(engine.views, name) is import_as_suggested(caught[0])


@pytest.mark.parametrize("old", [*sorted(compat.MOVED_MODULES.keys() - compat.MODULE_ALIASES), "engine.judge.models"])
def test_the_warning_for_a_moved_module_has_its_import_statement(old, monkeypatch):
    monkeypatch.delitem(sys.modules, old, raising=False)
    with pytest.warns(DeprecationWarning, match=f"{old} is deprecated") as caught:
        assert importlib.import_module(old) is import_as_suggested(caught[-1])


def test_the_warning_for_a_moved_building_block_names_the_public_module(monkeypatch):
    monkeypatch.delitem(sys.modules, "engine.signing", raising=False)
    with pytest.warns(DeprecationWarning, match="use `from swarmscope.protocols import signing` instead"):
        importlib.import_module("engine.signing")


def test_chain_accepts_now():
    with pytest.warns(DeprecationWarning, match="now"):
        chain = Chain("Blocks", (), (), now=5, final=2)
    assert (chain.now, chain.final) == (5, 2)
    assert Chain("Blocks", (), (), (), 2).final == 2


def test_the_context_reaches_the_run_and_its_meters(sim):
    ctx = sim.agents[0].ctx
    with pytest.warns(DeprecationWarning) as caught:
        assert ctx.sim is sim
        assert ctx.mailbox is ctx.requests
        assert (ctx.count("hits"), ctx.count("hits", 2)) == (1, 3)
        ctx.observe("wait", 0.5)
        ctx.gauge("level", 7)
    assert [one.filename for one in caught] == [__file__] * 6
    assert (sim.meters.percentile("wait", 0.5), sim.meters.gauges["level"]) == (0.5, 7)


def test_note_accepts_the_calls_of_both_releases(sim):
    ctx = sim.agents[0].ctx
    with pytest.warns(DeprecationWarning, match="kind="):
        ctx.note(kind="hit", note="text")
    ctx.note("hit", note="text")
    ctx.note("hit", kind="hard")
    ctx.note(note="hit", seen=1)
    ctx.note(note=Won(7))
    assert [(one.kind, one.data) for one in sim.trace.notes] == [
        ("hit", {"note": "text"}),
        ("hit", {"note": "text"}),
        ("hit", {"kind": "hard"}),
        ("hit", {"seen": 1}),
        ("won", Won(7)),
    ]
    with pytest.raises(TypeError, match="needs a note"):
        ctx.note(seen=1)


@pytest.mark.parametrize(
    ("old", "new"), [("takers", "handlers"), ("travels", "restores"), ("invariants_kept", "invariant_checker")]
)
def test_a_renamed_attribute_of_a_run_is_readable(sim, old, new):
    with pytest.warns(DeprecationWarning, match=new):
        assert getattr(sim, old) is getattr(sim, new)


@pytest.mark.parametrize(
    ("old", "new", "value"),
    [
        ("teaches", "description", "How it works."),
        ("pace", "default_speed", 0.5),
        ("still", "preview_at", 4),
        ("still_params", "preview_params", {"loss": 0.1}),
    ],
)
def test_a_renamed_scenario_attribute_works_in_both_directions(old, new, value):
    with pytest.warns(DeprecationWarning, match=new):
        assert getattr(type("Old", (Pair,), {old: value}), new) == value
    with pytest.warns(DeprecationWarning, match=new):
        assert getattr(type("Mixed", (type("Mixin", (), {old: value}), Pair), {}), new) == value
    with pytest.warns(DeprecationWarning, match=new):
        assert getattr(type("New", (Pair,), {new: value}), old) == value


ALIASED_VALUES = {
    "hunt_params": {"loss": 0.1},
    "hunt_variations": ("loss=0,0.1",),
    "key_event_labels": {"won": "victory"},
    "max_byzantine": {"agent": 1},
    "numbered_per_role": True,
}


@pytest.mark.filterwarnings("error::DeprecationWarning")
@pytest.mark.parametrize(("old", "new"), compat.SCENARIO_ALIASES.items())
def test_a_scenario_alias_can_be_set_and_read_under_either_name(old, new):
    value = (lambda self, sim, note: None) if callable(getattr(Scenario, new)) else ALIASED_VALUES[new]
    assert getattr(Scenario, old) is getattr(Scenario, new)
    assert getattr(type("Old", (Pair,), {old: value}), new) is value
    assert getattr(type("Mixed", (type("Mixin", (), {old: value}), Pair), {}), new) is value
    assert getattr(type("New", (Pair,), {new: value}), old) is value


def test_a_note_with_the_former_names_can_extend_one_with_the_current_names():
    class Current(Note):
        number: int
        event_text = "{who} won {number}"

        def get_key_event(self):
            return "* {who}"

    class Former(Current):
        def says(self):
            return super().says() + " again"

        def marks(self):
            return f"{super().marks()}: {self.tells}"

        def mood(self):
            return "good"

    note = Former(7)
    assert note.sentence("a1", str) == "a1 won 7 again"
    assert note.mark("a1", str) == ("*", "a1: a1 won 7")
    assert note.get_tone() == "good"


def test_a_note_may_have_a_field_with_the_former_name_of_a_method():
    class Graded(Note):
        marks: int
        key_event = "* {marks}"

    assert Graded(7).mark("a1", str) == ("*", "7")


def test_a_step_takes_its_text_under_either_name():
    assert swarmscope.Step("goal", says="Wait.") == swarmscope.Step("goal", "Wait.")
    assert swarmscope.Step("goal", text="Wait.").says == "Wait."


def test_a_module_in_a_moved_package_is_loaded_once(monkeypatch):
    monkeypatch.delitem(sys.modules, "engine.judge.models", raising=False)
    with pytest.warns(DeprecationWarning, match="engine.checkers"):
        assert importlib.import_module("engine.judge.models").Register is swarmscope.Register


@pytest.mark.parametrize(
    ("module", "old", "new"),
    [
        ("engine.protocols.authentication", "prove", "make_authenticator"),
        ("engine.protocols.ledger", "fault", "transfer_error"),
        ("engine.protocols.ledger", "malformed", "structure_error"),
        ("engine.protocols.quorums", "agreed", "value_with_quorum"),
        ("engine.protocols.quorums", "reached", "highest_reached_by_quorum"),
        ("engine.embedding", "restarted", "copy_durable_state"),
    ],
)
def test_a_renamed_function_keeps_its_former_name(module, old, new):
    namespace = vars(importlib.import_module(module))
    assert namespace[old] is namespace[new]


def test_the_old_method_names_call_a_current_scenario():
    sim = simulate("gossip")
    scenario = sim.scenario
    with pytest.warns(DeprecationWarning):
        assert scenario.over(sim) == scenario.finished(sim) != ""
        assert scenario.node_look(sim, sim.agents[0]) == scenario.node_style(sim, sim.agents[0])
        scenario.perform(sim, "rumour", [0, "hello"])
    assert sim.agents[0].facts["f2"].text == "hello"


@pytest.mark.filterwarnings("error::DeprecationWarning")
def test_a_current_scenario_may_use_the_old_names_for_its_own_members():
    class Current(Pair):
        still = "life"

        @metric()
        def pace(self, sim):
            """Performances."""
            return sim.meters.value("performed")

        @command("perform")
        def perform(self, sim):
            """Perform once."""
            sim.meters.count("performed")

    assert simulate(Current, script="at 1s perform").metrics() == {"pace": 1}
    assert (Current.default_speed, Current.preview_at) == (Scenario.default_speed, Scenario.preview_at)


def test_a_subclass_can_replace_over_with_finished():
    with pytest.warns(DeprecationWarning, match="finished") as caught:

        class Old(Pair):
            def over(self, sim):
                return "old"

    class New(Old):
        def finished(self, sim):
            return "new"

    assert caught[0].filename == __file__
    assert (simulate(Old).over, simulate(New).over) == ("old", "new")


@pytest.mark.integration(everywhere=True)
@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_an_old_scenario_is_drawn_and_rewound():
    sim = simulate(LOCK_SERVICE, until=2)
    frame = Framer(sim).frame({"network", "main_view"})
    assert [node.label for node in frame.network.nodes[:2]] == ["S", ""]
    assert frame.main_view.parts[0].title == "Grants"
    checkpoint = sim.checkpoint()
    sim.finish()
    digest = sim.digest
    sim.restore(checkpoint)
    sim.finish()
    assert sim.digest == digest
    with pytest.raises(CommandError, match="has no command 'other'"):
        sim.scenario.run_command(sim, "other", [])


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_stop_when_works_beside_a_scenarios_own_stop():
    sim = simulate(LOCK_SERVICE, script="at 1s stop c-1\nstop when grants >= 5")
    assert sim.agents[2].is_stopped
    assert sim.metrics()["grants"] == 5


def test_an_agent_without_handlers_ignores_only_untyped_messages(sim):
    sim.agents[0].ctx.send(1, ("plain",))
    with pytest.warns(DeprecationWarning, match="no message handler"):
        sim.run()
    assert not sim.failures
    sim.agents[0].ctx.send(1, Ping())
    sim.run()
    assert "needs a method on_ping" in sim.failures[0].error


@pytest.mark.integration(everywhere=True)
def test_the_old_spelling_of_an_invariant_is_accepted():
    assert HuntSpec("pbft", invariant="total order").search_space().invariants == ("total-order",)
    sim = simulate("pbft", script="stop when total order holds and time > 1s")
    assert 1 < sim.seconds < 3
    assert not simulate("pbft", until=1, script="stop when every request is answered holds").failures


@pytest.mark.integration
def test_the_builtin_scenarios_use_no_deprecated_name():
    program = (
        "import swarmscope; from scenarios.registry import names\n"
        "for name in set(names()) - {'finality', 'delegation'}:"
        " assert not swarmscope.simulate(name, events=500).failures"
    )
    subprocess.run([sys.executable, "-W", "error::DeprecationWarning", "-c", program], check=True)
