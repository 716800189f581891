"""`swarmscope node --hunt`: the faults that it injects, what it minimizes, and the command that it prints."""

import json
import re
import shlex

import pytest

from app.entry.commandline.cli import main
from app.runs.real_programs.node.options import plan_test
from app.runs.real_programs.node.search import choose_faults, plan_search
from app.runs.real_programs.node.virtual_time import ProgramUnderTest, run_to_end
from app.runs.real_programs.virtual.program import recognize_program
from engine.base.streams import Stream
from engine.tools.hunt.strategies import TrialPlan, run_plan
from scenarios.launch import launch
from scenarios.real_programs.node.virtual_time import search
from tests.bugs.planted_nodes import BUGS, RAFT, SERVICE_BUG, SERVICE_COUNTER, build, with_election_timeout
from tests.support.cli import command_error, command_output
from tests.support.processes import EXAMPLE_NODES, PYTHON, broken_copy

BROADCAST = (*PYTHON, str(EXAMPLE_NODES / "broadcast.py"))
SMALL = ("-w", "broadcast", "--time-limit", "1", "--rate", "10", "--recovery", "0.5", "--nodes", "3")


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def hunt(capsys, *arguments, status):
    return json.loads(command_output(capsys, "node", "--hunt", "--json", *SMALL, *arguments, status=status))


def repeat(capsys, command):
    """Run the `command` that a search has printed, and return the invariants that fail."""
    _, subcommand, *arguments = shlex.split(command)
    result = json.loads(command_output(capsys, subcommand, "--json", *arguments, status=1))
    return [found["name"] for found in result["invariants"] if found["holds"] is False]


@pytest.mark.integration
def test_a_failure_is_minimized_and_its_command_repeats_it(capsys, tmp_path):
    program = broken_copy(tmp_path, "broadcast.py", "if pending:", "if False:")
    result = hunt(capsys, "--budget", "50", "--jobs", "2", "--", *PYTHON, program.name, status=1)
    assert (result["invariant"], len(result["script"]), result["nondeterminism"]) == ("no-lost-values", 1, None)
    params = result["params"]
    assert params["nodes"] == 2 and params["rate"] * params["time_limit"] < 5
    assert repeat(capsys, result["command"]) == ["no-lost-values"]
    assert json.loads(command_output(capsys, "analyze", result["recording"], "--json"))["digest"] == result["digest"]


@pytest.mark.integration
def test_an_exhaustive_search_finds_the_failure_with_maelstroms_names(capsys, tmp_path):
    program = broken_copy(tmp_path, "broadcast.py", "if pending:", "if False:")
    program.write_text(f"#!{PYTHON[0]} -S\n{program.read_text(encoding='utf-8')}", encoding="utf-8")
    program.chmod(0o755)
    options = ("--exhaustive", "1", "--faults", "loss", "--invariant", "no-lost-values", "--jobs", "1")
    result = hunt(capsys, *options, "--concurrency", "2n", "--bin", program.name, status=1)
    assert re.fullmatch(r".*drop gossip from n[0-2] to n[0-2]", *result["exhaustive"]["injected"])
    assert repeat(capsys, result["command"]) == ["no-lost-values"]


LOSS = ("--exhaustive", "1", "--faults", "loss", "--jobs", "1")


@pytest.mark.integration
def test_until_limits_the_faults_but_not_the_final_checks(capsys, tmp_path):
    program = broken_copy(tmp_path, "broadcast.py", "if pending:", "if False:")
    result = hunt(capsys, *LOSS, "--until", "0.9s", "--", *PYTHON, program.name, status=1)
    assert (result["invariant"], result["exhaustive"]["faults_until"]) == ("no-lost-values", 0.9)


@pytest.mark.integration
@pytest.mark.parametrize(("option", "advice"), [("--until", "use a later"), ("--time-limit", "raise")])
def test_a_search_without_a_place_for_a_fault_says_why(capsys, option, advice):
    text = command_output(capsys, "node", "--hunt", *SMALL, *LOSS, option, "5ms", "--", *BROADCAST)
    assert text.startswith(
        "? Inconclusive: there was no place for a fault: "
        f"no message between nodes arrives in the first 5ms; {advice} {option}"
    )


@pytest.mark.integration
def test_a_dropped_message_carries_over_to_a_changed_program_or_there_is_no_verdict(capsys, tmp_path):
    program = broken_copy(tmp_path, "broadcast.py", "if pending:", "if False:")
    broken, correct = (path.read_text(encoding="utf-8") for path in (program, EXAMPLE_NODES / "broadcast.py"))
    recording = hunt(capsys, *LOSS, "--", *PYTHON, program.name, status=1)["recording"]
    replay = ("replay", recording, "--headless", "--", *PYTHON, program.name)
    timer = (
        "import threading, time\n"
        "threading.Thread(target=lambda: [time.sleep(0.03) for _ in range(30)], daemon=True).start()\n"
    )
    program.write_text(timer + broken, encoding="utf-8")
    assert "A check failed" in command_output(capsys, *replay, status=1)
    program.write_text(timer + correct, encoding="utf-8")
    assert "All checks passed" in command_output(capsys, *replay)

    program.write_text(correct.replace("gossip", "rumour"), encoding="utf-8")
    assert main(list(replay)) == 2
    output = capsys.readouterr()
    assert re.search("to another message on the same link: .* the gossip message(?s:.*)no verdict", output.err)
    assert "passed" not in output.out


@pytest.mark.posix
def test_an_unsupported_program_gets_an_error_that_reads_as_one_line(capsys):
    error = command_error(capsys, "node", "-w", "broadcast", "--hunt", "--", "cat")
    assert "or a WebAssembly module. " in error and "--hunt --real-time" in error


def finished_states(program, params):
    sim = launch(program.scenario, params, 1)
    run_to_end(sim)
    return sim.scenario.program_states(sim)


@pytest.mark.integration
def test_faults_affect_only_nodes_and_memory_stays_limited(monkeypatch):
    monkeypatch.setattr(search, "MAX_STEPS", 200)
    options = {"workload": "broadcast", "nodes": "3", "time_limit": "1", "rate": "10", "recovery": "1"}
    with ProgramUnderTest(recognize_program(BROADCAST), search.SearchedNodes) as program:
        space = plan_search(program, plan_test(options, (), is_maelstrom=False), seed=0).search_space()
        first_states = finished_states(program, space.base.params)
        assert all(any(program.programs.past(state)) for state in first_states)
        plans = [TrialPlan(strategy, number) for strategy in ("random", "chain") for number in range(2)]
        results = [result for plan in plans for result in run_plan(space, plan)]
        assert not any(any(program.programs.past(state)) for state in first_states)
    assert [result.violation for result in results] == [None] * len(plans)
    faults = space.base.fault_generator(Stream(0, "test")).generate_faults(200)
    texts = {fault.text for fault in (*faults, *[fault for result in results for fault in result.schedule.faults])}
    started = [text for text in texts if not re.fullmatch(r"heal|latency default|\w+ 0%", text)]
    assert {text.split()[0] for text in started} == {"partition", "loss", "reorder", "latency"}
    nodes = r"(role:node|n\d(,n\d)*)"
    assert [text for text in started if not re.search(f" {nodes} [-|>] {nodes}$", text)] == []


@pytest.mark.integration
def test_a_correct_program_has_no_violation(capsys):
    result = hunt(capsys, "--budget", "3", "--jobs", "1", "--", *BROADCAST, status=0)
    assert (result["runs"], result["invariant"], result["command"]) == (3, None, None)


@pytest.mark.integration
def test_a_program_that_breaks_the_protocol_under_faults_gets_an_error_with_the_command(capsys, tmp_path):
    program = broken_copy(tmp_path, "broadcast.py", "if pending:", 'if len(pending) > 1 and print("oops", flush=True):')
    assert main(["node", "--hunt", *SMALL, "--jobs", "1", "--exhaustive", "1", "--", *PYTHON, str(program)]) == 2
    assert re.search(
        "wrote a line that is not JSON.*in the test: swarmscope node .* --command", capsys.readouterr().err
    )


def plan_raft_search(tmp_path, timeout_s, *, elects_at_once=False, **options):
    source = with_election_timeout(RAFT.source, timeout_s, elects_at_once=elects_at_once)
    with ProgramUnderTest(recognize_program(build(source, tmp_path / RAFT.file)), search.SearchedNodes) as program:
        return plan_search(program, plan_test({"workload": "lin-kv", **options}, (), is_maelstrom=False), seed=0)


@pytest.mark.parametrize(
    ("timeout_s", "elects_at_once"),
    [
        pytest.param(2, True, marks=pytest.mark.integration),
        pytest.param(2, False, marks=pytest.mark.slow),
        pytest.param(5, False, marks=pytest.mark.slow),
    ],
)
def test_the_tests_outlast_several_elections(tmp_path, timeout_s, elects_at_once):
    spec = plan_raft_search(tmp_path, timeout_s, elects_at_once=elects_at_once)
    assert 5 * timeout_s <= spec.load_scenario().hunt_params["time_limit"] <= 12 * timeout_s
    assert spec.exempt == ("available",)


@pytest.mark.integration
def test_a_given_time_limit_is_kept(tmp_path):
    spec = plan_raft_search(tmp_path, 5, time_limit="1")
    assert (spec.calibration.factor, spec.params["time_limit"], spec.exempt) == (1, "1", ())


@pytest.mark.slow
@pytest.mark.parametrize("bug", BUGS[:3], ids=lambda bug: bug.name)
def test_bugs_are_found_with_a_long_election_timeout(capsys, tmp_path, bug):
    program = build(with_election_timeout(bug.source, 2), tmp_path / RAFT.file)
    options = ("-w", "lin-kv", "--hunt", "--json", "--budget", "60", "--jobs", "1")
    result = json.loads(command_output(capsys, "node", *options, "--", *program, status=1))
    assert result["script"] and result["invariant"] in repeat(capsys, result["command"])


COUNTER = ("node", "-w", "g-counter", "--hunt", "--time-limit", "1", "--nodes", "2", "--jobs", "1")


@pytest.mark.integration
def test_a_bug_in_the_use_of_a_service_needs_the_suggested_option(capsys, tmp_path):
    program = build(SERVICE_BUG.source, tmp_path / SERVICE_COUNTER.file)
    text = command_output(capsys, *COUNTER, "--budget", "1", "--", *program)
    assert re.search("nodes talk only to lin-kv.* add --service-faults", text)
    options = ("--service-faults", "--json", "--exhaustive", "1", "--faults", "drop")
    result = json.loads(command_output(capsys, *COUNTER, *options, "--", *program, status=1))
    assert re.fullmatch(r".*drop cas.ok from lin-kv to n\d", *result["exhaustive"]["injected"])
    assert repeat(capsys, result["command"]) == ["counter-total"]


@pytest.mark.slow
def test_the_default_search_with_service_faults_finds_only_the_bug(capsys, tmp_path):
    options = ("node", "-w", "g-counter", "--hunt", "--service-faults", "--budget", "40", "--jobs", "1", "--")
    assert "counter-total violated" in command_output(
        capsys, *options, *build(SERVICE_BUG.source, tmp_path / "a.py"), status=1
    )
    assert "add --service-faults" not in command_output(
        capsys, *options, *build(SERVICE_COUNTER.source, tmp_path / "b.py")
    )


@pytest.mark.integration
def test_service_faults_affect_only_the_links_of_services(tmp_path):
    command = build(SERVICE_COUNTER.source, tmp_path / SERVICE_COUNTER.file)
    test = plan_test({"workload": "g-counter", "time_limit": "1", "service_faults": True}, (), is_maelstrom=False)
    with ProgramUnderTest(recognize_program(command), search.SearchedNodes) as program:
        space = plan_search(program, test, 0, ("loss", "crash", "freeze", "skew")).search_space()
    faults = space.base.fault_generator(Stream(0, "test")).generate_faults(200)
    assert {fault.text.split()[0] for fault in faults if re.search("service|lin-kv", fault.text)} == {"loss"}


@pytest.mark.integration
@pytest.mark.parametrize("options", [("--budget", "2"), ("--exhaustive", "1", "--until", "50ms", "--faults", "drop")])
def test_the_options_line_repeats_the_search(capsys, options):
    test = ("-w", "broadcast", "--rate", "20", "--latency", "0", "--time-limit", "0.3", "--recovery", "1")
    text = command_output(capsys, "node", "--hunt", *test, *options, "--seed", "3", "--jobs", "1", "--", *BROADCAST)
    printed = shlex.split(text.rpartition("Options: ")[2])
    again = command_output(capsys, "node", *printed, "--jobs", "1", "--", *BROADCAST)
    assert again.rpartition("Options: ")[0] == text.rpartition("Options: ")[0]
    assert "--service-faults" not in text


def test_faults_accepts_the_words_of_results():
    assert choose_faults(("drop", "delay", "isolate", "pause"), ()) == ("loss", "latency", "partition", "freeze")


def test_nodes_crash_only_on_request():
    assert choose_faults((), ()) == ("partition", "loss", "reorder", "latency")
    assert choose_faults((), {"kill", "partition"}) == ("partition", "loss", "reorder", "latency", "crash")
    assert choose_faults(("crash",), ()) == ("crash",)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--budget", "5s"], "--budget applies only to a search; add --hunt"),
        (["--hunt", "--test-count", "2"], "--test-count does not apply to a search"),
        (["--hunt", "--faults", "join"], "--faults has no fault 'join'; choose from partition, loss"),
        (["--hunt", "--until", "1s"], "--until applies only to an exhaustive search"),
        (["--service-faults"], "--service-faults needs --hunt or --nemesis partition"),
        (["--command", "at 1s crahs n1"], "--command"),
    ],
)
def test_an_option_that_cannot_apply_is_refused(capsys, options, message):
    assert main(["node", "-w", "broadcast", *options, "--", *BROADCAST]) == 2
    assert message in capsys.readouterr().err
