"""An option of `play` changes only what it names, and the options that a command prints give `play` the same run."""

import json
import re
import shlex
from pathlib import Path

import pytest

from app.base.reports.run_options import repeat_options
from app.entry.commandline.check.report import format_check_result
from app.runs.links.reader import read_link
from app.runs.live.session import play_command_for
from engine.declarations.params import named_values, read_params
from scenarios.registry import SCENARIOS, find
from tests.support.cli import command_error, command_output
from tests.support.examples import RELAY

pytestmark = pytest.mark.integration

DEFINITION = '{"StartAt": "Done", "States": {"Done": {"Type": "Succeed"}}}'


def values_of(session):
    return named_values(read_params(find(session.scenario).Params, session.params))


@pytest.fixture
def play(capsys, screen, tmp_path, monkeypatch):
    """Return a function that runs `play` with some arguments up to the screen, and returns the session."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "200")

    def session_of(arguments):
        command_output(capsys, "play", *shlex.split(arguments.removeprefix("swarmscope play ")))
        return screen.pop()[0]

    return session_of


@pytest.fixture
def run(capsys):
    """Return a function that gives the value of every parameter in `run` with some arguments."""
    return lambda text: json.loads(command_output(capsys, "run", *shlex.split(text), "--events=0", "--json"))["params"]


@pytest.fixture(params=[{}, {"defaults": {"laps": 3, "agents": 5}}], ids=["demo", "own-defaults"])
def mine(request, write):
    """Return a user's scenario with a demo, and in one case with a preset `defaults` of its own."""
    presets = {"demo": {"agents": 6, "laps": 2}, **request.param}
    return shlex.quote(write("mine.py", RELAY.replace("    horizon =", f"    presets = {presets}\n    horizon =")))


@pytest.mark.parametrize("name", SCENARIOS)
def test_a_seed_or_a_parameter_changes_only_itself_as_in_a_link(play, name):
    demo = values_of(play(name))
    assert demo != values_of(play(f"{name} --preset defaults")) == named_values(read_params(find(name).Params, {}))
    assert values_of(play(f"{name} --seed 7")) == demo
    changed = values_of(play(f"{name} --seed 7 -p loss=0.01"))
    assert changed == {**demo, "loss": 0.01} == values_of(read_link(f"#{name}?seed=7&loss=0.01"))


def test_narration_tells_the_demo(capsys, monkeypatch):
    monkeypatch.setattr("app.entry.commandline.line_reader.LineReader.read_lines", lambda *_: [])
    assert "with 16 agents" in command_output(capsys, "play", "gossip", "--narrate", "--until", "0")


def test_serve_starts_from_the_demo_too(capsys, play, monkeypatch):
    pytest.importorskip("textual_serve")
    offers = []
    monkeypatch.setattr("app.entry.serve.server.Server", lambda _site, offer, _limit: offers.append(offer))
    monkeypatch.setattr("app.entry.serve.server.serve", lambda *_: 0)
    command_output(capsys, "serve", "gossip", "--seed", "7", "-p", "fanout=2")
    assert values_of(offers[0].session) == {**values_of(play("gossip")), "fanout": 2}


@pytest.mark.parametrize(
    "arguments",
    [
        "voting -p 'profile=A>B:2; B>A:1' -p rule=borda",
        "auction -p stated_costs=3,4",
        "market -p values=120,90 -p costs=40,80",
        "negotiation -p capacity=12 -p demands=1,5,9",
        "blackboard -p problem=identification -p evidence=A,A,B",
        "security -p mode=mpc -p inputs=30,50,20",
        "scheduling -p tasks=tasks.csv",
        "gossip -p agents=3 -p topology=links.txt",
        "workflow -p definition=done.json",
        f"workflow -p 'definition={DEFINITION}'",
        "done.json --seed 7",
    ],
)
def test_an_input_of_the_user_runs_without_the_demo(play, arguments):
    Path("tasks.csv").write_text("size\n1\n2\n", encoding="utf-8")
    Path("links.txt").write_text("a-01 a-02\na-02 a-03\n", encoding="utf-8")
    Path("done.json").write_text(DEFINITION, encoding="utf-8")
    assert values_of(play(arguments)) == values_of(play(f"{arguments} --preset defaults"))


def test_a_definition_without_options_runs_without_end(play):
    Path("done.json").write_text(DEFINITION, encoding="utf-8")
    values = values_of(play("done.json"))
    assert (values["executions"], values["failure_rate"]) == (0, 0)


@pytest.mark.parametrize(
    "arguments", ["workflow -p definition=map-reduce", "voting -p profile=", "scheduling -p speeds=4,1,1,1"]
)
def test_a_built_in_or_empty_input_and_a_list_of_settings_change_the_demo(play, run, arguments):
    assert values_of(play(arguments)) == run(f"{arguments} --preset demo")


def test_a_scenario_can_declare_its_own_defaults(play, write):
    source = RELAY.replace("    horizon =", '    presets = {"defaults": {"laps": 3}}\n    horizon =')
    assert values_of(play(f"{shlex.quote(write('own.py', source))} --preset defaults"))["laps"] == 3


@pytest.mark.parametrize("options", ["", "-p latency=0.25", "--preset demo", "--preset demo -p agents=40"])
@pytest.mark.parametrize("name", ["gossip", "messaging"])
def test_the_summary_of_run_names_the_same_run(capsys, play, run, name, options):
    summary = command_output(capsys, "run", name, *options.split(), "--events=0")
    [settings] = re.findall(r"^  settings  (.*)", summary, re.MULTILINE)
    assert values_of(play(f"{name} {settings}")) == run(f"{name} {options}")


def test_printed_options_give_the_same_run_of_a_user_scenario(capsys, play, run, mine):
    kind, params = find(shlex.split(mine)[0]), {"agents": 3}
    problem = {"passed": False, "promise": "", "problem": "", "seed": 2, "params": params, "script": []}
    printed = [
        repeat_options(kind, 2, params),
        format_check_result(problem, kind).partition("reproduce with ")[2],
        re.findall(r"  settings  (.*)", command_output(capsys, "run", *shlex.split(mine), "-p", "agents=3"))[0],
    ]
    commands = [play_command_for(shlex.split(mine)[0], kind, params), *[f"{mine} {options}" for options in printed]]
    assert [values_of(play(command)) for command in commands] == [run(f"{mine} -p agents=3")] * 4


def test_the_options_of_a_counterexample_give_its_run(capsys, play, run, mine):
    search = ["-p", "limit=3", "--budget", "5", "--jobs", "1", "--exclude", "trip"]
    [options] = re.findall("Options: (.*)", command_output(capsys, "hunt", *shlex.split(mine), *search, status=1))
    assert "--preset defaults" in options
    assert values_of(play(f"{mine} {options}")) == run(f"{mine} -p limit=3")


@pytest.mark.parametrize("out", ["", "--out results"])
@pytest.mark.parametrize(
    "options",
    ["", "--preset demo", "--script faults.txt", "--experiment silent", "--experiment silent --script faults.txt"],
)
def test_a_sweep_prints_the_command_of_its_run(capsys, play, options, out):
    Path("faults.txt").write_text("at 1s loss 5%", encoding="utf-8")
    arguments = f"gossip -p fanout=2 {options} {out} --seeds 1 --jobs 1 --until 1 --metric coverage".split()
    command = re.findall("swarmscope play .*", command_output(capsys, "sweep", *arguments))[0]
    opened, expected = play(command), play(f"gossip --preset defaults -p fanout=2 {options}")
    assert values_of(opened) == values_of(expected)
    assert list(map(str, opened.script)) == list(map(str, expected.script))


@pytest.mark.parametrize("option", ["--seed", "--until"])
def test_a_stored_sweep_does_not_ignore_an_option_of_zero(capsys, tmp_path, option):
    folder = str(tmp_path / "results")
    command_output(capsys, "sweep", "gossip", "--seed=5", "--seeds=1", "--jobs=1", "--until=1", "--out", folder)
    assert "already defines its sweep" in command_error(capsys, "sweep", folder, option, "0")
