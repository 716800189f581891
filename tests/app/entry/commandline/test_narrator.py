"""`--narrate` prints a run's events as plain text."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from app.entry.commandline.cli import main
from app.entry.commandline.narrator import Narrator
from engine.base.duration import SECOND, format_span, parse_duration
from tests.support.cli import command_output
from tests.support.demos import recorded_demo
from tests.support.paths import ROOT

GOSSIP = ("gossip", "--preset", "defaults", "-p", "agents=8", "--seed", "7", "--narrate")


@pytest.fixture
def typing(monkeypatch: pytest.MonkeyPatch) -> int:
    """Replace standard input with a pipe, and return its write end."""
    there, here = os.pipe()
    monkeypatch.setattr(sys, "stdin", os.fdopen(there, encoding="utf-8"))
    return here


def test_each_line_has_a_time_and_a_sentence(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["run", *GOSSIP]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert lines[0] == "0s  Gossip begins, with 8 agents and seed 7."
    assert lines[1].startswith("0s  a-01 publishes")
    assert any("all agents have it" in line for line in lines)
    assert any(line.endswith("The run is over; every live agent has every update.") for line in lines)
    assert all(line.isprintable() and "  " in line and line.endswith(".") for line in lines)


def test_narration_does_not_change_the_run(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    for name, narrate in (("plain", ()), ("told", ("--narrate",))):
        assert main(["run", *GOSSIP[:-1], *narrate, "--record", str(tmp_path / name)]) == 0
    assert (tmp_path / "plain").read_text(encoding="utf-8") == (tmp_path / "told").read_text(encoding="utf-8")


def test_play_runs_commands_and_reports_invalid_ones(capsys: pytest.CaptureFixture[str], typing: int) -> None:
    os.write(typing, b"crash a-03\nfoo\nat 2s restart a-03")
    os.close(typing)
    assert main(["play", *GOSSIP, "--speed", "max"]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert any(line.endswith("a-03 crashed and lost its volatile state.") for line in lines)
    assert [line for line in lines if line.startswith("Command failed: there is no command 'foo'")]
    assert "2s  a-03 restarted." in lines, "the last line needs no end"
    assert any("The run is over; " in line for line in lines)


def test_a_read_only_narration_refuses_commands(capsys: pytest.CaptureFixture[str], typing: int) -> None:
    os.write(typing, b"crash a-03\n")
    os.close(typing)
    assert main(["play", *GOSSIP, "--speed", "max", "--read-only"]) == 0
    output = capsys.readouterr().out
    assert "Command failed: the run is read-only" in output and "crashed" not in output


def test_play_prints_help_and_each_rejection_once(capsys: pytest.CaptureFixture[str], typing: int) -> None:
    os.write(typing, b"help\ncrash zz\ncrash zz\n")
    os.close(typing)
    assert main(["play", *GOSSIP, "--speed", "max"]) == 0
    output = capsys.readouterr().out
    [commands] = [line for line in output.splitlines() if line.startswith("The commands are: ")]
    assert "crash" in commands and "rumour" in commands
    assert output.count("no agent or role matches 'zz'") == 2


@pytest.mark.integration
def test_play_narrates_every_side(capsys: pytest.CaptureFixture[str], typing: int) -> None:
    os.close(typing)
    few_events = ["--preset", "defaults", "-p", "f=1", "-p", "interval=60", "-p", "transactions=0.02"]
    assert main(["play", "finality", *few_events, "--narrate", "--speed", "max", "--seed", "7"]) == 0
    output = [line.split("  ", 1)[1].split(": ")[0] for line in capsys.readouterr().out.splitlines()]
    assert {"PoW", "PBFT", "Hybrid"} == set(output)


@pytest.mark.integration
def test_a_closed_pipe_ends_narration_silently() -> None:
    command = f"{sys.executable} -m swarmscope run gossip --seed 7 --narrate | head -n 1"
    found = subprocess.run(["bash", "-c", command], cwd=ROOT, capture_output=True, text=True, check=False)
    assert (found.stdout, found.stderr) == ("0s  Gossip begins, with 40 agents and seed 7.\n", "")


@pytest.mark.parametrize("more", [["--json"], ["--record", "-"]])
def test_narration_cannot_share_standard_output(capsys: pytest.CaptureFixture[str], more: list[str]) -> None:
    assert main(["run", *GOSSIP, *more]) == 2
    assert "--narrate needs standard output" in capsys.readouterr().err


@pytest.mark.integration
@pytest.mark.parametrize(
    ("partitions", "ending"),
    [
        (6, "owners: t0-0 c-01, t0-1 c-01, t0-2 c-02, t0-3 c-02, t0-4 c-03, t0-5 c-03.\n"),
        (15, "t0-11 c-03 and 3 more.\n"),
    ],
)
def test_a_metric_with_several_entries_lists_them(
    capsys: pytest.CaptureFixture[str], partitions: int, ending: str
) -> None:
    assert main(["run", "streams", "-p", f"partitions={partitions}", "--until", "2", "--narrate"]) == 0
    assert f"{ending}2s  No violation found.\n" in capsys.readouterr().out


@pytest.mark.integration(everywhere=True)
def test_the_counts_of_repeated_lines_keep_the_order_of_time(capsys):
    [sim] = recorded_demo("pbft", 255404, "at 0.93s crash r1,r2\nat 4.54s restart r2")
    narrator = Narrator(sim)
    while sim.now < 5 * SECOND:
        narrator.advance(10)
    lines = capsys.readouterr().out.splitlines()
    times = [parse_duration(line.split()[0]) for line in lines]
    assert sum(line.endswith(" times).") for line in lines) > 1
    assert times == sorted(times)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "script", "until"),
    [
        ("pbft", "at 3s crash r0", "10"),
        ("pbft", "at 2s crash r1,r2\nat 6s restart *", "12"),
        ("raft", "at 0.6s crash 3 of server\nat 2s restart *", "4"),
        ("scaling", "at 8s crash coordinator\nat 14s restart *", "30"),
    ],
)
def test_an_outage_has_the_length_that_analyze_gives(capsys, tmp_path, name, script, until):
    faults, file = tmp_path / "faults.txt", str(tmp_path / "run.swarm")
    faults.write_text(script, "utf-8")
    options = ["--preset", "demo", "--seed", "1", "--script", str(faults), "--until", until, "--record", file]
    narration = command_output(capsys, "run", name, *options, "--narrate")
    (period,) = json.loads(command_output(capsys, "analyze", file, "--json"))["fault_costs"]
    outage = format_span(round(period["recovery"]["outage"] * SECOND))
    assert re.findall(r"outage of ([\d.]+ s)", narration) == [outage]
    assert "━" not in narration, "a countdown has no bar"


@pytest.mark.integration
def test_the_final_metrics_cover_the_whole_run(capsys, tmp_path):
    (tmp_path / "faults.txt").write_text("at 1s crash r0", "utf-8")
    run = ["run", "pbft", "--preset", "demo", "--script", str(tmp_path / "faults.txt"), "--until", "9"]
    p95 = re.search(r"commit latency p95: ([\d.]+) s", command_output(capsys, *run, "--narrate"))
    assert float(p95[1]) > 1, "the outage lies before the latest window"
