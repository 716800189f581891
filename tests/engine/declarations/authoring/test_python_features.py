"""The values and types of recent Pythons work in an agent's state, in messages, in notes and as parameters."""

import json
from typing import NamedTuple

import pytest

from app.base.reports.contents import contents_as_json
from app.entry.commandline.cli import main
from app.runs.recordings.tracefile import to_json_types
from engine.declarations.compliance.derivation import derive_protocol
from engine.declarations.compliance.fields import field_checker, field_types, type_name
from engine.declarations.describe import summary_of
from engine.runtime.execution.message_edits import edit_message, editable_fields
from engine.runtime.liveness.progress import state_marks
from engine.runtime.trace.value_text import ValueFormatter
from engine.tools.profile.runner import encoded_size
from engine.views.state import value_item
from scenarios.registry import find, module_of
from swarmscope import simulate
from tests.support.app import forward, open_live_screen, press, screen_text
from tests.support.cli import command_error, command_output

pytestmark = pytest.mark.integration

SOURCE = '''\
{head}
from typing import TYPE_CHECKING, Annotated, Any

from swarmscope import SECOND, Agent, Message, NetworkParams, Note, Role, Scenario, metric, param, safety

if TYPE_CHECKING:
    from collections.abc import Sequence

    from swarmscope import AgentId, Simulation


def make(n):
    return {value}


class Params(NetworkParams, frozen=True, kw_only=True):
    forgets: Annotated[bool, param("whether a restart loses the count")] = False
    {parameter}


class Offer(Message):
    number: int
    value: {type}


class Took(Note):
    peer: AgentId
    value: {type}

    event_text = "{{who}} took an offer from {{peer}}."


class Peer(Agent):
    durable = ("taken",)
    value: {type}

    def __init__(self, params: Params) -> None:
        self.forgets = params.forgets
        self.taken = self.count = 0
        self.value = make(0)

    def on_start(self) -> None:
        self.count = 0 if self.forgets else self.taken
        self.ctx.set_timer("offer", SECOND // 2)

    def on_restart(self) -> None:
        self.on_start()

    def on_timer(self, name: Any) -> None:
        self.ctx.send(1 - self.id, Offer(self.taken, make(self.taken)))
        self.ctx.set_timer("offer", SECOND // 2)

    def on_offer(self, sender: AgentId, offer: Offer) -> None:
        self.taken += 1
        self.count += 1
        self.value = offer.value
        self.ctx.note(Took(sender, offer.value))


class Offers(Scenario):
    """Two peers exchange values."""

    name = "offers"
    title = "Offers"
    horizon = 3
    Params = Params
    roles = (Role("p{{}}", Peer, count=2),)

    @metric
    def taken(self, sim: Simulation) -> Any:
        """Offers that each peer took."""
        return frozendict({{peer.name: peer.taken for peer in sim.agents}})

    @safety(Took)
    def counted(self, sim: Simulation, note: Any, memory: Any) -> str:
        """A peer counts every offer."""
        peer = sim.agents[note.agent]
        return "" if peer.count == peer.taken or peer.value is None else f"{{peer.name}} lost count"
'''


class Feature(NamedTuple):
    """The annotation and the `value` of a field, and how the inspector shows the value for n = 2."""

    type: str
    value: str
    shown: str
    head: str = ""
    parameter: str = ""


FEATURES = {
    "undefined name": Feature("Sequence[int]", "(n, 77)", "2, 77"),
    "undefined name in a string": Feature("Sequence[int]", "(n, 77)", "2, 77", "from __future__ import annotations"),
    "undefined name in an alias": Feature("Peers", "(n, 77)", "2, 77", "type Peers = Sequence[int]"),
    "lazy import": Feature("list[Fraction]", "[Fraction(n, 7)]", "2/7", "lazy from fractions import Fraction"),
    "lazy import that fails": Feature("absent.Peers", "(n, 77)", "2, 77", "lazy import absent"),
    "frozendict": Feature("frozendict[str, int]", "frozendict(a=n, b=7, c=8, d=9)", "a: 2, b: 7"),
    "sentinel": Feature("int | UNSET", "n if n % 2 else UNSET", "UNSET", "UNSET = sentinel('UNSET')"),
    "template string": Feature("Template", "t'round {n}'", "round {2}", "from string.templatelib import Template"),
    "unpacking": Feature("list[int]", "[*pair for pair in [(n, 77)]]", "2, 77"),
    "extra items": Feature(
        "Votes",
        "dict(a=n, b=7)",
        "a: 2, b: 7",
        "from typing import TypedDict\nclass Votes(TypedDict, extra_items=int):\n    a: int",
    ),
    "type form": Feature("TypeForm[Any]", "int | None", "int | None", "from typing import TypeForm"),
}
each_feature = pytest.mark.parametrize("name", FEATURES)


@pytest.fixture
def write(tmp_path, monkeypatch):
    """Return a function that writes the scenario with a feature, and returns its path."""
    monkeypatch.chdir(tmp_path)

    def write_file(name, **changes):
        path = tmp_path / "offers.py"
        path.write_text(SOURCE.format(**FEATURES[name]._replace(**changes)._asdict()), encoding="utf-8")
        return str(path)

    return write_file


@pytest.fixture
def load(write, tmp_path):
    """Return a function that returns the scenario's module with a feature."""
    return lambda name, **changes: module_of(tmp_path / "offers.py", find(write(name, **changes)))


@each_feature
def test_a_run_is_traced_recorded_and_verified(name, write, tmp_path, capsys):
    file = write(name)
    (tmp_path / "edit.txt").write_text("edit offer number=7", encoding="utf-8")
    assert main(["run", file, "--script", "edit.txt", "--trace", "trace.jsonl", "--record", "run.swarm"]) == 0
    events = map(json.loads, (tmp_path / "trace.jsonl").read_text(encoding="utf-8").splitlines())
    assert 7 in [event["message"]["body"]["number"] for event in events if event["kind"] == "deliver"]
    assert main(["replay", "run.swarm", "--verify", "--scenario", file]) == 0


@each_feature
async def test_the_screen_shows_the_value_after_rewinding(name, write):
    async with open_live_screen(scenario=write(name), size=(200, 55)) as (screen, pilot):
        driver = screen.driver
        driver.history.advance(1_900_000, 1000)
        index, digest = screen.sim.events, screen.sim.digest
        forward(screen, 4)
        driver.history.go_to(index)
        assert (screen.sim.digest, screen.sim.agents[0].taken) == (digest, 3)
        screen.draw(everything=True)
        assert "p1 took an offer from p2" in screen_text(pilot.app)
        await press(pilot, "enter")
        assert FEATURES[name].shown in screen_text(pilot.app)
        assert not pilot.app.errors


@pytest.mark.parametrize(
    ("name", "explanation"),
    [
        ("undefined name", "p1 took an offer from p2."),
        ("frozendict", "value[a] 0 → 1"),
        ("sentinel", "value UNSET → 1"),
        ("template string", "value round {0} → round {1}"),
    ],
)
def test_a_search_explains_a_change_of_the_value(name, explanation, write, capsys):
    assert main(["hunt", write(name), "-p", "forgets=yes", "--budget", "20", "--jobs", "1"]) == 1
    assert explanation in capsys.readouterr().out.replace("p2 took an offer from p1", "p1 took an offer from p2")


@pytest.mark.parametrize("name", ["sentinel", "template string", "type form"])
def test_the_inspector_shows_the_text_of_an_attribute(name, load):
    module = load(name)
    assert value_item(ValueFormatter(()), "value", module.make(2)).text == FEATURES[name].shown


def test_a_metric_may_be_a_frozendict(write, capsys):
    plain = write("frozendict")
    assert type(simulate(plain).metrics()["taken"]) is dict
    assert "frozendict" not in command_output(capsys, "run", plain)


@pytest.mark.parametrize(
    ("name", "changes", "given", "expected"),
    [
        ("undefined name", {}, [1, 2], "[1, 2]"),
        ("undefined name", {"type": "tuple[Sequence[int], ...]"}, [[1]], "([1],)"),
        ("undefined name in an alias", {}, [1, 2], "[1, 2]"),
        ("frozendict", {}, {"a": 1}, "frozendict({'a': 1})"),
        ("sentinel", {}, 5, "5"),
        ("sentinel", {}, "UNSET", "UNSET"),
        ("extra items", {}, {"a": 1, "z": 2}, "{'a': 1, 'z': 2}"),
    ],
)
def test_an_edit_sets_the_value(name, changes, given, expected, load):
    module = load(name, **changes)
    assert repr(edit_message(module.Offer(0, module.make(0)), {"value": given}).value) == expected


def test_an_edit_names_an_undefined_type_that_it_needs(write, tmp_path, capsys):
    head = "from msgspec import Struct\nclass Entry(Struct):\n    peers: Sequence[int]"
    file = write("undefined name", head=head, type="list[Entry]", value="[Entry((n,))]")
    (tmp_path / "edit.txt").write_text('edit offer value=[{"peers":[1]}]', encoding="utf-8")
    assert main(["run", file, "--script", "edit.txt"]) != 70
    assert "outside `if TYPE_CHECKING`" in "".join(capsys.readouterr())


def test_an_undefined_name_leaves_the_other_fields_checked(load):
    module = load("undefined name")
    assert "its field number" in field_checker(module.Offer)(module.Offer("one", ()))
    assert not field_checker(module.Offer)(module.Offer(1, ()))


def test_a_handler_names_its_message_beside_an_undefined_name(load):
    module = load("undefined name")
    offer = module.Offer
    module.Peer.on_offer.__annotations__ = {"sender": "AgentId", "offer": offer}
    sim = simulate(module.Offers, events=0)
    del module.Offer  # as if it were `messages.Offer`
    assert offer in derive_protocol(sim).routes


@pytest.mark.parametrize(
    ("name", "parameter", "cause"),
    [
        ("undefined name", "size: Annotated[Sequence[int], param('size')] = ()", "outside `if TYPE_CHECKING`"),
        ("undefined name in an alias", "size: Peers = ()", "outside `if TYPE_CHECKING`"),
        ("lazy import that fails", "size: absent.Peers = ()", "No module named 'absent'"),
    ],
)
def test_a_parameter_whose_type_is_undefined_is_refused(name, parameter, cause, write, capsys):
    assert cause in command_error(capsys, "run", write(name, parameter=parameter))


@pytest.mark.parametrize(
    ("name", "parameter", "listed"),
    [
        ("sentinel", "size: Annotated[str | UNSET, param('size')] = UNSET", "UNSET"),
        ("frozendict", "size: Annotated[Any, param('size')] = frozendict(a=1)", {"a": 1}),
    ],
)
def test_results_list_the_default_of_a_parameter(name, parameter, listed, write, capsys):
    file = write(name, parameter=parameter)
    assert json.loads(command_output(capsys, "run", file, "--json"))["params"]["size"] == listed
    assert "size" in command_output(capsys, "describe", file, "--json")
    for _ in range(2):  # The second sweep resumes the first.
        assert main(["sweep", file, "--seeds", "2", "--jobs", "1", "--out", "results"]) == 0


def test_a_frozendict_is_treated_like_a_dict(load):
    module = load("frozendict")
    frozen = module.Offer(1, module.make(1))
    plain = module.Offer(1, dict(frozen.value))
    for read in (summary_of, editable_fields, encoded_size, contents_as_json):
        assert read(frozen) == read(plain)
    assert type_name(field_types(module.Offer)["value"]) == "dict[str, int]"
    frozendict = type(frozen.value)
    assert to_json_types(frozendict({(1, 2): 3})) == to_json_types({(1, 2): 3})
    assert type(edit_message(frozen.value, {"a": 5})) is frozendict


def test_the_order_of_a_frozendict_is_no_progress(load):
    module = load("frozendict")
    sim = simulate(module.Offers, events=0)
    marks, peer = set(state_marks(sim)), sim.agents[0]
    peer.value = type(peer.value)(reversed([*peer.value.items()]))
    assert set(state_marks(sim)) == marks


@pytest.mark.parametrize(("name", "text"), [("sentinel", "UNSET"), ("template string", "round ")])
def test_an_export_has_the_text_of_a_value_without_fields(name, text, load):
    assert text in contents_as_json(load(name).make(0))
