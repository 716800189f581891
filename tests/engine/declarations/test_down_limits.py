"""An author states the fault model in `unsafe` or in the options, and a counterexample says how."""

from itertools import islice

import pytest

import swarmscope
from app.runs.hunts.fault_model_advice import fault_model_advice
from engine.base.duration import MILLISECOND
from engine.base.errors import ParameterError, ScenarioError, SwarmscopeError
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role, safety
from engine.declarations.messages import Message
from engine.declarations.params import NetworkParams
from engine.declarations.scenario import Scenario
from engine.tools.hunt.faults import KINDS
from engine.tools.hunt.hunter import Hunter
from engine.tools.hunt.schedule import Fault, Schedule
from engine.tools.hunt.search_space import SearchSpace
from tests.engine.tools.hunt.support import Bank


class Params(NetworkParams, frozen=True, kw_only=True):
    f: int = 1


class Ping(Message):
    pass


class Peer(Agent):
    def on_start(self):
        self.ctx.broadcast(Ping())

    def on_ping(self, sender, ping):
        pass


class Observer(Peer):
    pass


class Trio(Scenario):
    name = "trio"
    Params = Params
    roles = (Role("p{}", Peer, 3), Role("observer", Observer, 1))

    @safety("crash|join")
    def quorum(self, sim, noted, memory):
        """There are three peers, and at most one is down."""
        down = [agent for agent in sim.present() if sim.lifecycle.is_down(agent) and agent < 3]
        return "no quorum" if len(down) > 1 or len(sim.agents) > 4 else ""


def declaring(*unsafe):
    return type("Declaring", (Trio,), {"unsafe": unsafe})


@pytest.mark.integration
@pytest.mark.parametrize("exhaustive", [None, 2])
@pytest.mark.parametrize(
    ("scenario", "options", "fails"),
    [
        (Trio, {}, True),
        (Trio, {"max_down": 1}, False),
        (declaring("down>1"), {}, False),
        (declaring("down>1"), {"max_down": 2}, True),
        (declaring("down>f role:peer"), {}, False),
        (declaring("down>f role:peer"), {"params": {"f": 2}}, True),
        (declaring("down>0 role:observer"), {}, True),
    ],
)
def test_no_search_exceeds_the_limit(scenario, options, fails, exhaustive):
    found = swarmscope.hunt(scenario, faults=["crash"], budget=100, jobs=1, exhaustive=exhaustive, **options)
    assert bool(found) == fails and "crash" in found.evidence["faults"]


def test_excluding_a_fault_or_adding_a_limit_enables_no_other():
    default = SearchSpace(Trio, {}).base.kinds
    assert SearchSpace(declaring("down>1"), {}).base.kinds == default
    assert set(default) - set(SearchSpace(Trio, {}, exclude=("join", "kill")).base.kinds) == {"join", "crash"}
    assert "leave" not in default and "leave" in SearchSpace(declaring(), {}).base.kinds


@pytest.mark.integration
def test_no_strategy_injects_an_excluded_fault():
    trials = list(islice(Hunter(SearchSpace(Trio, {}, exclude=("join", "crash"))).results(), 150))
    assert len(trials) == 150
    assert not {fault.text.split()[0] for trial in trials for fault in trial.schedule.faults} & {"join", "crash"}


@pytest.mark.parametrize(
    ("unsafe", "options", "message"),
    [
        ("down>", {}, "invalid limit 'down>'"),
        ("down>=1", {}, "invalid limit"),
        ("down>g", {}, "no parameter 'g'"),
        ("down>loss", {}, "use a number of agents"),
        ("down>1 role:pear", {}, "unknown role 'pear'"),
        ("leave", {"exclude": "jion"}, "unknown fault kind 'jion'"),
        ("leave", {"exclude": "crash", "faults": "kill"}, "both requested and excluded"),
        ("leave", {"max_down": -1}, "max_down"),
    ],
)
def test_an_invalid_fault_model_is_rejected(unsafe, options, message):
    with pytest.raises(SwarmscopeError, match=message):
        swarmscope.hunt(declaring(unsafe), budget=1, jobs=1, **options)


def advice(scenario, command, **options):
    space = SearchSpace(scenario, {}, **options)
    result = space.base.run(Schedule(0, {}, (Fault(MILLISECOND, command),), 2 * MILLISECOND))
    assert result.violation is not None
    return " ".join(fault_model_advice(space, result))


def test_the_advice_repeats_the_whole_declaration():
    assert 'add --exclude join, or declare unsafe = ("leave", "join")' in advice(Trio, "join")
    assert 'unsafe = ("skew", "join", "leave")' in advice(declaring("skew"), "join")
    assert not advice(Trio, "join", faults=("join",))


def test_the_advice_names_a_limit_below_the_majority():
    text = advice(Trio, "crash p1,p2")
    assert "2 of the 3 peer agents" in text
    assert 'add --max-down 1, or declare unsafe = ("leave", "down>1 role:peer")' in text


def test_a_limit_of_zero_excludes_crashes():
    assert "crash" not in SearchSpace(Bank, {}, max_down=0).base.kinds
    with pytest.raises(ParameterError, match="'crash' is both requested and excluded"):
        SearchSpace(Bank, {}, faults=("crash",), max_down=0)


def test_excluding_every_fault_that_applies_says_so():
    with pytest.raises(ScenarioError, match="every kind of fault is excluded"):
        SearchSpace(Bank, {}, exclude=[kind for kind in KINDS if kind not in ("byzantine", "commands")])
