"""The output and exit status of each subcommand, run in the test process."""

import io
import json
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

import swarmscope
from app import program
from app.base.reports import output
from app.base.reports.formatting import format_table
from app.entry.commandline.cli import main
from app.runs.live.session import Session, ViewingOptions
from engine.declarations.params import ParamSpec
from tests.support.cli import command_error, command_output
from tests.support.platforms import reason_for_missing

# --- help -----------------------------------------------------------------------------------------


@pytest.mark.parametrize("command", [[], ["play"], ["run"], ["list"], ["describe"], ["completion"]])
def test_every_command_has_help(capsys: pytest.CaptureFixture[str], command: list[str]) -> None:
    text = command_output(capsys, *command, "--help")
    assert text.startswith("Usage: swarmscope")
    assert text == command_output(capsys, *command, "-h")


def test_version(capsys: pytest.CaptureFixture[str]) -> None:
    assert command_output(capsys, "--version") == f"swarmscope, version {swarmscope.__version__}\n"


# --- run ------------------------------------------------------------------------------------------


@pytest.mark.integration(everywhere=True)
def test_run_prints_one_json_object_with_exactly_these_fields(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    result = json.loads(
        command_output(capsys, "run", relay, "-p", "agents=3", "--seed", "7", "--json"),
        parse_constant=lambda word: pytest.fail(f"{word} is not JSON"),
    )
    assert list(result) == [
        "scenario",
        "params",
        "seed",
        "time",
        "events",
        "messages",
        "digest",
        "metrics",
        "invariants",
        "failed",
        "commands",
        "findings",
        "evidence",
    ]
    assert result["scenario"] == "relay"
    assert result["params"]["agents"] == 3
    assert result["params"]["latency"] == 0.05
    assert result["seed"] == 7
    assert list(result["messages"]) == ["sent", "delivered", "dropped", "duplicated"]
    assert result["metrics"] == {"handed": result["metrics"]["handed"], "pace": None}  # NaN is not JSON
    assert result["metrics"]["handed"] >= 15
    assert result["invariants"] == [
        {"name": "limit kept", "kind": "safety", "holds": True, "detail": ""},
        {"name": "laps run", "kind": "liveness", "holds": True, "detail": ""},
    ]
    assert result["commands"] == []


def test_python_and_the_command_line_give_the_same_run(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    script = "at 100ms slow r-2 3x\nat 300ms loss 0%\n"
    sim = swarmscope.simulate(relay, params={"agents": 5}, seed=3, until=1.5, script=script)
    file = Path(relay).with_name("script.txt")
    file.write_text(script, encoding="utf-8")
    args = [
        "run",
        relay,
        "-p",
        "agents=5",
        "--seed",
        "3",
        "--until",
        "1500ms",
        "--script",
        str(file),
        "--json",
    ]
    result = json.loads(command_output(capsys, *args))
    assert (result["digest"], result["events"], result["time"]) == (sim.digest, sim.events, 1.5)
    assert result["commands"] == sim.commands == script.splitlines()


@pytest.mark.integration(everywhere=True)
def test_run_ends_when_the_scenario_finishes_or_at_a_limit(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    over = json.loads(command_output(capsys, "run", relay, "--json"))
    assert over["metrics"]["handed"] < 200  # far from the horizon of an hour
    later = json.loads(command_output(capsys, "run", relay, "--until", "1m", "--json"))
    assert later["time"] == 60.0
    few = json.loads(command_output(capsys, "run", relay, "--events", "9", "--json"))
    assert few["events"] == 9


@pytest.mark.integration(everywhere=True)
def test_run_does_not_depend_on_the_chunk_size(
    capsys: pytest.CaptureFixture[str], relay: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    whole = command_output(capsys, "run", relay, "--json")
    monkeypatch.setattr("app.entry.commandline.run.CHUNK_EVENTS", 7)
    assert command_output(capsys, "run", relay, "--json") == whole


def test_run_prints_a_text_summary(
    capsys: pytest.CaptureFixture[str], relay: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("COLUMNS", "100")
    text = command_output(capsys, "run", relay, "-p", "agents=3", "-p", "latency=0.1", "--seed", "7", "--until", "0.2s")
    sim = swarmscope.simulate(relay, params={"agents": 3, "latency": 0.1}, seed=7, until=0.2)
    lines = [line.rstrip() for line in text.splitlines()]
    assert lines[0] == "Relay race (relay), seed 7"
    assert "  settings  agents=3, latency=100ms" in lines
    assert f"  ran       0.2 s of virtual time, {sim.events} events; stopped at the time or event limit" in lines
    assert "  agents    3" in lines
    assert f"  digest    {sim.digest}" in lines
    assert any(line.startswith("  handed") and "theory: laps times agents" in line for line in lines)
    assert "  ✓ OK       limit kept  safety" in lines
    assert any(line.startswith("  ✗ pending  laps run    liveness") for line in lines)


def test_run_reports_failed_agents(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    text = command_output(capsys, "run", relay, "-p", "stumble=yes", status=1)
    assert "agents    4, 1 failed" in text
    assert "Exceptions" in text


def test_an_exception_in_an_agent_is_exit_status_1(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    result = json.loads(command_output(capsys, "run", relay, "-p", "stumble=yes", "--json", status=1))
    [failure] = result["failed"]
    assert set(failure) == {"agent", "event", "time", "error"}
    assert failure["agent"] and failure["event"] > 0 and failure["error"]
    text = command_output(capsys, "run", relay, "-p", "stumble=yes", status=1)
    assert f"✗ {failure['agent']}" in text and failure["error"] in " ".join(text.split())


@pytest.mark.integration(everywhere=True)
def test_failing_metrics_keep_the_other_results(
    capsys: pytest.CaptureFixture[str], relay: str, write: Callable[[str, str], str]
) -> None:
    source = Path(relay).read_text(encoding="utf-8").replace('"pace": float("nan")', '"pace": 1 / (not sim.events)')
    result = json.loads(command_output(capsys, "run", write("own.py", source), "--json", status=1))
    [failure] = result["failed"]
    assert failure["error"].startswith("measure() raised ZeroDivisionError")
    assert result["metrics"] == {"handed": None, "pace": None}
    assert result["digest"] and result["invariants"]


def test_a_broken_safety_invariant_is_exit_status_1(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    args = ["run", relay, "-p", "limit=3"]
    result = json.loads(command_output(capsys, *args, "--json", status=1))
    assert result["invariants"][0]["holds"] is False
    assert "too many" in result["invariants"][0]["detail"]
    assert "✗ violated" in command_output(capsys, *args, status=1)


def test_an_experiment_can_be_run_and_changed(capsys: pytest.CaptureFixture[str]) -> None:
    result = json.loads(
        command_output(capsys, "run", "messaging", "--experiment", "two-generals", "-p", "retries=1", "--json")
    )
    assert (result["params"]["agents"], result["params"]["retries"]) == (2, 1)
    assert result["commands"][0] == "at 1s partition a-02 > a-01"
    assert main(["run", "messaging", "--experiment", "two-general"]) == 2
    assert "has no experiment 'two-general'; did you mean 'two-generals'?" in capsys.readouterr().err


def test_run_reads_a_script_from_standard_input(
    capsys: pytest.CaptureFixture[str], relay: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(b"# faults\nat 100ms crash r-2\n")))
    result = json.loads(command_output(capsys, "run", relay, "--script", "-", "--until", "1s", "--json"))
    assert result["commands"] == ["at 100ms crash r-2"]


@pytest.mark.integration(everywhere=True)
def test_a_scenarios_own_command_is_part_of_the_language(
    capsys: pytest.CaptureFixture[str], relay: str, write: Callable[[str, str], str]
) -> None:
    result = json.loads(
        command_output(capsys, "run", relay, "--script", write("cheers.txt", "at 1ms cheer r-3"), "--json")
    )
    assert result["commands"] == ["at 1ms cheer r-3"]


# --- what is refused ------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("args", "sentence"),
    [
        (["run", "gosip"], "there is no scenario 'gosip'; did you mean 'gossip'?"),
        (["run", "nonsense"], "choose from messaging"),
        (["describe", "gosip"], "did you mean 'gossip'?"),
        (["play", "gosip"], "did you mean 'gossip'?"),
        (["run", "./none.py"], f"none.py cannot be read: {reason_for_missing('none.py')}"),
        (["run", "RELAY", "-p", "agents=1"], "agents=1 is invalid: agents must be 2 to 1000"),
        (["run", "RELAY", "-p", "agents=many"], "'many' is not a whole number; agents must be 2 to 1000"),
        (["run", "RELAY", "--seed", "1e999999"], "'1e999999' is not a valid seed"),
        (["run", "RELAY", "--until", "1e999999"], "is too long a duration"),
        (["run", "RELAY", "--until", "nan"], "is not a duration"),
        (["play", "RELAY", "--speed", "1e999999"], "is not a valid speed"),
        (["play", "RELAY", "--speed", "nan"], "is not a valid speed"),
        (["run", "RELAY", "-p", "loss=1.5"], "loss must be 0 to 1"),
        (["run", "RELAY", "-p", "loss=nan"], "loss must be 0 to 1"),
        (["run", "RELAY", "-p", "stumble=perhaps"], "stumble must be yes or no"),
        (["run", "scaling", "-p", "agents=7"], "scaling has no parameter 'agents'; it has "),
        (["run", "RELAY", "-p", "agens=9"], "relay has no parameter 'agens'; did you mean agents?"),
        (["run", "RELAY", "-p", "agents"], "write it as NAME=VALUE"),
        (["run", "RELAY", "-p", "=9"], "write it as NAME=VALUE"),
        (["run", "RELAY", "-p", "topology=rnig"], "topology must be star, mesh"),
        (["play", "RELAY", "-p", "agents=1"], "agents=1 is invalid"),
        (["run", "RELAY", "--seed", "-1"], "'-1' is not a valid seed; write a whole number from 0 to 184467"),
        (["run", "RELAY", "--seed", str(2**64)], "is not a valid seed"),
        (["run", "RELAY", "--seed", "9" * 20], "is not a valid seed"),
        (["run", "RELAY", "--seed", "9" * 21], "is not a valid seed"),
        (["run", "RELAY", "--seed", "1.5"], "is not a valid seed"),
        (["run", "RELAY", "--until", "soon"], "'soon' is not a duration; write it like 90, 1.5s"),
        (["run", "RELAY", "--until", "-1s"], "is not a duration"),
        (["run", "RELAY", "--events", "-1"], "--events"),
        (["run", "RELAY", "--evnts", "1"], "(see swarmscope run --help)"),
        (["run"], "SCENARIO"),
        (["run-1.swarm"], "'run-1.swarm' is a recording; write swarmscope replay run-1.swarm"),
        (["ruin"], "No such command 'ruin'"),
        (["gossip"], "'gossip' is a scenario; write swarmscope play gossip, or swarmscope run gossip"),
        (["play", "RELAY", "--speed", "0"], "'0' is not a valid speed"),
        (["play", "RELAY", "--speed", "fast"], "'fast' is not a valid speed"),
        (["play", "RELAY", "--script", "-"], "play needs the keyboard"),
        (["completion", "tcsh"], "tcsh"),
    ],
)  # fmt: skip
def test_bad_usage_prints_one_sentence_and_exits_with_2(
    capsys: pytest.CaptureFixture[str], relay: str, args: list[str], sentence: str
) -> None:
    assert sentence in command_error(capsys, *[relay if arg == "RELAY" else arg for arg in args])


def test_quoted_input_in_an_error_is_truncated(capsys: pytest.CaptureFixture[str]) -> None:
    message = command_error(capsys, "run", "gossip", "-p", f"agents={'9' * 1_000_000}")
    assert message.startswith("agents=999") and message.endswith("agents must be 2 to 10000")
    assert len(message) < 2_100


def test_a_topology_that_is_too_small_is_refused(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    assert "at least" in command_error(capsys, "run", relay, "-p", "agents=2", "-p", "topology=ring")


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("heal\nat 2s crahs r-1", "SCRIPT, line 2, column 7: there is no command 'crahs'; did you mean 'cr"),
        ("loss 200%", "SCRIPT, line 1, column 6: "),
        ("at 2s crash r-9", "SCRIPT, line 1: at 2s crash r-9: no agent or role matches 'r-9'"),
        ("# faults\n\ncrash miner", "SCRIPT, line 3: at 0s crash miner: no agent or role matches 'miner'"),
        ("cheer", "SCRIPT, line 1, column 6: expected RUNNER"),
    ],
)  # fmt: skip
def test_a_script_error_names_its_location(
    capsys: pytest.CaptureFixture[str],
    relay: str,
    write: Callable[[str, str], str],
    text: str,
    sentence: str,
) -> None:
    script = write("faults.txt", text)
    assert sentence.replace("SCRIPT", script) in command_error(
        capsys, "run", relay, "--script", script, "--until", "9s"
    )


def test_a_script_that_cannot_be_read_is_refused(
    capsys: pytest.CaptureFixture[str], relay: str, tmp_path: Path
) -> None:
    missing, latin = tmp_path / "none.txt", tmp_path / "latin.txt"
    latin.write_bytes(b"\xef\xbb\xbf# faults\ncrash caf\xe9\n")
    assert (
        command_error(capsys, "run", relay, "--script", str(missing))
        == f"{missing} cannot be read: {reason_for_missing(missing)}"
    )
    assert "is a folder" in command_error(capsys, "run", relay, "--script", str(tmp_path))
    assert f"{latin}, line 2 is not valid UTF-8" in command_error(capsys, "run", relay, "--script", str(latin))


def test_an_internal_error_has_its_own_exit_status(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, relay: str
) -> None:
    monkeypatch.setattr(output, "run_result_data", lambda sim: 1 / 0)
    assert main(["run", relay]) == program.EXIT_INTERNAL_ERROR
    err = capsys.readouterr().err
    assert "ZeroDivisionError" in err
    assert err.splitlines()[-1].startswith("swarmscope: this is a bug")


# --- list and describe ----------------------------------------------------------------------------


@pytest.mark.uses()
def test_list_names_every_scenario(capsys: pytest.CaptureFixture[str]) -> None:
    result = json.loads(command_output(capsys, "list", "--json"))
    assert [set(one) for one in result] == [{"name", "title", "family", "question", "teaches"}] * len(result)
    assert "gossip" in [one["name"] for one in result]
    text = command_output(capsys, "list")
    assert all(one["name"] in text and one["title"] in text for one in result)


def test_describe_json_lists_every_declaration(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    result = json.loads(command_output(capsys, "describe", relay, "--json"))
    assert (result["name"], result["sources"], result["experiments"]) == ("relay", ["nobody, nowhere, 1900"], [])
    parameters = {one.pop("name"): one for one in result["parameters"]}
    assert parameters["agents"] == {
        "type": "integer",
        "range": "2 to 1000",
        "low": 2,
        "high": 1000,
        "choices": [],
        "default": 4,
        "unit": "",
        "help": "how many runners",
    }
    assert parameters["latency"]["unit"] == "s"
    assert "mesh" in parameters["topology"]["choices"]
    assert result["commands"][0]["syntax"] == "cheer RUNNER"
    assert result["misbehaviours"] == [
        {"name": "trip", "help": "trips the next runner", "breaks": None, "role": "", "shows_with": ""}
    ]
    assert result["invariants"][0] == {
        "name": "limit kept",
        "kind": "safety",
        "help": "never more than `limit`",
    }
    assert [one["name"] for one in result["metrics"]] == ["handed", "pace"]


def test_describe_text_has_sections_and_fits_the_terminal(
    capsys: pytest.CaptureFixture[str], relay: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("COLUMNS", "72")
    text = command_output(capsys, "describe", relay)
    assert max(map(len, text.splitlines())) <= 72
    headings = [line for line in text.splitlines() if line and not line.startswith(" ")]
    assert headings == [
        "Relay race (relay)",
        "Parameters and defaults",
        "Presets",
        "Scenario commands",
        "Byzantine modes",
        "Metrics",
        "Invariants",
        "Sources",
        "Built-in commands",
    ]
    assert "50ms" in text and "cheer RUNNER" in text


@pytest.mark.parametrize(
    ("help_text", "expected"),
    [
        ("a: first; b: second; a-b: both", ["mode  a  - a: first", "- b: second", "- a-b: both"]),
        ("the mode. a, b: one; or so; a-b: both", ["mode  a  the mode:", "- a, b: one; or so", "- a-b: both"]),
        ("the mode. b: second", ["mode  a  the mode (a, b or a-b)", "- b: second"]),
        ("the mode: any data: text", ["mode  a  the mode: any data: text (a, b or a-b)"]),
    ],
)
def test_describe_explains_each_choice_on_its_own_line(help_text: str, expected: list[str]) -> None:
    spec = ParamSpec("mode", "choice", "a", help_text, choices=("a", "b", "a-b"))
    assert [line.strip() for line in format_table(output._parameter_rows(spec)).splitlines()] == expected


# --- play and the menu ----------------------------------------------------------------------------


def test_no_command_opens_the_menu(capsys: pytest.CaptureFixture[str], screen: list[tuple[Any, ...]]) -> None:
    command_output(capsys)
    assert screen == [()]


def test_play_passes_its_options_to_the_application(
    capsys: pytest.CaptureFixture[str],
    screen: list[tuple[Any, ...]],
    relay: str,
    write: Callable[[str, str], str],
) -> None:
    script = write("one.txt", "at 2s crash r-1")
    args = ["-p", "agents=9", "--seed", "5", "--speed", "4x", "--script", script, "--paused"]
    command_output(capsys, "play", relay, *args, "--no-mouse", "--read-only", "--fps", "10")
    command_output(capsys, "play", relay)
    [(session, viewing), (plain, usual)] = screen
    assert session == Session(relay, {"agents": "9"}, 5, session.script, 4.0, paused=True)
    assert list(map(str, session.script)) == ["at 2s crash r-1"]
    assert plain == Session(relay)
    assert viewing == ViewingOptions(mouse=False, read_only=True, fps=10)
    assert usual == ViewingOptions()


@pytest.mark.parametrize("args", [["play", "gossip"], []])
def test_without_a_terminal_the_screen_is_refused(capsys: pytest.CaptureFixture[str], args: list[str]) -> None:
    assert "needs a terminal" in command_error(capsys, *args)


def test_a_terminal_that_cannot_move_its_cursor_is_refused(
    capsys: pytest.CaptureFixture[str], screen: list[tuple[Any, ...]], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TERM", "dumb")
    assert "not dumb" in command_error(capsys, "play", "gossip")
    assert screen == []


# --- completion -----------------------------------------------------------------------------------


def completed(capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, *words: str) -> list[list[str]]:
    """Return fish's completions for the last of `words`, each with its help text."""
    monkeypatch.setenv("_SWARMSCOPE_COMPLETE", "fish_complete")
    monkeypatch.setenv("COMP_WORDS", " ".join(["swarmscope", *words]))
    monkeypatch.setenv("COMP_CWORD", words[-1])
    return [line.partition(",")[2].split("\t") for line in command_output(capsys).splitlines() if line]


def test_scenarios_and_parameters_are_completed(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, relay: str
) -> None:
    relay = Path(relay).as_posix()
    assert completed(capsys, monkeypatch, "run", "gos") == [["gossip"]]
    assert completed(capsys, monkeypatch, "run", relay, "-p", "ag") == [["agents=", "how many runners"]]
    assert completed(capsys, monkeypatch, "run", relay, "-p", "stumble=") == [["stumble=yes"], ["stumble=no"]]
    assert completed(capsys, monkeypatch, "run", relay, "-p", "topology=sm") == [["topology=small-world"]]
    assert completed(capsys, monkeypatch, "run", relay, "-p", "agents=") == []
    assert completed(capsys, monkeypatch, "run", "nobody", "-p", "ag") == []


@pytest.mark.parametrize("shell", [pytest.param("bash", marks=pytest.mark.posix), "zsh", "fish"])
def test_the_completion_script_calls_the_program_back(capsys: pytest.CaptureFixture[str], shell: str) -> None:
    assert f"_SWARMSCOPE_COMPLETE={shell}_complete" in command_output(capsys, "completion", shell)


@pytest.mark.integration
def test_bash_completes_the_text_before_the_cursor(capsys: pytest.CaptureFixture[str], relay: str) -> None:
    root = Path(swarmscope.__file__).parent
    setup = f"""
        swarmscope() {{ {sys.executable} {root / "swarmscope.py"} "$@"; }}
        compopt() {{ echo "compopt $*"; }}
        {command_output(capsys, "completion", "bash")}
        try() {{
            COMP_LINE=$1 COMP_POINT=${{#1}}
            _swarmscope_completion swarmscope
            printf '%s\\n' "${{COMPREPLY[@]}}"
        }}
        try 'swarmscope ru'
        try 'swarmscope run {relay} -p age'
        try 'swarmscope run {relay} -p stumble=y'
        """
    done = subprocess.run(["bash", "-c", setup], capture_output=True, text=True, check=True, timeout=60)
    assert done.stdout.split("\n") == ["run", "compopt -o nospace", "agents=", "yes", ""]
    assert done.stderr == ""


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("seed", ["18446744073709551615", "+18_446_744_073_709_551_615", "10000000000000000000"])
def test_a_seed_may_have_twenty_digits(capsys: pytest.CaptureFixture[str], relay: str, seed: str) -> None:
    result = json.loads(command_output(capsys, "run", relay, "--seed", seed, "--json"))
    assert result["seed"] == int(seed)
    assert result["digest"] == swarmscope.simulate(relay, seed=int(seed)).digest


def test_a_recording_may_have_a_seed_of_twenty_digits(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    file = str(tmp_path / "run.swarm")
    command_output(capsys, "run", "gossip", "--seed", str(2**64 - 1), "--events", "50", "--record", file)
    assert command_output(capsys, "replay", file, "--verify")
