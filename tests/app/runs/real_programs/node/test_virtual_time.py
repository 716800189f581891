"""`swarmscope node --virtual-time`: repeating, rewinding, branching and replaying runs of a real program."""

import json
import subprocess
import sys
import time

import psutil
import pytest

from app.entry.commandline.cli import main
from app.runs.live.session import LiveProgram, Session
from app.runs.real_programs.node.virtual_time import ProgramUnderTest, TimedStandardError, run_to_end
from app.runs.real_programs.virtual.program import recognize_program
from app.runs.rewinding.history import History
from app.ui.application import SwarmscopeApp
from engine.base.commands.grammar import parse
from engine.base.duration import NEVER, SECOND
from engine.views.causal_chains import causal_chain
from scenarios.launch import launch
from tests.support.app import forward, live, press
from tests.support.cli import command_error, command_output
from tests.support.processes import EXAMPLE_NODES, PYTHON, broken_copy, status_of, until

pytestmark = pytest.mark.integration

BROADCAST = EXAMPLE_NODES / "broadcast.py"
PARAMS = {"workload": "broadcast", "nodes": 2, "time_limit": 2, "rate": 10, "recovery": 1}
OPTIONS = ("--virtual-time", "-w", "broadcast", "--nodes", "2", "--time-limit", "2", "--recovery", "1")


@pytest.fixture(scope="module")
def program():
    with ProgramUnderTest(recognize_program([*PYTHON, str(BROADCAST)])) as program:
        yield program


def finished(program, script="", seed=0):
    program.programs.forget()
    sim = launch(program.scenario, PARAMS, seed, script)
    run_to_end(sim)
    return sim


def test_the_digest_follows_from_the_seed(program):
    script = "at 0.5s crash n1\nat 1s restart n1"
    first, again, other = (finished(program, script, seed).digest for seed in (1, 1, 2))
    assert first == again != other


@pytest.mark.parametrize(("fault", "retries"), [("slow n1 4x", 1 / 4), ("skew n1 +100%", 2)])
def test_slow_and_skew_change_the_timers_of_a_program(program, fault, retries):
    def count_retries(script):
        sim = finished(program, script)
        return sum(step.stimulus.line == "" for step in program.programs.past(sim.agents[0].program_state))

    assert count_retries(f"at 0s {fault}") == pytest.approx(retries * count_retries(""), abs=2)


def test_colours_are_removed_from_standard_error(capsys, tmp_path):
    source = tmp_path / "coloured.py"
    source.write_text(r'raise SystemExit("\x1b[31mno leader\x1b[0m")', encoding="utf-8")
    assert "(standard error: no leader)" in command_error(capsys, "node", *OPTIONS, "--", *PYTHON, str(source))


def test_a_fault_in_the_past_gives_the_same_run_as_a_script(program):
    expected = finished(program, "at 1s crash n2").digest
    program.programs.forget()
    history = History(launch(program.scenario, PARAMS, 0), time.perf_counter)
    history.advance(NEVER, 10_000, to_the_end=True)
    original = history.sim.digest
    history.go_to(1)
    assert TimedStandardError(history.sim)["n2"] == []
    history.go_to_time(SECOND // 2)
    assert TimedStandardError(history.sim)["n2"] == ["0.002s n2 has the neighbours n1"]
    history.apply(parse("at 1s crash n2", {}))
    history.advance(NEVER, 10_000, to_the_end=True)
    assert history.sim.digest == expected != original
    assert len(history.tree.branches) == 2


def test_a_message_is_traced_back_to_the_request_of_a_client(program):
    sim = finished(program)
    events = [sim.trace.event(index) for index in range(1, sim.events + 1)]
    acknowledgement = next(event for event in events if "gossip_ok" in str(event.message))
    bodies = [str(event.message) for event in causal_chain(acknowledgement.index, sim.trace.event)]
    assert [kind for kind in ('"broadcast"', '"gossip"', '"gossip_ok"') if kind not in "".join(bodies)] == []


async def test_the_screen_steps_back_and_shows_standard_error(program):
    program.programs.forget()
    session = Session(program.scenario.name, PARAMS, 0, paused=True, program=LiveProgram(program.scenario))
    app = SwarmscopeApp(session)
    async with app.run_test(size=(80, 24)) as pilot:
        await until(lambda: hasattr(app.screen, "driver"))
        screen = live(app)
        forward(screen, 40)
        await press(pilot, "comma")
        await until(lambda: screen.driver.sim.events == 39)
        await press(pilot, "S")
        assert app.screen.query_one("Log").lines[0] == "0.000s n1 has the neighbours n2"
        assert not screen.driver.is_covered()  # real programs go on behind a dialog
    assert not app.errors


def test_a_recording_needs_no_program_and_tests_a_fixed_one(capsys, tmp_path, monkeypatch):
    broken = broken_copy(tmp_path, "broadcast.py", "if pending:", "if False:")
    (tmp_path / "faults.txt").write_text("at 0.5s partition n1 | n2", encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    options = (*OPTIONS, "--script", "faults.txt", "--record", "run.swarm", "--json")
    result = json.loads(command_output(capsys, "node", *options, "--", *PYTHON, broken.name, status=1))
    assert [found["anomaly"] for found in result["violations"]] == ["lost value"]
    assert result["nondeterminism"] is None

    assert main(["replay", "run.swarm", "--json", "--", *PYTHON, str(BROADCAST)]) == 0
    fixed = json.loads(capsys.readouterr().out)
    assert (fixed["valid"], fixed["commands"]) == (True, result["commands"])

    monkeypatch.delattr("subprocess.Popen")
    assert "is complete and was not changed" in command_output(capsys, "replay", "run.swarm", "--verify")
    assert json.loads(command_output(capsys, "analyze", "run.swarm", "--json"))["digest"] == result["digest"]


def test_a_failure_that_does_not_repeat_names_the_first_different_output(capsys, tmp_path):
    counter = f"open({str(tmp_path / 'outside')!r}, 'a+')"
    read = f'file = {counter}; file.write("x"); file.flush(); return {{"messages": [], "reads": file.tell()}}'
    broken = broken_copy(tmp_path, "broadcast.py", 'return {"messages": sorted(values)}', read)
    assert main(["node", *OPTIONS, "--json", "--", *PYTHON, str(broken)]) == 1
    output = capsys.readouterr()
    difference = json.loads(output.out)["nondeterminism"]
    assert '"reads": 1}' in difference["first"] and '"reads": 1}' not in difference["second"]
    assert f"{difference['node']} is not deterministic" in output.err


@pytest.mark.parametrize(
    ("code", "message"),
    [
        ("import socket; socket.socket()", "n1 opened a socket at "),
        ("import time; time.sleep(1e6)", "n1 did not answer init within 10s"),
        ("print('ready', flush=True); input()", "n1 wrote a line that is not JSON"),
    ],
)
def test_a_program_that_cannot_be_tested_gets_an_error(capsys, code, message):
    assert message in command_error(capsys, "node", *OPTIONS, "--", *PYTHON, "-c", code)


async def test_no_process_or_file_outlives_swarmscope(tmp_path, monkeypatch):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    command = [sys.executable, "-m", "app", "node", *OPTIONS, "--time-limit", "1h", "--", *PYTHON, str(BROADCAST)]
    with subprocess.Popen(command) as swarmscope:
        try:
            await until(lambda: len(psutil.Process(swarmscope.pid).children(recursive=True)) == 4)
            children = psutil.Process(swarmscope.pid).children(recursive=True)
        finally:
            swarmscope.kill()
    await until(lambda: all(status_of(child.pid) == "gone" for child in children))
    assert not list(tmp_path.glob("swarmscope-nodes-*"))
