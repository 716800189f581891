"""A class written for a release keeps working if a base class has since gained the name of one of its attributes.

The names are those that a base class has today and lacked in the oldest releases, so a new member is tested
without an edit. The last section checks every other public class against `original_names.json`.
"""

import ast
import inspect
import json
import re
from pathlib import Path
from types import SimpleNamespace

import pytest
from msgspec import Struct, defstruct

from app.entry.commandline.check import Subject, check_displays
from app.entry.commandline.cli import main
from engine.base.viewdata.headline_text import dated_texts, without_own_time
from engine.declarations.authoring.members import base_members, original_members
from engine.declarations.authoring.overrides import declared_by
from engine.declarations.display import DisplayArguments, arguments_of
from engine.declarations.items import about_of
from engine.declarations.labels import note_display_of
from engine.runtime.trace.timer_labels import timer_aliases
from engine.runtime.trace.value_text import ValueFormatter, has_display_text
from engine.views.framing import Framer
from engine.views.summaries import Summary
from swarmscope import (
    Agent,
    AgentDisplay,
    Headline,
    Message,
    MessageDisplay,
    Misbehaviour,
    NetworkParams,
    Note,
    NoteDisplay,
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
from tests.releases.class_names import names_of, original_names, public_classes
from tests.support.app import forward, open_live_screen, press, screen_text, settle
from tests.support.paths import RELEASES, ROOT
from tests.support.why_dialogs import answer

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
        assert "Game.side_labels" not in output.err  # the class reads it, so it is not a mistake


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


# Displays

PUBLIC_CLASSES = public_classes()
DISPLAYS = (MessageDisplay, NoteDisplay, AgentDisplay)


def gained_names(public_name):
    """The members and instance attributes that a class has gained since its first release."""
    names = names_of(PUBLIC_CLASSES[public_name])
    return names - original_names().get(public_name, names)


def own_definitions(base, name):
    """Yield a subclass of `base` for each way to define `name`, with the value that its instances must have."""

    def subclass(*mixins, **body):
        return type("Own", (base, *mixins), body)

    def assign_first(self, *args):
        setattr(self, name, [0.25j])
        base.__init__(self, *args)

    def assign_last(self, *args):
        base.__init__(self, *args)
        setattr(self, name, [0.25j])

    yield subclass(**{name: "Carries {a, b}"}), "Carries {a, b}"
    yield subclass(**{name: staticmethod(print)}), print
    yield subclass(**{name: property(lambda self: [0.25j])}), [0.25j]
    yield subclass(type("Mixin", (), {name: [0.25j]})), [0.25j]
    yield subclass(__init__=assign_first), [0.25j]
    yield subclass(__init__=assign_last), [0.25j]


def game_with_displays(displays):
    """Return the scenario, with the display that `displays` has for each of the three display classes."""
    kind, _ = build()
    for display_class, name in zip(DISPLAYS, ("Ball", "Hit", "Player"), strict=True):
        globals()[name].display = displays.get(display_class)
    return kind


def shown(kind):
    """Return what `check` says about the displays of `kind`, and what the panes show of them."""
    subject = Subject("game", kind, {})
    sim = simulate(kind, seed=1, events=4)
    ball = Summary(globals()["Ball"](), ValueFormatter.for_agent(sim, 0))
    return (
        check_displays(subject),
        subject.warnings,
        (ball.short_label, ball.meaning, about_of(globals()["Ball"]()), about_of(globals()["Hit"]())),
        note_display_of(globals()["Hit"]).history,
        timer_aliases(globals()["Player"]),
        Framer(sim).inspect(0),
        outcome(kind),
    )


@pytest.mark.integration
@pytest.mark.parametrize(
    ("base", "name"), [(base, name) for base in DISPLAYS for name in sorted(gained_names(base.__name__))]
)
def test_a_display_keeps_its_own_definition_and_swarmscope_ignores_it(base, name):
    arguments = ("Ball",) if base is MessageDisplay else ()
    expected = shown(game_with_displays({base: base(*arguments)}))
    for own, value in own_definitions(base, name):
        display = own(*arguments)
        assert getattr(display, name) == value
        assert shown(game_with_displays({base: display})) == expected


@pytest.mark.parametrize(("name", "value"), [("about", "Carries {a, b}"), ("about", ("{a}",)), ("history", "{a}")])
def test_only_the_arguments_of_a_display_declare_an_item(name, value):
    display = NoteDisplay(about="hit {number}", history="Hit by {who}.")
    setattr(display, name, value)
    hit = defstruct("Hit", [], bases=(Note,), namespace={"display": display})
    assert (about_of(hit()), note_display_of(hit).history) == (("hit {number}",), "Hit by {who}.")


@pytest.mark.integration
def test_a_display_of_an_unrelated_class_is_ignored():
    card = SimpleNamespace(about="A greeting {from a peer}", history="{", fields=["front", "back"], meaning="a card")
    assert shown(game_with_displays(dict.fromkeys(DISPLAYS, card))) == shown(game_with_displays({}))


def test_the_arguments_of_a_display_can_be_read_as_attributes():
    class Own(NoteDisplay):
        pass

    assert MessageDisplay("Ball", about="ball {number}").about == ("ball {number}",)
    assert (Own(about=["a", "b"]).about, Own(history="Hit.").history) == (("a", "b"), "Hit.")
    assert (Own().about, Own().history) == ((), "")


PASSED_ARGUMENTS = [
    (MessageDisplay, "short_label", "P"),
    (MessageDisplay, "meaning", "a greeting"),
    (MessageDisplay, "about", ("ping {n}",)),
    (NoteDisplay, "about", ("ping {n}",)),
    (NoteDisplay, "history", "Sent by {who}."),
    (AgentDisplay, "formats", {"agent": "leader"}),
    (AgentDisplay, "timer_aliases", {"tick": "find"}),
]


@pytest.mark.parametrize(("base", "name", "value"), PASSED_ARGUMENTS)
def test_a_passed_argument_replaces_the_default_of_a_subclass_and_fills_its_slot(base, name, value):
    label = ("Ping",) if base is MessageDisplay else ()
    for body in ({name: type(value)()}, {"__slots__": (name,)}):
        own = type("Card", (base,), body)
        assert getattr(own(*label, **{name: value}), name) == value
        assert getattr(own(*label), name) == type(value)()


@pytest.mark.parametrize(("base", "name", "value"), PASSED_ARGUMENTS)
def test_a_passed_argument_does_not_replace_a_method(base, name, value):
    label = ("Ping",) if base is MessageDisplay else ()
    display = type("Card", (base,), {name: lambda self: "own"})(*label, **{name: value})
    assert (getattr(display, name)(), getattr(arguments_of(display), name)) == ("own", value)


def test_a_read_only_property_does_not_keep_an_argument_from_swarmscope():
    own = type("Card", (NoteDisplay,), {"history": property(lambda self: ["v1"])})(history="Hit.")
    assert (own.history, arguments_of(own).history) == (["v1"], "Hit.")


def test_a_subclass_can_still_assign_its_short_label():
    class Abbreviated(MessageDisplay):
        def __init__(self, label):
            super().__init__(label)
            self.short_label = label[:2]

    assert arguments_of(Abbreviated("Ball")).short_label == "Ba"


# All other public classes

CREATED_BY_SWARMSCOPE = ("Context", "Finds", "Health", "HuntResult", "Simulation", "SweepRows", "TraceEvent")
"""A program receives their instances, so no run uses a subclass of them."""
RECORD_PACKAGES = ("engine.base.commands", "engine.base.viewdata", "engine.declarations")
RECOGNIZED_BY_TYPE = {"display", "display_text"}


def is_record(kind):
    """Whether `kind` is data for a view or a declaration."""
    return issubclass(kind, Struct) and not issubclass(kind, BASES) and kind.__module__.startswith(RECORD_PACKAGES)


def unprotected_names(public_name):
    """The names that a class has gained, and that Swarmscope reads or assigns without regard for a subclass."""
    kind = PUBLIC_CLASSES[public_name]
    names = gained_names(public_name) - base_members(kind).keys() - RECOGNIZED_BY_TYPE
    if kind in DISPLAYS:
        return names - set(DisplayArguments.__struct_fields__)
    paths = (path for folder in ("app", "engine", "widgets") for path in Path(ROOT, folder).rglob("*.py"))
    source = "".join(path.read_text("utf-8") for path in paths) if names else ""
    return {name for name in names if re.search(rf"\.{name}\b", source)}


@pytest.mark.integration
def test_no_public_class_has_gained_a_name_that_can_break_a_subclass():
    extensible = [name for name, kind in PUBLIC_CLASSES.items() if not is_record(kind)]
    found = {name: unprotected_names(name) for name in extensible if name not in CREATED_BY_SWARMSCOPE}
    assert {"Agent", "Load", "Model", "NoteDisplay", "Repeated", "Votes", "protocols.Log"} <= found.keys()
    broken = {name: names for name, names in found.items() if names}
    assert broken == {}, "see Compatibility in docs/reference/checklists.md"


@pytest.mark.integration
def test_no_record_has_gained_a_name():
    """A new field also moves the fields of a subclass. Records gained names up to 1.5.0, so those count as original."""
    released = json.loads((RELEASES / "d4389ff5-3.11" / "record_names.json").read_text("utf-8"))
    records = [name for name, kind in PUBLIC_CLASSES.items() if is_record(kind)]
    assert {"Bars", "Headline", "Work"} <= set(records)
    gained = {name: names for name in records if (names := gained_names(name) - set(released.get(name, "").split()))}
    assert gained == {}, "see Compatibility in docs/reference/checklists.md"


@pytest.mark.parametrize(
    "own",
    [
        {"fields": [("time", str, "morning")]},
        {"fields": [("time", float, 0.0)]},
        {"fields": [], "namespace": {"time": lambda self: "morning"}},
    ],
)
def test_a_headline_can_have_its_own_time(own):
    dated = defstruct("Dated", bases=(Headline,), frozen=True, **own)
    kind, _ = build(Scenario, {"headlines": lambda self, sim: [dated(("All is well",), rank=60)]})
    assert dated_texts(Framer(simulate(kind, events=1)).frame().headline) == ("All is well",)


def test_a_subclass_of_headline_keeps_the_inherited_time():
    loud = defstruct("Loud", [("tone", str, "bad")], bases=(Headline,), frozen=True)
    assert dated_texts(without_own_time(loud(("Lost",), time=0))) == ("Lost (at 0.00s)",)


NARRATED = """
from swarmscope import Agent, NarrationLine, Role, Scenario

class Aside(NarrationLine, frozen=True):
    {member}

class Peer(Agent):
    def on_start(self):
        self.ctx.set_timer("ring", 400_000)

    def on_timer(self, key):
        self.ctx.note("rang")
        self.ctx.note("late")

class Peers(Scenario):
    "Peers wait."

    name, title = "peers", "Peers"
    roles = (Role("p{{}}", Peer, 3),)

    def narrate(self, sim, event):
        return Aside(event.time, f"{{event.agent}} reports: {{event.kind}}.", "warn")
"""


@pytest.mark.integration
@pytest.mark.parametrize(
    "member", ['note: str = "aside"', "note: float = 2.5", 'def note(self): return "aside"', 'colour: str = "red"']
)
async def test_a_narration_line_can_have_its_own_note_and_other_fields(member, write):
    path = write("peers.py", NARRATED.format(member=member))
    async with open_live_screen(scenario=str(path)) as (screen, pilot):
        await press(pilot, "c")
        sim = forward(screen, 10)
        await settle(pilot)
        text = screen_text(pilot.app)
        assert "p1 reports: crash" in text and "cannot be shown" not in text
        assert screen.run.framer.event_lines()[-1].note == sim.trace.notes[-1].serial
        await press(pilot, "5", "w")
        assert "reports: late" in await answer(pilot)


@pytest.mark.integration
def test_a_new_attribute_of_instances_is_found(monkeypatch):
    older = original_names() | {"Leases": original_names()["Leases"] - {"held"}}
    monkeypatch.setitem(globals(), "original_names", lambda: older)
    assert unprotected_names("Leases") == {"held"}
