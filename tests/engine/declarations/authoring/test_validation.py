"""Mistakes in a scenario are reported early, with a clear message."""

import json
import re
import sys
from collections.abc import Callable, Sequence
from typing import Any

import pytest

from engine.base.commands.specs import ArgSpec, CommandSpec
from engine.base.errors import CommandError, ScenarioError, StateError
from engine.declarations.agent import Agent
from engine.declarations.authoring.validation import check_experiments
from engine.declarations.decorators import Experiment, InvariantSpec, MetricSpec, Title
from engine.declarations.misbehaviour import Misbehaviour, world_of
from engine.declarations.params import NetworkParams
from engine.declarations.scenario import Scenario
from engine.declarations.tutorials import Question, Step
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.registry import load_file
from swarmscope import simulate


class Plain(Scenario):
    """Two agents of a kind that a test makes."""

    name = "plain"
    title = "Plain"
    people: Sequence[Any] = (("n-1", "node"), ("n-2", "node"))
    make: Callable[[], Any] = Agent

    def population(self) -> Any:
        return self.people

    def create(self, name: str, role: str) -> Any:
        return type(self).make()


def scenario(**own: Any) -> Plain:
    made = own.get("make")
    if made is not None:
        own["make"] = staticmethod(made)
    kind: type[Plain] = type("Own", (Plain,), own)
    return kind()


def agent(**own: Any) -> type[Agent]:
    return type("Node", (Agent,), own)


def setting(name: str, value: Any = "mine") -> type[Agent]:
    def begin(self: Agent) -> None:
        setattr(self, name, value)

    return agent(__init__=begin)


ALL_RESERVED = [
    "id", "name", "role", "rng", "ctx", "mode", "state", "durable", "on_start", "on_message", "on_timer", "on_crash",
    "on_restart", "on_misbehave", "on_request", "on_reply", "on_no_reply", "on_acknowledged", "on_unacknowledged",
    "on_topic",
]  # fmt: skip


@pytest.mark.parametrize("name", ALL_RESERVED)
def test_a_reserved_attribute_is_rejected_in_init(name: str) -> None:
    with pytest.raises(ScenarioError, match=rf"Node sets self\.{name}, which the engine .*; call it something else"):
        Simulation(scenario(make=setting(name)))


@pytest.mark.parametrize("name", ["id", "name", "role", "rng", "ctx", "mode", "state"])
def test_a_reserved_class_attribute_is_rejected(name: str) -> None:
    with pytest.raises(ScenarioError, match=f"Node defines '{name}', which the engine sets or calls for every agent"):
        Simulation(scenario(make=agent(**{name: "mine"})))


@pytest.mark.parametrize("name", ALL_RESERVED)
def test_a_reserved_attribute_is_rejected_in_on_start(name: str) -> None:
    def on_start(self: Agent) -> None:
        setattr(self, name, "mine")

    sim = Simulation(scenario(make=agent(on_start=on_start)))
    sim.run(until=1.0)
    assert len(sim.failures) == 2
    assert f"sets self.{name}, which the engine" in sim.failures[0].error


@pytest.mark.parametrize("name", ALL_RESERVED)
def test_a_reserved_attribute_set_later_is_reported_at_a_checkpoint_and_at_the_end(name: str) -> None:
    def on_timer(self: Agent, timer: Any) -> None:
        setattr(self, name, "mine")

    sim = Simulation(scenario(make=agent(on_start=lambda self: self.ctx.set_timer("t", 5), on_timer=on_timer)))
    sim.run(until=1.0)
    with pytest.raises(ScenarioError, match=rf"sets self\.{name}, which the engine"):
        sim.checkpoint()
    with pytest.raises(ScenarioError, match=rf"sets self\.{name}, which the engine"):
        sim.finish()


def test_roles_and_modes_survive_a_checkpoint_and_a_restart() -> None:
    own = scenario(misbehaviours=(Misbehaviour("liar", "lies"),))
    sim = Simulation(own)
    sim.run(until=1.0)
    sim.apply("byzantine n-1 liar")
    sim.apply("crash n-1")
    sim.apply("restart n-1")
    checkpoint = sim.checkpoint()
    other = Simulation(own)
    other.restore(checkpoint)
    assert [(one.role, one.mode) for one in other.agents] == [("node", "liar"), ("node", "honest")]
    other.checkpoint()


@pytest.mark.parametrize(
    ("own", "words"),
    [
        ({"on_start": 7}, "Node.on_start is 7; it must be a method"),
        ({"__slots__": ("x",)}, "Node has __slots__, which checkpoints do not see"),
        ({"durable": "number"}, r"Node.durable is 'number'; it must be a tuple of names"),
        ({"durable": ("number", 3)}, "it must be a tuple of names"),
        ({"durable": ("number",)}, "Node names 'number' as durable, but has no such attribute; set it in __init__"),
        ({"durable": ("count",), "renamed_attributes": {"count": "number"}}, "use its current name, 'number'"),
        ({"durable": ("role",)}, "Node names 'role' as durable, which the engine keeps anyway"),
        (
            {"durable": ("nubmer",), "__init__": lambda self: setattr(self, "number", 1)},
            "names 'nubmer' as durable, but has no such attribute; did you mean 'number'?",
        ),
        (
            {"__init__": lambda self: setattr(self, "act", lambda: 1)},
            r"Node 'n-1' has a value in self.act that cannot be saved \(.*\); an agent's state must be plain data",
        ),
    ],
)
def test_an_invalid_agent_class_is_rejected(own: dict[str, Any], words: str) -> None:
    with pytest.raises(ScenarioError, match=words):
        Simulation(scenario(make=agent(**own)))


def test_a_checkpoint_names_state_that_cannot_be_saved() -> None:
    def on_start(self: Any) -> None:
        self.file = (one for one in ())

    sim = Simulation(scenario(make=agent(on_start=on_start)))
    sim.run(until=1.0)
    with pytest.raises(ScenarioError, match=r"Node 'n-1' has a value in self\.file that cannot be saved"):
        sim.checkpoint()


@pytest.mark.parametrize("made", [None, 7, Agent, "agent"])
def test_create_must_return_an_agent(made: Any) -> None:
    with pytest.raises(ScenarioError, match=r"plain: create\(\) must return an Agent; it returned .* for 'n-1'"):
        Simulation(scenario(make=lambda: made))


def test_create_must_return_a_new_agent() -> None:
    one = Agent()
    with pytest.raises(ScenarioError, match="returned the same agent twice"):
        Simulation(scenario(make=lambda: one))


def test_an_exception_in_create_is_reported_with_its_location() -> None:
    with pytest.raises(ScenarioError, match=r"create\('n-1', 'node'\) raised ZeroDivisionError: .*\(.*py, line \d+\)"):
        Simulation(scenario(make=lambda: 1 // 0))


@pytest.mark.parametrize(
    ("people", "words"),
    [
        ((), "population\\(\\) is empty"),
        (None, "must return pairs"),
        ("ab", "must return pairs"),
        (("ab",), "must return pairs"),
        ((("a", "b", "c"),), "must return pairs"),
        (((7, "node"),), "7 is not a valid name"),
        ((("a", None),), "None is not a valid name"),
        ((("", "node"),), "'' is not a valid name"),
        (((" a", "node"),), "is not a valid name"),
        ((("a" * 65, "node"),), "is not a valid name"),
        ((("[red]a", "node"),), "is not a valid name"),
        ((("a[/]", "node"),), "is not a valid name"),
        ((("a\\x", "node"),), "is not a valid name"),
        ((("a\x1b[2J", "node"),), "is not a valid name"),
        ((("a\0", "node"),), "is not a valid name"),
        ((("a\nb", "node"),), "is not a valid name"),
        ((("a\u202eb", "node"),), "is not a valid name"),
        ((("a\ud800", "node"),), "is not a valid name"),
        ((("a,b", "node"),), "is not a valid name"),
        ((("a", "no\tde"),), "is not a valid name"),
        ((("a", "node"), ("a", "node")), "two agents called 'a'"),
    ],
)
def test_an_invalid_population_is_rejected(people: Any, words: str) -> None:
    with pytest.raises(ScenarioError, match=words):
        Simulation(scenario(people=people))


@pytest.mark.parametrize(
    ("own", "words"),
    [
        ({"Params": dict}, "Params is .*; it must be a class derived from NetworkParams"),
        ({"name": "a\nb"}, "a scenario needs a name"),
        ({"name": None}, "a scenario needs a name"),
        ({"horizon": 0}, "horizon is 0; it must be a number of seconds above 0"),
        ({"horizon": float("nan")}, "horizon is nan"),
        ({"horizon": property(lambda self: 5.0)}, "assign self.horizon in __init__"),
        ({"metrics": (MetricSpec("x", ""), MetricSpec("x", ""))}, "there are two metrics called 'x'"),
        ({"metrics": ("x",)}, "'x' is not a valid metric"),
        ({"titles": (Title("x", "", bool), Title("x", "", bool))}, "there are two titles called 'x'"),
        ({"misbehaviours": (Misbehaviour("honest", ""),)}, "no misbehaviour can be called 'honest'"),
        ({"invariants": (InvariantSpec("x", "safety", "", "no_such"),)}, "checked by 'no_such', which is not a method"),
        ({"invariants": (InvariantSpec("x", "never", "", "finished"),)}, "of the kind 'never'"),
    ],
)
def test_an_invalid_declaration_is_rejected(own: dict[str, Any], words: str) -> None:
    with pytest.raises(ScenarioError, match=words):
        Simulation(scenario(**own))


def test_a_parameter_without_a_default_is_rejected() -> None:
    class Params(NetworkParams, frozen=True, kw_only=True):
        many: int

    with pytest.raises(ScenarioError, match="the parameter 'many' has no default"):
        Simulation(type("Own", (Plain,), {"Params": Params})(Params(many=1)))


@pytest.mark.parametrize(
    ("found", "words"),
    [
        ({}, "measure\\(\\) returns no 'pace', which is declared as a metric; it returns nothing"),
        ({"paec": 1}, "returns no 'pace', which is declared as a metric; did you mean 'paec'?"),
        (None, "must return a dict of metrics by name, not None"),
        ({"pace": object}, "returns <class 'object'> as 'pace'; a metric is a number, a string, a dict"),
        ({"pace": {"a-01": [1]}}, "as 'pace'; a metric is a number"),
    ],
)
def test_a_metric_that_is_not_measured_is_reported_at_setup(found: Any, words: str) -> None:
    own = {"metrics": (MetricSpec("pace", ""),), "measure": lambda self, sim: found}
    with pytest.raises(ScenarioError, match=words):
        launch(type(scenario(**own)), {}, 0)


def test_an_exception_in_a_command_is_recorded_and_the_run_continues() -> None:
    def run_command(self: Any, sim: Simulation, name: str, args: Any) -> None:
        raise KeyError("gone")

    sim = Simulation(scenario(commands=(CommandSpec("do", (ArgSpec("it", "word"),)),), run_command=run_command))
    sim.run(until=1.0)
    sim.apply("do something")
    assert sim.commands == ["at 1s do something"]
    assert [(one.agent, one.error) for one in sim.failures] == [("", "the command do raised KeyError: 'gone'")]


def test_a_failed_join_gives_an_error_and_changes_nothing() -> None:
    made = []

    def make() -> Agent:
        made.append(1)
        if len(made) > 2:
            raise ValueError("no more")
        return Agent()

    sim = Simulation(scenario(make=make))
    sim.run(until=1.0)
    with pytest.raises(CommandError, match="raised ValueError: no more"):
        sim.apply("join")
    assert len(sim.agents) == 2
    sim.apply("crash n-1")
    sim.apply("restart n-1")
    assert [one.agent for one in sim.failures] == ["n-1"]


def test_the_search_for_a_free_agent_name_is_bounded() -> None:
    sim = Simulation(scenario(next_name=lambda self, role, number: "n-1"))
    sim.run(until=1.0)
    with pytest.raises(CommandError, match=r"next_name\(\) keeps returning 'n-1', which is taken"):
        sim.apply("join")


def test_an_invalid_experiment_is_reported_when_its_file_is_loaded(tmp_path: Any) -> None:
    text = """
from swarmscope import Agent, Experiment, Scenario

class Own(Scenario):
    name = "own"
    title = "Own"
    experiments = (Experiment("try", "Try", "see", {params}, {script}),)

    def population(self):
        return [("a", "node")]

    def create(self, name, role):
        return Agent()
"""
    for number, (params, script, words) in enumerate(
        (
            ('{"nodes": 3}', '""', "own: the experiment 'try': own has no parameter 'nodes'"),
            (
                "{}",
                '"at 1s crsh a"',
                "own: the experiment 'try': its script, line 1, column 7: there is no command 'crsh'",
            ),
        )
    ):
        file = tmp_path / f"own{number}.py"
        file.write_text(text.replace("{params}", params).replace("{script}", script))
        with pytest.raises(ScenarioError, match=words):
            load_file(file)


def test_valid_declarations_are_accepted() -> None:
    class Node(Agent):
        durable = ("number", "vote")
        vote: int

        def __init__(self) -> None:
            self.number = 1

    sim = Simulation(scenario(make=Node, people=(("node 1", "kind of node"), ("größe-ü:1.2", "n"))))
    sim.run(until=1.0)
    sim.apply('crash "node 1"')
    sim.apply('restart "node 1"')
    assert not sim.failures
    assert Experiment("x", "y", "z").script == ""


@pytest.mark.parametrize(
    ("say", "words"),
    [
        (lambda ctx, it: ctx.note("met", who=it), "the note 'met' of n-1 contains a value that cannot be saved"),
        (lambda ctx, it: ctx.send(1, it), "a message of n-1 contains a value that cannot be saved"),
        (lambda ctx, it: ctx.set_timer(it, 5), "a timer of n-1 contains a value that cannot be saved"),
    ],
)
def test_a_checkpoint_names_a_payload_that_cannot_be_saved(say: Callable[..., Any], words: str) -> None:
    sim = Simulation(scenario())
    say(sim.agent(0).ctx, lambda: None)
    with pytest.raises(ScenarioError, match=rf"^plain: {words} \(.*\); it must be plain data$"):
        sim.checkpoint()


@pytest.mark.parametrize(
    "act",
    [
        lambda sim: sim.run(until=9.0), lambda sim: sim.step(), lambda sim: sim.apply("crash n-2"),
        lambda sim: sim.apply("at 5s heal"), lambda sim: sim.schedule("heal"), lambda sim: sim.restore(None),
    ],
)  # fmt: skip
def test_scenario_code_cannot_run_or_command_its_own_simulation(act: Callable[[Simulation], None]) -> None:
    def on_message(self: Agent, sender: int, message: Any) -> None:
        act(world_of(self))

    own = {"commands": (CommandSpec("do"),), "run_command": lambda self, sim, name, args: act(sim)}
    sim = Simulation(scenario(make=agent(on_message=on_message), **own))
    sim.agent(1).ctx.send(0, "hi")
    sim.agent(0).ctx.send(1, "hi")
    sim.run(until=1.0)
    assert sorted(one.agent for one in sim.failures) == ["n-1", "n-2"]
    assert "scenario code cannot run, command or restore its own simulation" in sim.failures[0].error
    with pytest.raises(CommandError, match=r"^scenario code cannot run, command or restore its own simulation"):
        sim.apply("do")
    assert (sim.events, sim.commands, sim.pending) == (4, [], [])
    with pytest.raises(StateError, match=r"or an experiment's script$"):
        Simulation(scenario(begin=lambda self, sim: act(sim)))


def leaves(*_: Any) -> Any:
    sys.exit()


@pytest.mark.parametrize("method", ["population", "create", "begin", "finished", "measure"])
def test_system_exit_in_a_scenario_method_gives_an_error(method: str) -> None:
    with pytest.raises(ScenarioError, match=rf"^plain: {method}\(.*\) raised SystemExit \(test_validation.py, line"):
        assert simulate(type(scenario(**{method: leaves}))).metrics()


@pytest.mark.parametrize("raises", [leaves, lambda *_: {}["x"]])
def test_a_command_is_refused_if_code_that_it_needs_raises(raises: Callable[..., Any]) -> None:
    titles = (Title("boss", "", raises),)
    own = {"titles": titles, "newcomer": raises, "agent_row": raises}
    sim = Simulation(scenario(**own))
    sim.run(until=1.0)
    before = sim.events, sim.digest
    for command, what in (("crash boss", "the title boss"), ("join", "newcomer()"), ("crash state:up", "agent_row()")):
        with pytest.raises(CommandError, match=rf"^plain: {re.escape(what)} raised (SystemExit|KeyError)"):
            sim.apply(command)
    assert (sim.events, sim.digest, sim.commands) == (*before, [])


@pytest.mark.integration
def test_a_partial_join_is_recorded_as_a_command_and_a_failure() -> None:
    def next_name(self: Any, role: str, number: int) -> str:
        return f"n-{min(number, 4)}"

    sim = Simulation(scenario(next_name=next_name))
    sim.run(until=1.0)
    sim.apply("join 5")
    assert (len(sim.agents), sim.commands) == (4, ["at 1s join 5"])
    assert [one.error for one in sim.failures] == [
        "only 2 of 5 could join: plain: next_name() keeps returning 'n-4', which is taken"
    ]


def test_an_exception_in_finished_fails_no_agent() -> None:
    def finished(self: Any, sim: Simulation) -> str:
        return "" if sim.events < 2 else {}["x"]

    sim = Simulation(scenario(finished=finished))
    with pytest.raises(ScenarioError, match=r"^plain: finished\(\) raised KeyError: 'x' \(test_validation.py, line"):
        sim.finish()
    assert sim.events == 2
    assert not sim.failures and len(sim.alive()) == 2


@pytest.mark.parametrize("found", [True, 7, ["x"]])
def test_finished_must_return_a_string(found: Any) -> None:
    with pytest.raises(ScenarioError, match=r"finished\(\) raised TypeError: it must return why the run is over"):
        Simulation(scenario(finished=lambda self, sim: found)).finish()
    assert Simulation(scenario(finished=lambda self, sim: None)).over == ""


@pytest.mark.parametrize("found", [True, False, 0, ["a-01"], KeyError("x")])
@pytest.mark.parametrize("kind", ["safety", "liveness"])
def test_a_check_that_returns_no_string_counts_as_violated(kind: Any, found: Any) -> None:
    own = {"invariants": (InvariantSpec("x", kind, "", "check"),), "check": lambda *_: found}
    sim = Simulation(scenario(**own))
    sim.run()
    (report,) = sim.invariants()
    assert not report["holds"]
    assert "the check raised TypeError: it must return a description of the violation" in report["detail"]
    json.dumps(report)


@pytest.mark.parametrize("kind", ["safety", "liveness"])
def test_system_exit_in_a_check_counts_as_an_exception(kind: Any) -> None:
    sim = Simulation(scenario(invariants=(InvariantSpec("x", kind, "", "check"),), check=leaves))
    sim.run()
    assert "the check raised SystemExit" in sim.invariants()[0]["detail"]


@pytest.mark.parametrize(
    ("step", "words"),
    [
        ("crash it", "step 1 is 'crash it'; write Step("),
        (Step("", "Crash it."), "step 1: its goal is ''; it must be a string"),
        (Step("it dies", None), "step 1: its text is None; it must be a string"),
        (Step("it dies", "Crash it.", look="sky"), "its look is 'sky'; it can be agents, messages, stage"),
        (Step("it dies", "Crash it.", command="crush n-1"), "there is no command 'crush'"),
        (Step("it dies", "Crash it.", ask=Question("Who?", {"n-1": "n-1 crashed"})), "its ask is not a question"),
        (Step("it dies", "Crash it.", ask=Question("Who?", ("n-1", "n-2"))), "is not a question"),
    ],
)
def test_an_invalid_tutorial_step_is_rejected(step: Any, words: str) -> None:
    kind = type(scenario(experiments=(Experiment("dies", "It dies", "Who decides?", steps=(step,)),)))
    with pytest.raises(ScenarioError, match=re.escape(words)) as raised:
        check_experiments(kind)
    assert str(raised.value).startswith("plain: the experiment 'dies': ")
