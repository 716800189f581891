"""Fixed rules decide what overrides what, and an ignored definition never gives a false pass."""

from functools import partialmethod
from graphlib import TopologicalSorter

import pytest

from app.entry.commandline.cli import main
from engine.base.errors import ScenarioError, StrictError
from engine.declarations.authoring.overrides import declared_by, ignored_definitions
from engine.views.framing import Framer
from swarmscope import Agent, Message, Misbehaviour, Note, Role, Scenario, hunt, safety, simulate

pytestmark = pytest.mark.filterwarnings("ignore::UserWarning")

LIE = "at 0.5s byzantine boss equivocator"


class Order(Message):
    value: int


class Decided(Note):
    value: int


class Leader(Agent):
    def on_start(self):
        self.ctx.set_timer("order", 1_000_000)

    def on_timer(self, name):
        self.ctx.broadcast(Order(1))


class Follower(Agent):
    def on_order(self, sender, order):
        self.ctx.note(Decided(order.value))


class Orders(Scenario):
    """Followers trust their leader."""

    name, title = "orders", "Orders"
    roles = (Role("boss", Leader, 1), Role("f{}", Follower, 2))

    @safety(Decided)
    def agreement(self, sim, noted, memory):
        """All followers decide the same value."""
        return "" if memory.setdefault("value", noted.data.value) == noted.data.value else "they differ"


def orders(**members):
    return type("Mine", (Orders,), {"__module__": __name__, **members})


def lie(self, node, receiver, order):
    return order.but(value=receiver)


@pytest.mark.parametrize(
    "definition",
    [
        lie,
        lambda self, *args: lie(self, *args),
        lambda self, node, to, order, extra=1: lie(self, node, to, order),
        staticmethod(lambda node, to, order: lie(None, node, to, order)),
        partialmethod(lie),
    ],
)
def test_a_method_that_accepts_the_arguments_overrides_the_hook(definition):
    class Equivocator(Misbehaviour):
        outgoing = definition

        def incoming(self, agent, sender, message):
            return self.outgoing(agent, sender, message)

    sim = simulate(orders(misbehaviours=(Equivocator(),)), script=LIE)
    assert (sim.invariants()[0]["holds"], sim.warnings) == (False, ())


class Equivocator(Misbehaviour):
    def outgoing(self, agent, message):
        return message.but(value=7)


def assigning(name, value):
    def initialize(self, params=None):
        Orders.__init__(self, params)
        setattr(self, name, value)

    return {"__init__": initialize}


@pytest.mark.parametrize(
    ("members", "name"),
    [
        ({"max_byzantine": 1}, "Mine.max_byzantine"),
        ({"max_byzantine": 1, "limit": lambda self: self.max_byzantine}, "Mine.max_byzantine"),
        ({"max_byzantine": {"general": 1}}, "Mine.max_byzantine"),
        ({"max_byzantine": property(lambda self: {"leader": 1})}, "Mine.max_byzantine"),
        (assigning("max_byzantine", {"leader": 1}), "Mine.max_byzantine"),
        ({"liars": 1}, "Mine.liars"),
        ({"unsafe": "crash"}, "Mine.unsafe"),
        ({"hunt_variations": "loss"}, "Mine.hunt_variations"),
        ({"goal": "done"}, "Mine.goal"),
        ({"goal": property(lambda self: "done")}, "Mine.goal"),
        ({"hunt_window": property(lambda self: "5s")}, "Mine.hunt_window"),
        ({"finished": lambda self: "done"}, "Mine.finished"),
        (assigning("finished", True), "Mine.finished"),
        ({"misbehaviours": (Equivocator(),)}, "Equivocator.outgoing"),
    ],
)
def test_an_ignored_definition_that_could_change_the_verdict_prevents_a_pass(members, name):
    sim = simulate(orders(**members))
    (warning,) = sim.warnings
    assert name in warning and name in sim.evidence()["inconclusive"]
    with pytest.raises(StrictError, match=name):
        simulate(orders(**members), strict=True)


class Doubtful(Orders):
    max_byzantine = 1


@pytest.mark.integration
def test_a_search_with_an_ignored_fault_model_is_inconclusive():
    with pytest.raises(StrictError, match=r"Doubtful\.max_byzantine"):
        hunt(Doubtful, budget=5, jobs=1, strict=True)


@pytest.mark.integration
@pytest.mark.parametrize("words", ["run", "check", "hunt --budget 5 --jobs 1"])
@pytest.mark.parametrize(
    "line", ["max_byzantine = 1", "def __init__(self, params): super().__init__(params); self.max_byzantine = {}"]
)
def test_each_command_warns_and_is_inconclusive(words, line, tmp_path, capsys):
    path = tmp_path / "mine.py"
    path.write_text(f"from {__name__} import Orders\nclass Mine(Orders):\n    {line}\n", "utf-8")
    command, *options = words.split()
    assert main([command, str(path), *options, "--strict"]) == 1
    output = capsys.readouterr()
    assert output.err.count("warning: Swarmscope ignores Mine.max_byzantine") == 1
    assert "Inconclusive: Swarmscope ignores Mine.max_byzantine" in output.out


def test_an_own_attribute_that_only_affects_the_screen_allows_a_pass():
    sim = simulate(orders(side_labels=("left", "right"), phases=3), strict=True)
    assert (sim.scenario.side_labels, sim.scenario.phases) == (("left", "right"), 3)
    assert sim.warnings == ()  # this module reads both
    (warning,) = simulate(orders(background_work=3), strict=True).warnings
    assert warning.startswith("Swarmscope ignores Mine.background_work: it must be tuple")


def test_an_attribute_of_one_instance_does_not_affect_another():
    kind = orders()
    kind().finished = True
    assert simulate(kind, strict=True).warnings == ()


class Played(Note):
    tells, tone = "{who} played {pitch} Hz", "good"

    @property
    def pitch(self):
        return self.get_tone()

    def get_tone(self):
        return 440


class Tuned(Note):
    tells, tone = "{who} tuned", "warn"

    def get_tone(self, octave):
        return 440 * octave


class Logged(Note):
    event_text: str
    tells = "{who} logged {event_text}"


class Said(Note):
    event_text: str = "{who} spoke"


@pytest.mark.parametrize(
    ("note", "text", "tone"),
    [
        (Played(), "boss played 440 Hz", "good"),
        (Tuned(), "boss tuned", "warn"),
        (Logged("a {brace}"), "boss logged a {brace}", "plain"),
        (Said(), "boss spoke", "plain"),
    ],
)
def test_a_note_keeps_its_sentence_and_tone(note, text, tone):
    class Noting(Agent):
        def on_start(self):
            self.ctx.note(note)

    sim = simulate(orders(roles=(Role("boss", Noting, 1), Role("f", Follower, 1))))
    assert (text, tone) in [(line.text, line.tone) for line in Framer(sim).frame().events]


class Request(Message):
    pass


class Reply(Message):
    pass


class Start(Message):
    pass


class Peer(Agent):
    def on_start(self):
        self.ctx.broadcast(Request())

    def on_request(self, sender, request):
        self.ctx.send(sender, Reply())

    def on_reply(self, sender, reply):
        self.ctx.note(Decided(1))


def test_a_message_class_can_be_called_request_or_reply():
    sim = simulate(orders(roles=(Role("p{}", Peer, 2),)), strict=True)
    assert (sim.messages["delivered"], sim.warnings) == (4, ())


def test_a_handler_that_would_replace_a_hook_is_an_error():
    class Starter(Agent):
        def on_start(self, sender, start):
            pass

    with pytest.raises(ScenarioError, match="no message class can be called Start"):
        simulate(orders(roles=(Role("p{}", Starter, 2),)))


def test_an_invariant_that_raises_in_a_library_is_only_said_to_return_no_value():
    class Acyclic(Orders):
        @safety(Decided)
        def acyclic(self, sim, noted, memory):
            TopologicalSorter(memory).prepare()

    assert simulate(Acyclic).evidence()["inconclusive"].startswith("acyclic returns no value; return a description")


def test_a_mixin_after_the_base_class_is_reported_and_one_before_it_overrides():
    class Window:
        hunt_window = 5.0

    class Before(Window, Scenario):
        name = title = "before"

    class After(Scenario, Window):
        name = title = "after"

    assert (declared_by(Before).hunt_window, ignored_definitions(Before)) == (5.0, {})
    assert "Window must come before Scenario" in ignored_definitions(After)["hunt_window"].reason
