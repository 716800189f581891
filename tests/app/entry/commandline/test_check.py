"""`swarmscope check`: each check passes a correct scenario and detects a planted bug."""

import json
import re
from collections.abc import Callable

import pytest

from app.base.recovery import watchdog
from app.entry.commandline.check import checks, determinism, faults, texts
from app.entry.commandline.check.checks import CHECKS, Check
from app.entry.commandline.check.subject import Subject
from app.entry.commandline.cli import main
from app.ui.screens.help.scenario_sections import Topic, reference_section
from engine.declarations.agent import HANDLERS
from scenarios.registry import find
from swarmscope import Agent, Role, Scenario
from tests.support.endless_loop import ENDLESS_LOOP
from tests.support.spawning import Delegation

SOUND = '''\
"""Agents that pass words around."""

from typing import Annotated

from swarmscope import Agent, Experiment, InvariantSpec, MetricSpec, NetworkParams, Scenario, Step, param, world_of
from swarmscope import FaultToTry, Guide

SEEN = []


class Params(NetworkParams, frozen=True, kw_only=True):
    agents: Annotated[int, param("how many agents", low=2, high=1000)] = 5


class Speaker(Agent):
    durable = ("heard",)

    def __init__(self):
        self.heard = 0

    def on_start(self):
        self.say(["once", "upon", "a", "time"])

    def on_message(self, sender, message):
        self.heard += 1
        self.say(message)

    def say(self, words):
        self.ctx.note("said", loud=False)
        self.ctx.send(self.rng.below(self.ctx.agents_so_far), words)


class Words(Scenario):
    name = "words"
    title = "Words"
    description = "How words go around."
    Params = Params
    metrics = (MetricSpec("heard", "words heard"),)
    invariants = (InvariantSpec("calm", "safety", "nobody is loud", "too_loud", on="said"),)
    experiments = (Experiment("hear", "Hear", "", steps=(Step("words", "", "heard >= 9", "{heard} were heard."),)),)
    guide = Guide(faults=(FaultToTry("Lose everything", "loss 100%", "The agents fall silent.", stops="said"),))

    def population(self):
        return [(f"s-{i + 1}", "speaker") for i in range(self.params.agents)]

    def create(self, name, role):
        return Speaker()

    def measure(self, sim):
        return {"heard": sum(agent.heard for agent in sim.agents)}

    def too_loud(self, sim, note, memory):
        return "it was loud" if note.data["loud"] else ""
'''

SAYS = "        self.say(message)"
MISTAKES = {
    "tours": ("heard >= 9", "heard < 0", "does not complete"),
    "guide": ("loss 100%", "loss 0%", "'loss 0%' does not stop 'said'"),
    "explained": ('"words heard"', '""', "the metric heard has no help"),
    "displays": ('    durable =', '    from swarmscope import AgentDisplay, Field\n'
                 '    display = AgentDisplay(Field("herd", "words heard"))\n    durable =', "did you mean 'heard'?"),
    "undisturbed": ("loud=False", "loud=self.heard > 9", "the invariant calm is broken at"),
    "repeatable": (SAYS, "        self.say(sorted({'a', 'b', 'c', 'd'}, key=hash))\n        "
                   "self.ctx.set_timer('x', hash('x') % 999)", "run in another process; avoid `hash()`"),
    "checkpoints": (SAYS, f"        SEEN.append(1)\n        if len(SEEN) % 7:\n    {SAYS}",
                    "the events differ when the run is"),
    "looking": ("    def too_loud", "    def agent_row(self, sim, agent):\n        sim.agents[0].heard += 1\n"
                "        return super().agent_row(sim, agent)\n\n    def too_loud",
                "the metric heard differs when the run is displayed"),
    "messages": (SAYS, f"        message.append('more')\n{SAYS}", "modifies a list in flight"),
    "topologies": ("self.rng.below(self.ctx.agents_so_far)", "self.ctx.neighbours[3]", "raises IndexError"),
    "sizes": ("self.heard += 1", "self.heard += 1 // (self.ctx.agents_so_far - 2)", "raises ZeroDivisionError"),
    "faults": ("    def say(", "    def on_restart(self):\n        self.lost\n\n    def say(", "raises AttributeError"),
    "safety": ("loud=False", "loud=world_of(self).lifecycle.is_down(0)", "the invariant calm is broken at"),
    "responses": ("    def population", "    from swarmscope import Note, Response, StopAt, Stories\n"
                  "    stories = Stories((Response(StopAt(Note, '{word}')),))\n\n    def population",
                  "has the placeholder {word}, which the note lacks"),
    "invariants": ('on="said"', 'on="says"', "listens for 'says' notes, which never occur"),
}  # fmt: skip
Write = Callable[[str, str], str]


@pytest.mark.integration
@pytest.mark.parametrize("check", CHECKS, ids=lambda check: check.name)
def test_each_check_passes_correct_code_and_detects_its_bug(check: Check, write: Write) -> None:
    sound = write("sound.py", SOUND)
    assert check.find(Subject(sound, find(sound), {})) is None
    right, wrong, words = MISTAKES[check.name]
    assert right in SOUND
    mistaken = write("mistaken.py", SOUND.replace(right, wrong))
    problem = check.find(Subject(mistaken, find(mistaken), {}))
    assert problem is not None and words in problem.description


@pytest.mark.integration
def test_a_reported_script_reproduces_the_problem(write: Write, capsys: pytest.CaptureFixture[str]) -> None:
    right, wrong, _ = MISTAKES["faults"]
    file = write("mistaken.py", SOUND.replace(right, wrong))
    assert main(["check", file, "-p", "agents=3", "--json"]) == 1
    checks = {one["name"]: one for one in json.loads(capsys.readouterr().out)["checks"]}
    assert [name for name, one in checks.items() if not one["passed"]] == ["faults"]
    found = checks["faults"]
    script = write("faults.txt", "\n".join(found["script"]))
    assert main(["run", file, "-p", "agents=3", "--seed", str(found["seed"]), "--script", script, "--json"]) == 1
    [failure, *_] = json.loads(capsys.readouterr().out)["failed"]
    assert "AttributeError" in failure["error"]


ROUTINE_CUE = (
    SOUND.replace("FaultToTry, Guide", "FaultToTry, Guide, Note, Response, StopAt, Stories")
    .replace("SEEN = []", "class Heard(Note):\n    pass")
    .replace(SAYS, f"        self.ctx.note(Heard())\n{SAYS}")
    .replace("    guide = ", "    stories = Stories((Response(StopAt(Heard, 'It hears.')),))\n    guide = ")
)


@pytest.mark.integration
def test_a_mistake_in_a_response_is_reported_without_a_demo_preset(write: Write) -> None:
    file = write("routine.py", ROUTINE_CUE)
    problem = texts.check_responses(Subject(file, find(file), {}))
    assert problem is not None and "also occurs without faults" in problem.description


@pytest.mark.integration
@pytest.mark.parametrize("name", ["guide", "responses"])
def test_a_problem_of_the_demo_names_the_parameters_of_the_demo(name: str, write: Write) -> None:
    right, wrong, _ = MISTAKES[name]
    source = SOUND.replace(right, wrong).replace("    guide = ", "    presets = {'demo': {'agents': 3}}\n    guide = ")
    file = write("mistaken.py", source)
    [one] = [one for one in CHECKS if one.name == name]
    problem = one.find(Subject(file, find(file), {}))
    assert problem is not None and problem.params == {"agents": 3}


@pytest.mark.integration
@pytest.mark.parametrize(("name", "seed", "params"), [("tours", 4, {"agents": 6}), ("looking", 2, {"agents": 3})])
def test_a_problem_names_the_seed_and_the_parameters_of_its_run(name, seed, params, write: Write) -> None:
    right, wrong, _ = MISTAKES[name]
    source = SOUND.replace(right, wrong).replace("steps=(", "seed=4, params={'agents': 6}, steps=(")
    file = write("mistaken.py", source)
    [one] = [one for one in CHECKS if one.name == name]
    problem = one.find(Subject(file, find(file), {"agents": 3}, 2))
    assert problem is not None and (problem.seed, problem.params) == (seed, params)


@pytest.mark.integration
@pytest.mark.parametrize("name", ["tours", "guide"])
def test_a_check_with_runs_of_its_own_tells_the_watchdog_that_it_is_not_stuck(name: str, write: Write) -> None:
    file = write("sound.py", SOUND)
    [one] = [one for one in CHECKS if one.name == name]
    before = watchdog._progress_reports
    assert one.find(Subject(file, find(file), {})) is None
    assert watchdog._progress_reports > before


@pytest.mark.integration
@pytest.mark.parametrize(("rule", "problem"), [("params.agentz", "raises AttributeError"), ("3", "returns 3")])
def test_a_mistake_in_the_rule_of_a_message_is_reported_and_leaves_the_help_usable(rule, problem, write) -> None:
    declarations = f"""
class Word(Message):
    display = MessageDisplay("word", rule=lambda params: {rule})

ROUTE = Sends("speaker", "speaker", Word)
"""
    source = (
        SOUND.replace("FaultToTry, Guide", "FaultToTry, Guide, Message, MessageDisplay, ProtocolSpec, Sends")
        .replace("SEEN = []", declarations)
        .replace(
            "    guide = ", "    protocol_spec = ProtocolSpec('w', Sends('speaker', 'speaker', Word))\n    guide = "
        )
    )
    file = write("ruled.py", source)
    subject = Subject(file, find(file), {})
    assert reference_section(Topic(subject.kind, [subject.start_run()], "")).blocks
    found = texts.check_displays(subject)
    assert found is not None and f"the rule in the display of Word {problem}" in found.description


@pytest.mark.integration
def test_an_infinite_loop_is_reported_and_ends_the_checks(write: Write, capsys: pytest.CaptureFixture[str]) -> None:
    file = write("circle.py", SOUND.replace("        self.heard += 1\n", f"        {ENDLESS_LOOP}\n"))
    assert main(["check", file, "--json"]) == 1
    *_, last = json.loads(capsys.readouterr().out)["checks"]
    assert last["name"] == "undisturbed"
    assert "is stuck in event" in last["problem"]


def test_a_loop_in_a_check_with_runs_of_its_own_blames_no_agent_of_an_earlier_run(write: Write) -> None:
    def get_stuck(subject):
        raise watchdog.FatalStuckError

    file = write("sound.py", SOUND)
    chosen = [one for one in CHECKS if one.name == "undisturbed"] + [Check("stuck", "it ends", get_stuck)]
    *_, (_, problem) = checks.run_checks(Subject(file, find(file), {}), chosen)
    assert problem.description == "the scenario's code is stuck; look for an infinite loop"


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    ("name", "present", "absent"),
    [
        ("tours", "experiments = ", "# "),
        ("guide", "guide = ", "# "),
        ("invariants", "invariants = ", "# "),
        ("sizes", "range(self.params.agents)", "range(3)"),
    ],
)
def test_a_check_with_nothing_to_test_is_listed_only_in_json(name, present, absent, write, capsys, monkeypatch):
    [optional] = [one for one in CHECKS if one.name == name]
    monkeypatch.setattr(checks, "CHECKS", (optional,))
    main(["check", write("whole.py", SOUND)])
    assert f"✓ {optional.promise}" in capsys.readouterr().out

    file = write("bare.py", SOUND.replace(present, absent))
    assert main(["check", file]) == 0
    assert optional.promise not in capsys.readouterr().out
    main(["check", file, "--json"])
    assert [(one["name"], one["passed"]) for one in json.loads(capsys.readouterr().out)["checks"]] == [(name, True)]


def test_two_runs_side_by_side_are_not_checked(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["check", "finality"]) == 2
    assert "check each of its scenarios separately" in capsys.readouterr().err


@pytest.mark.integration
def test_no_agent_joins_a_role_that_starts_with_none(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(faults, "FAULT_RUNS", 10)
    assert faults.check_faults(Subject("spawning", Delegation, {})) is None
    monkeypatch.setattr(faults, "joins_empty_role", lambda sim: False)
    assert faults.check_faults(Subject("spawning", Delegation, {})) is not None


class Head(Agent):
    pass


class Member(Agent):
    pass


@pytest.mark.integration
@pytest.mark.parametrize(
    ("unsafe", "excluded", "kept"),
    [
        (("leave",), "leave", "join"),
        (("join", "skew"), "join|skew", "leave"),
        (("crash role:head",), "crash head", "crash m"),
        (("down>0 role:member",), "crash m", "crash head"),
        (("freeze loss=0",), "freeze", "crash"),
        (("freeze loss=0.5", "slow"), "slow", "freeze"),
    ],
)
def test_the_faults_that_a_scenario_excludes_are_not_injected(monkeypatch, unsafe, excluded, kept):
    class Group(Scenario):
        name, title = "group", "Group"
        roles = (Role("head", Head, 1), Role("m{}", Member, 2))

    monkeypatch.setattr(Group, "unsafe", unsafe)
    monkeypatch.setattr(faults, "FAULT_RUNS", 6)
    runs = faults.run_with_random_faults(Subject("group", Group, {}))
    commands = "\n".join(line for _, script in runs for line in script)
    assert re.search(kept, commands) and not re.search(excluded, commands)


POSITIONAL_ROWS = """
from swarmscope import Agent, AgentRow, Column, Role, Scenario

class Rows(Scenario):
    name = "rows"
    title = "Rows"
    roles = (Role("a{}", Agent, count=2),)
    columns = (Column("x", "x"), Column("y", "y"))

    def agent_row(self, sim, agent):
        return AgentRow(agent.id, agent.name, agent.role, sim.health(agent.id), "idle", ("1",) * CELLS)
"""


@pytest.mark.parametrize(("cells", "warnings"), [(1, 1), (2, 0), (3, 1)])
def test_a_row_with_more_or_fewer_cells_than_columns_is_a_warning(cells, warnings, write, capsys, monkeypatch):
    monkeypatch.setattr(checks, "CHECKS", [one for one in CHECKS if one.find is determinism.check_views])
    assert main(["check", str(write("rows.py", POSITIONAL_ROWS.replace("CELLS", str(cells))))]) == 0
    assert len(re.findall(rf"warning: .* {cells} cells? for 2 columns", capsys.readouterr().err)) == warnings


REQUESTS = """
from msgspec import Struct
from swarmscope import Agent, Field, Message, MessageDisplay, Note, NoteDisplay, Role, Scenario

class Command(Struct, frozen=True):
    serial: int
    client: int
    DECLARATION

class Ask(Message):
    command: Command
    commands: tuple[Command, ...]
    clients: tuple[int, ...]
    display = MessageDisplay("Ask", FIELDS about="TEMPLATE")

class Asked(Note):
    serial: int
    display = NoteDisplay(about="request {serial} of {who}")

class Client(Agent):
    def on_start(self):
        self.ctx.note(Asked(1))
        self.ctx.broadcast(Ask(Command(1, self.id), (Command(7, self.id), Command(1, self.id)), (self.id,)))

    def on_ask(self, sender, message):
        pass

class Requests(Scenario):
    name, title = "requests", "Requests"
    roles = (Role("c-{}", Client, count=2),)
"""
CLIENT_FIELD = 'display = MessageDisplay("Command", Field("client", "who asks", format="agent"))'


@pytest.fixture
def item_warnings(write, capsys, monkeypatch):
    """Return a function that checks the displays of `REQUESTS`, which must pass, and returns the warnings."""
    monkeypatch.setattr(checks, "CHECKS", [one for one in CHECKS if one.find is texts.check_displays])

    def run(template, declaration="", fields=""):
        source = REQUESTS.replace("TEMPLATE", template).replace("DECLARATION", declaration).replace("FIELDS", fields)
        assert main(["check", str(write("asking.py", source))]) == 0
        return [" ".join(text.split()) for text in capsys.readouterr().err.split("warning: ")[1:]]

    return run


@pytest.mark.parametrize("path", ["command", "commands"])
def test_an_item_with_the_number_of_an_agent_is_a_warning(path, item_warnings):
    template = f"request {{{path}.serial}} of {{{path}.client}}"
    assert item_warnings(template) == [
        f"{{{path}.client}} in the template '{template}' of Ask gives an agent's number, so 'request 1 of 0' and "
        "'request 1 of c-1' of Asked have separate histories; "
        'add Field("client", MEANING, format="agent") to a MessageDisplay in Command.display'
    ]


@pytest.mark.parametrize(
    ("template", "declaration", "fields"),
    [
        ("request {command.serial} of {command.client}", CLIENT_FIELD, ""),
        ("request {commands.serial} of {commands.client}", CLIENT_FIELD, ""),
        ("request {command.serial} of {clients}", "", 'Field("clients", "who asks", format="agent"),'),
        ("request {command.serial} of {who}", "", ""),
        ("slot {command.client}", "", ""),
    ],
)
def test_an_item_with_one_name_is_not_a_warning(template, declaration, fields, item_warnings):
    assert item_warnings(template, declaration, fields) == []


@pytest.mark.integration
def test_an_error_in_a_view_under_faults_fails_only_the_check_of_views(write: Write) -> None:
    view = "    def agent_row(self, sim, agent):\n        1 / (not sim.lifecycle.is_down(agent.id))\n\n"
    file = write("view.py", SOUND.replace("    def too_loud", f"{view}    def too_loud"))
    chosen = [one for one in CHECKS if one.name in ("looking", "faults", "safety", "invariants")]
    results = checks.run_checks(Subject(file, find(file), {}), chosen)
    assert [one.name for one, problem in results if problem] == ["looking"]


GREETING = '''\
import swarmscope


class {name}(swarmscope.Message):
    pass


class Peer(swarmscope.Agent):
    def on_start(self):
        self.ctx.broadcast({name}())

    def {handler}(self, sender, message):
        pass


class Greeting(swarmscope.Scenario):
    """Each peer greets the other."""

    name, title = "greeting", "Greeting"
    roles = (swarmscope.Role("p{{}}", Peer, 2),)
'''


@pytest.mark.integration
@pytest.mark.parametrize("handler", sorted(HANDLERS - {"on_message"} | {"on_hello"}))
def test_a_message_class_with_the_name_of_a_hook_is_asked_to_change_it(handler, tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(checks, "CHECKS", [check for check in CHECKS if check.name == "undisturbed"])
    name, path = handler.removeprefix("on_").title().replace("_", ""), tmp_path / "greeting.py"
    path.write_text(GREETING.format(name=name, handler=handler), "utf-8")
    status, output = main(["check", str(path)]), " ".join("".join(capsys.readouterr()).split())
    if name in ("Crash", "Misbehave", "Restart", "Start", "Timer"):
        assert status != 0 and f"no message class can be called {name}" in output
    else:
        assert status == 0 and (f"rename the message class {name} " in output) == (name != "Hello")
