"""A class written for a release keeps working if a base class has since gained the name of one of its attributes.

The names are those that a base class has today and lacked in the oldest releases, so a new member is tested
without an edit.
"""

import ast
import inspect
import json
import re
from pathlib import Path

import pytest
from msgspec import defstruct

from app.entry.commandline.cli import main
from engine.declarations.authoring.members import original_members
from engine.declarations.authoring.overrides import declared_by
from engine.runtime.trace.value_text import has_display_text
from engine.views.framing import Framer
from swarmscope import (
    Agent,
    Message,
    Misbehaviour,
    NetworkParams,
    Note,
    Role,
    Scenario,
    command,
    counter,
    hunt,
    liveness,
    metric,
    safety,
    simulate,
)
from tests.support.paths import ROOT

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore::UserWarning")

SURFACES = [json.loads(path.read_text("utf-8"))["python"] for path in Path(__file__).parent.glob("*/surface.json")]
BASES = (Scenario, Agent, Message, Misbehaviour, NetworkParams, Note)
SCRIPT = "at 10ms byzantine p1 slow\nat 20ms crash p2\nat 30ms restart p2\nat 40ms reseed 3\nat 50ms join player"


def later_names(base):
    """The members of `base` that a release lacked. The first release's `Note` was a different class."""
    releases = [one for one in SURFACES if base.__name__ in one and (base is not Note or "Note.tells" in one)]
    names = {name for one in base.__mro__ for name in (*vars(one), *inspect.get_annotations(one))}
    always = {"name", "title", "ctx", "rng", "id", "role"} if base in (Scenario, Agent) else set()
    return sorted(
        name
        for name in names - always
        if not name.startswith("__") and any(f"{base.__name__}.{name}" not in one for one in releases)
    )


def build(base=None, namespace=None, fields=()):
    """A scenario in the style of the first release, in which the subclass of `base` has more attributes or `fields`."""

    def subclass(parent, name, own_fields=(), **body):
        is_base = parent is base
        body |= {"__module__": __name__} | (namespace or {} if is_base else {})
        if parent in (Scenario, Agent):
            return type(name, (parent,), body)
        own_fields = [*own_fields, *(fields if is_base else ())]
        return defstruct(name, own_fields, bases=(parent,), namespace=body, module=__name__, kw_only=True)

    def on_message(self, sender, message):
        self.ctx.note(hit(number=message.number))
        if message.number < 2:
            self.ctx.send(sender, ball(number=message.number + 1))

    ball = subclass(Message, "Ball", [("number", int, 0)])
    hit = subclass(Note, "Hit", [("number", int, 0)], tells="{who} hit {number}", landmark="* {who}")
    slow = subclass(Misbehaviour, "Slow", __doc__="is slow")
    params = subclass(NetworkParams, "Params")
    player = subclass(Agent, "Player", on_start=lambda self: self.ctx.broadcast(ball()), on_message=on_message)
    game = subclass(
        Scenario,
        "Game",
        __doc__="A game.",
        Params=params,
        title="Game",
        misbehaviours=(slow(),),
        population=lambda self: [("p1", "player"), ("p2", "player")],
        create=lambda self, name, role: player(),
    )
    game.name = "game"
    classes = {one.__base__: one for one in (ball, hit, slow, params, player, game)}
    globals().update({one.__name__: one for one in classes.values()})  # for pickle
    return game, classes.get(base)


def outcome(kind):
    """Run `kind` with faults and a checkpoint, draw every pane, and return the results."""
    sim = simulate(kind, seed=1, script=SCRIPT, until=0.1)
    sim.restore(sim.checkpoint())
    sim.finish()
    frame = Framer(sim).frame()
    assert not sim.failures
    return sim.digest, sim.over, sim.metrics(), sim.result_tables(), sim.result_rows(), frame.events, frame.headline


@pytest.fixture(scope="module")
def expected():
    return outcome(build()[0])


def each_later_name(*bases):
    cases = [(base, name) for base in bases for name in later_names(base)]
    return pytest.mark.parametrize(("base", "name"), cases, ids=lambda one: getattr(one, "__name__", one))


VALUES = (("left", "right"), {"left": [0.25j]})


def test_the_later_names_are_found():
    assert {"side_labels", "roles", "hunted", "_role_named"} <= set(later_names(Scenario))
    assert {"display", "on_reseed"} <= set(later_names(Agent))
    assert [base for base in BASES if not later_names(base)] == []


@pytest.mark.parametrize("base", BASES)
def test_no_later_name_is_listed_as_original(base):
    assert original_members(base) & set(later_names(base)) <= {"degree"}


@pytest.mark.integration
@each_later_name(*BASES)
def test_an_attribute_keeps_its_value(base, name, expected):
    for value in VALUES:
        kind, own = build(base, {name: value})
        assert outcome(kind) == expected
        assert getattr(own, name) is getattr(own(), name) is value


@pytest.mark.integration
@each_later_name(*BASES)
def test_a_method_stays_callable(base, name, expected):
    kind, own = build(base, {name: lambda self, a, b, c, d, e: a + e})
    assert outcome(kind) == expected
    assert getattr(own(), name)(1, 2, 3, 4, 5) == 6


@pytest.mark.integration
@each_later_name(Scenario, Agent)
def test_an_instance_attribute_keeps_its_value(base, name, expected):
    def set_own(self, *args):
        base.__init__(self, *args)
        setattr(self, name, [0.25j])

    kind, own = build(base, {"__init__": set_own})
    assert outcome(kind) == expected
    assert getattr(own(), name) == [0.25j]


@pytest.mark.integration
@each_later_name(Message, Misbehaviour, NetworkParams, Note)
def test_a_field_keeps_its_value(base, name, expected):
    kind, own = build(base, fields=[(name, int, 3)])
    assert outcome(kind) == expected
    assert getattr(own(**{name: 4}), name) == 4
    if base is NetworkParams:
        assert getattr(simulate(kind, {name: 5}).params, name) == 5


@pytest.mark.integration
@each_later_name(Scenario)
def test_a_metric_can_have_the_name(base, name, expected):
    kind, _ = build(base, {name: counter("hit", "hits")})
    digest, _, metrics, *_ = outcome(kind)
    assert (digest, metrics) == (expected[0], {name: 0})


@pytest.mark.parametrize(
    "own",
    [
        {"namespace": {"display_text": "ball"}},
        {"namespace": {"display_text": lambda self: "ball"}},
        {"fields": [("display_text", str, "ball")]},
    ],
)
def test_a_message_can_have_its_own_display_text(own, expected):
    kind, ball = build(Message, **own)
    assert outcome(kind) == expected
    assert not has_display_text(ball)


ALL_NAMES = """
from swarmscope import Agent, MetricSpec, Scenario

class Player(Agent):
    def on_start(self):
        self.ctx.broadcast(("ball",))

    def on_message(self, sender, message):
        pass

class Own:
{attributes}

class Game(Own, Scenario):
    "A game."

    name, title = "game", "Game"
    metrics = (MetricSpec("sides", "the number of sides"),)

    def population(self):
        return [("p1", "player"), ("p2", "player")]

    def create(self, name, role):
        return Player()

    def measure(self, sim):
        return dict(sides=len(self.side_labels))
"""


@pytest.mark.integration
@pytest.mark.parametrize(
    "words",
    [
        "run {} --json",
        "describe {}",
        "protocols {}",
        "hunt {} --budget 5 --jobs 1",
        "sweep {} -p loss=0,0.1 --seeds 1 --jobs 1",
    ],
)
def test_a_command_accepts_a_file_with_all_later_names(words, tmp_path, capsys, monkeypatch):
    monkeypatch.chdir(tmp_path)
    names = set(later_names(Scenario)) - {"unsafe"}  # it came with `hunt`, which refuses an unknown fault kind
    attributes = "\n".join(f"    {name} = ('left', 'right')" for name in sorted(names))
    Path("game.py").write_text(ALL_NAMES.format(attributes=attributes), "utf-8")
    assert main(words.format("./game.py").split()) == 0
    output = capsys.readouterr()
    if words.startswith("run"):
        assert json.loads(output.out)["metrics"] == {"sides": 2}
    if words.startswith(("run", "hunt")):
        assert "Swarmscope ignores Game.switchable: it must name parameters, and 'left' is not one" in output.err
        assert "Game.side_labels" not in output.err  # the class reads it, so it is no mistake


class Pair(Scenario):
    name, title = "pair", "Pair"
    roles = (Role("a{}", Agent, 2),)


@pytest.mark.integration
def test_swarmscope_reads_no_later_member_directly_from_a_scenario():
    is_scenario = re.compile(r"(.*\.)?_?(scenario|scenario_class|kind)|type\((.*\.)?scenario\)").fullmatch
    names = set(later_names(Scenario))
    paths = [path for folder in ("app", "engine", "widgets") for path in Path(ROOT, folder).rglob("*.py")]
    direct = [
        f"{path}:{node.lineno}: use sim.declared.{node.attr} or declared_by(…).{node.attr}"
        for path in [*paths, *Path(ROOT, "scenarios").glob("*.py")]
        for node in ast.walk(ast.parse(path.read_text("utf-8")))
        if isinstance(node, ast.Attribute) and node.attr in names and is_scenario(ast.unparse(node.value))
    ]
    assert direct == []


def test_an_override_that_the_class_also_calls_is_used():
    class Overrides(Pair):
        @property
        def background_work(self):
            return ["mining"]

        def finished(self, simulation):
            return "done" if simulation.events else ""

        def measure(self, sim):
            return {"over": self.finished(sim)}

    sim = simulate(Overrides)
    assert (sim.over, sim.events, sim.warnings) == ("done", 1, ())


def test_a_subclass_can_complete_a_declaration_that_its_base_class_cannot_use():
    class Base(Pair):
        goal = "all started"

    class Complete(Base):
        @liveness
        def started(self, sim):
            return "" if sim.events else "none started"

    assert "Base.goal: it needs at least one @liveness invariant" in simulate(Base).warnings[0]
    assert (simulate(Complete).over, simulate(Complete).warnings) == ("all started", ())


def test_an_own_attribute_does_not_hide_the_former_name_of_a_member():
    both = type("Both", (Pair,), {"hunted": {"loss": 0.5}, "hunt_params": 7})
    assert (both.hunt_params, declared_by(both).hunt_params) == (7, {"loss": 0.5})


def test_declared_methods_can_have_the_names_of_original_members():
    class Named(Pair):
        commands = counter("done", "commands")

        @safety("crash")
        def invariants(self, sim, noted, memory):
            return "crashed"

        @metric
        def twice(self, sim):
            return 2 * self.commands(sim)

        @command("begin")
        def begin(self, sim):
            sim.meters.count("done")

    class Child(Named):
        pass

    for kind in (Named, Child):
        sim = simulate(kind, script="at 1s begin\nat 2s crash a1")
        assert (sim.metrics(), sim.invariants()[0]["holds"], sim.warnings) == ({"commands": 1, "twice": 2}, False, ())
    assert hunt(Named, budget=20, jobs=1)
