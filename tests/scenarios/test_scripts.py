"""Tests of the variables of a script, and of the count 0, with which a sweep of faults starts."""

import json
from pathlib import Path
from typing import Any

import pytest

import swarmscope
from app.entry.commandline.cli import main
from app.entry.commandline.play import create_session
from engine.base.errors import CommandError, FileError, ParameterError
from scenarios.launch import launch, read_script
from scenarios.registry import find
from scenarios.scripts import Script

CRASHES = "# How many?\nat 1s crash ${crashes} of contractor\n"


@pytest.fixture
def script(tmp_path: Path) -> str:
    file = tmp_path / "crashes.txt"
    file.write_text(CRASHES, encoding="utf-8")
    return str(file)


@pytest.mark.parametrize(
    ("text", "variables", "finished"),
    [
        ("at ${at} crash ${n} of replica", {"at": 1.5, "n": 2.0}, "at 1.5s crash 2 of replica"),
        ("crash r${n}\nat ${n}s loss ${n}%", {"n": 1}, "crash r1\nat 1s loss 1%"),
        ("crash ${a},${b}", {"a": "${b}", "b": r"\1"}, r"crash ${b},\1"),
        ("crash $n,${n},$$,${1},${n", {"n": "r1"}, "crash $n,r1,$$,${1},${n"),
        ('edit m1 text="${who} pays $5" # ${note}', {}, 'edit m1 text="${who} pays $5"'),
        ('edit m1 text="a # ${who}"', {"who": "b"}, 'edit m1 text="a # b"'),
    ],
)
def test_only_the_variables_with_a_value_are_replaced(text: str, variables: dict[str, Any], finished: str) -> None:
    assert Script(text).read(find("pbft"), variables) == read_script(finished, find("pbft"))


@pytest.mark.parametrize(
    ("text", "params", "advice"),
    [
        (CRASHES, {"crashes": 1, "contracters": 3}, "no parameter 'contracters'; did you mean contractors?"),
        (CRASHES, {"crashs": 1}, "did you mean 'crashes'?"),
        ("heal # ${crashes}", {"crashes": 1}, "the script has no ${crashes}"),
        (CRASHES, {"crashes": "1\nheal"}, "one line"),
        (CRASHES, {"crashes": ""}, "one line"),
        (CRASHES, {"crashes": "few"}, "line 2: with crashes=few"),
        (CRASHES, {}, "-p crashes=VALUE"),
        ("crash ${who}", {}, "-p who=VALUE"),  # It reads as a name, so only the run finds it.
        ("loss ${loss}", {"loss": 0.1}, "give the variable another name"),
    ],
)
def test_a_mistake_is_refused_with_advice(text: str, params: dict[str, Any], advice: str) -> None:
    with pytest.raises((ParameterError, CommandError)) as raised:
        swarmscope.simulate("auction", params, script=text, until=0.1)
    assert str(raised.value).count(advice) == 1


@pytest.mark.parametrize(
    "text",
    [
        "crash 0 of replica",
        "freeze 0",
        "byzantine 0 of replica silent",
        "partition 0 of replica | *",
        "heal 0 of replica | *",
        "loss 50% 0 of replica > *",
        "join 0",
    ],
)
def test_a_count_of_zero_is_no_fault(text: str) -> None:
    sim = launch("pbft", {}, 1, f"at 10ms {text}", record=True)
    sim.finish(0.05)
    assert sim.commands == [f"at 10ms {text}"]
    assert not (sim.warnings or sim.disturbed or sim.fault_log.periods or sim.fault_log.active_faults())
    assert not sim.fault_log.has_skipped_command


@pytest.mark.parametrize(
    ("fault", "repair"), [("crash 0", "restart *"), ("freeze 0", "thaw *"), ("partition 0 of replica | *", "heal")]
)
def test_the_repair_of_a_count_of_zero_is_no_error(fault, repair):
    sim = swarmscope.simulate("pbft", script=f"at 10ms {fault}\nat 20ms {repair}", until=0.05)
    assert len(sim.commands) == 2 and not sim.fault_log.has_fault


def test_a_count_of_zero_leaves_the_other_terms() -> None:
    sim = swarmscope.simulate("pbft", script="crash 0 of client, r1", until=0.01)
    assert [sim.names[agent] for agent in sim.present() if sim.lifecycle.is_down(agent)] == ["r1"]


@pytest.mark.integration
def test_every_way_to_start_a_run_gives_the_finished_commands(
    script: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    finished = "at 1s crash 2 of contractor"
    digest = swarmscope.simulate("auction", script=finished, until=2, preset="demo").digest
    assert swarmscope.simulate("auction", {"crashes": 2}, script=CRASHES, until=2, preset="demo").digest == digest
    [row] = swarmscope.sweep("auction", {"crashes": 2}, seeds=1, until=2, script=CRASHES, jobs=1, preset="demo")
    assert (row["digest"], row["params"]["crashes"]) == (digest, 2)

    recording = str(tmp_path / "run.swarm")
    options = ["--script", script, "-p", "crashes=2", "--preset", "demo", "--until", "2", "--record", recording]
    assert main(["run", "auction", *options, "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["digest"] == digest
    Path(script).unlink()
    assert main(["replay", recording, "--verify"]) == 0


def test_play_gets_the_finished_commands(script: str) -> None:
    unset = dict.fromkeys(("preset", "seed", "speed", "experiment", "tutorial"))
    session = create_session("auction", settings=("crashes=2",), script=script, paused=False, read_only=False, **unset)
    assert (session.params, list(map(str, session.script))) == ({}, ["at 1s crash 2 of contractor"])


@pytest.mark.integration
def test_a_sweep_of_a_variable_resumes(script: str, tmp_path: Path) -> None:
    folder = tmp_path / "out"
    options = ["--seeds", "1", "--until", "2", "--jobs", "1", "--out", str(folder)]
    assert main(["sweep", "auction", "--script", script, "-p", "crashes=0..2:3", *options]) == 0
    rows = swarmscope.sweep(folder, jobs=1)
    assert [row["params"] for row in rows] == [{"crashes": 0}, {"crashes": 1}, {"crashes": 2}]
    assert len({row["digest"] for row in rows}) == 3

    results = folder / "results.jsonl"
    results.write_bytes(results.read_bytes().splitlines(keepends=True)[0])
    assert swarmscope.sweep(folder, jobs=1) == rows

    def extend(text: str) -> list[dict[str, Any]]:
        return swarmscope.sweep("auction", {"crashes": [2, 3]}, seeds=1, until=2, script=text, jobs=1, out=folder)

    assert extend("at 1000ms crash ${crashes} of contractor")[0] == rows[2]
    with pytest.raises(FileError, match="another sweep"):
        extend("at 1s freeze ${crashes} of contractor")


def test_a_sweep_checks_every_value_before_it_starts(tmp_path: Path) -> None:
    with pytest.raises(CommandError, match="lost=120"):
        swarmscope.sweep("gossip", {"lost": [0, 120]}, script="loss ${lost}%", jobs=1, out=tmp_path / "out")
    assert not (tmp_path / "out").exists()


@pytest.mark.integration
def test_a_sweep_with_a_variable_still_notices_a_changed_input(tmp_path: Path) -> None:
    graph = tmp_path / "graph.txt"
    graph.write_text("a b\nb c\n", encoding="utf-8")
    params = {"topology": str(graph), "down": [0, 1]}
    swarmscope.sweep("gossip", params, seeds=1, until=0.1, script="crash ${down}", jobs=1, out=tmp_path / "out")
    graph.write_text("a b\nb c\nc a\n", encoding="utf-8")
    with pytest.warns(UserWarning, match="graph.txt has changed"):
        swarmscope.sweep(tmp_path / "out", jobs=1)
