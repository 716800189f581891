"""An author's own attributes, fields, metrics and commands keep working whatever their names."""

import ast
import json
import re
from pathlib import Path

import pytest

from engine.base.errors import ScenarioError
from engine.declarations.authoring.members import RUN_DECLARATIONS, base_members
from engine.views.framing import Framer
from swarmscope import Agent, Message, Note, Role, Scenario, command, counter, liveness, metric, simulate
from tests.support.paths import ROOT

MEMBERS = base_members(Scenario)
FREE_NAMES = [name for name in MEMBERS if name not in ("name", "title", "Params") and not name.startswith("_")]
SCREEN_DECLARATIONS = [name for name, one in MEMBERS.items() if one.is_declaration and name not in RUN_DECLARATIONS]


class Job(Message):
    rule: str = "first come, first served"
    but: int = 1


class Done(Note):
    rule: str
    items: int = 2
    keys: int = 3
    mark: int = 4
    sentence: int = 5
    event_text = "{who} used {rule} for {items} items."
    key_event = "! mark {mark}"


class Worker(Agent):
    def __init__(self, params):
        self.parts, self.responses = ["wheel"], {}

    def on_start(self):
        self.ctx.broadcast(Job())

    def on_job(self, sender, job):
        self.responses[sender] = job.rule
        self.ctx.note(Done(job.rule))


class Jobs(Scenario):
    """Each of three workers does a job for both others."""

    name, title = "jobs", "Jobs"
    roles = (Role("w{}", Worker, 3),)

    @liveness
    def answered(self, sim):
        """Every worker gets a job."""
        return "" if all(one.responses for one in sim.agents[1:]) else "a worker is idle"


@pytest.fixture(autouse=True)
def _work_in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def jobs(*bases, **members):
    return type("Mine", (*bases, Jobs), {"__module__": __name__, **members})


def test_names_that_later_members_may_take_stay_the_authors():
    class Mine(Jobs):
        parts = ("left", "right")
        commentary = "none"

        def __init__(self, params):
            super().__init__(params)
            self.responses = [1, 2]

    sim = simulate(Mine, script="at 1s crash w1\nat 2s restart w1", until=3, strict=True)
    assert (sim.scenario.parts, sim.scenario.commentary, sim.scenario.responses) == (("left", "right"), "none", [1, 2])
    assert (sim.agents[1].parts, sim.agents[1].responses) == (["wheel"], {0: Job().rule, 2: Job().rule})


@pytest.mark.integration
def test_the_fields_of_a_note_may_be_named_like_its_methods(run_cli):
    Path("mine.py").write_text(f"from {__name__} import Jobs\nclass Mine(Jobs):\n    pass\n", "utf-8")
    run_cli("run ./mine.py --until 1 --trace trace.jsonl --record run.swarm")
    notes = [json.loads(line)["note"] for line in Path("trace.jsonl").read_bytes().splitlines()]
    assert {"rule": Job().rule, "items": 2, "keys": 3, "mark": 4, "sentence": 5} in notes
    assert "used first come, first served for 2 items" in Path("run.swarm").read_text("utf-8")
    run_cli("export run.swarm --scenario ./mine.py --to svg")


@pytest.mark.integration
@pytest.mark.parametrize("name", FREE_NAMES)
def test_a_metric_may_be_named_like_any_member(name):
    kind = jobs(**{name: counter(Done, "finished jobs")})
    sim = simulate(type("Child", (kind,), {"__module__": __name__}), until=1, strict=True)
    assert (sim.metrics(), sim.warnings) == ({name: 6}, ())
    assert [row.name for row in Framer(sim).metrics()] == [name]
    assert sim.digest == simulate(Jobs, until=1).digest


@pytest.mark.parametrize("name", ["begin", "commands", "create", "finished", "phases", "sample"])
def test_a_command_may_be_named_like_a_member(name):
    def add(self, sim):
        """add a part"""
        sim.agents[0].parts.append(name)

    add.__name__ = name
    sim = simulate(jobs(**{name: command(name)(add)}), script=f"at 1s {name}", until=2, strict=True)
    assert sim.agents[0].parts == ["wheel", name]


class Shares(Jobs):
    finished = counter(Done, "finished jobs")

    @metric()
    def each(self, sim):
        """finished jobs per worker"""
        return self.finished(sim) / 3

    def result_tables(self, sim):
        return {"totals": [{"jobs": self.finished(sim)}]}


def test_the_authors_methods_reach_such_a_metric_by_its_name():
    sim = simulate(Shares, until=1)
    assert sim.metrics() == {"finished": 6, "each": 2}
    assert sim.scenario.result_tables(sim) == {"totals": [{"jobs": 6}]}
    assert sim.now == 1_000_000  # the count did not end the run


def test_such_a_metric_can_be_overridden_or_come_from_a_mixin():
    class Child(Shares):
        def finished(self, sim):
            return 9

    class Counted:
        states = counter(Done, "finished jobs")

    assert simulate(Child, until=1).metrics() == {"finished": 9, "each": 3}
    assert simulate(jobs(Counted), until=1).metrics() == {"states": 6}


def test_such_a_metric_leaves_an_inherited_hook_in_effect():
    class Short(Jobs):
        def finished(self, sim):
            return "enough"

    class Child(Short):
        finished = counter(Done, "finished jobs")

    sim = simulate(Child)
    assert (sim.scenario.finished(sim), sim.metrics()) == ("enough", {"finished": 0})


@pytest.mark.integration
def test_an_attribute_of_the_instance_declares_nothing(run_cli):
    assignments = "".join(
        [f"        self.{name} = 3\n        assert self.{name} == 3\n" for name in SCREEN_DECLARATIONS]
    )
    start = "class Mine(Jobs):\n    def __init__(self, params):\n        super().__init__(params)\n"
    Path("mine.py").write_text(f"from {__name__} import Jobs\n{start}{assignments}", "utf-8")
    assert not run_cli("run ./mine.py --until 1 --strict --record run.swarm").err
    run_cli("export run.swarm --scenario ./mine.py --to svg")
    run_cli("analyze run.swarm --scenario ./mine.py")


@pytest.mark.integration
def test_the_source_reads_no_declaration_from_a_runs_scenario():
    reads = [
        f"{path.relative_to(ROOT)}:{node.lineno}"
        for package in ("app", "engine", "scenarios", "widgets")
        for path in (ROOT / package).rglob("*.py")
        if ".scenario." in (source := path.read_text("utf-8"))
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.Attribute)
        and node.attr in SCREEN_DECLARATIONS
        and re.search(r"(sim|runs?)\.scenario$", ast.unparse(node.value))
    ]
    assert not reads, "write type(sim.scenario).NAME, because an instance may have its own attribute of that name"


def test_a_declaration_that_only_the_instance_has_gets_a_warning():
    class Mine(Jobs):
        def __init__(self, params):
            super().__init__(params)
            self.default_speed = 0.1

    with pytest.warns(UserWarning, match="self.default_speed of Mine has no effect; set default_speed in the class"):
        simulate(Mine, until=1)


@pytest.mark.parametrize(
    ("base", "line", "advice"),
    [
        ("Scenario", 'liars = {"worker": 1}', "Use max_byzantine,"),
        ("Scenario", "liars = 1", "Use max_byzantine,"),
        ("Scenario", "pace = 0.5", "Use default_speed,"),
        ("Scenario", 'teaches = "how"', "Use description,"),
        ("Scenario", 'def node_look(self, sim, agent): return "plain", ""', "Use node_style,"),
        ("Scenario", "def landmark(self, sim, note): pass", "Use key_event,"),
        ("Scenario", 'def over(self, sim): return ""', "Use finished,"),
        ("Scenario", "phases = 3", "it must be tuple[str, ...], not 3"),
        ("Note", 'tells = "{who} won."', "Use event_text,"),
        ("Note", 'landmark = "! won"', "Use key_event,"),
        ("Note", 'def says(self): return ""', "Use get_event_text,"),
        ("Agent", 'shown_as = {"agent": "leader"}', "Use display = AgentDisplay(formats=…),"),
    ],
)
def test_a_removed_name_or_a_wrong_type_is_an_error_at_its_line(base, line, advice, run_cli):
    source = f'from swarmscope import *\n\nclass Mine({base}):\n    """Mine."""\n\n    {line}\n'
    Path("mine.py").write_text(source, "utf-8")
    [error] = run_cli("run ./mine.py", 2).err.splitlines()
    assert error.startswith("swarmscope: mine.py, line 6: Mine.") and advice in error


def test_a_removed_name_is_an_error_in_a_program_too():
    with pytest.raises(ScenarioError, match=r"test_own_names.py, line \d+: Old.tells was removed"):

        class Old(Note):
            tells = "{who} won."


def test_a_removed_name_is_free_on_other_classes_and_for_fields_metrics_and_helpers():
    class Gossip(Note):
        tells: int
        landmark: str = "tower"
        pace = 2

    class Runner(Worker):
        pace, liars, tells = 2, (), ""

    class Mine(Jobs):
        roles = (Role("w{}", Runner, 3),)
        liars = counter(Done, "finished jobs")
        shown_as = "a race"

        def over(self, count, total):
            return count / total

        @metric()
        def pace(self, sim):
            """jobs per worker"""
            return self.over(self.liars(sim), 3)

    assert simulate(Mine, until=1, strict=True).metrics() == {"liars": 6, "pace": 2}
    assert Gossip(1).landmark == "tower"
