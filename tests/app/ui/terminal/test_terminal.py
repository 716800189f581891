"""The program in a real pseudo-terminal: what is on its screen, how it ends, and that it leaves no traces."""

import os
import signal
import subprocess
import sys
from collections.abc import Callable
from itertools import pairwise
from pathlib import Path

import pytest

from scenarios.registry import SCENARIOS
from tests.app.ui.terminal.support import GOSSIP, MODES, TIMEOUT_S, Open
from tests.support.paths import ROOT

pytestmark = [pytest.mark.posix, pytest.mark.terminal]

START_WITH_FIXED_SEED = """
import sys, swarmscope, app.runs.live.session
app.runs.live.session.random_seed = lambda: 7
sys.exit(swarmscope.main())
"""


def test_a_session_from_the_menu_through_faults_and_back(terminal: Open) -> None:
    here = terminal(program=(sys.executable, "-c", START_WITH_FIXED_SEED))
    here.wait_for("[Scenarios]", "1 Gossip", "Demers", "enter Run")
    assert here.modes()["alternate screen"] and here.modes()["cursor hidden"]
    here.press("1")
    here.wait_for("gossip", "seed 7", "16 agents", "3 Messages", "1 Propagation", "5 Events")
    here.press("space")
    here.wait_for("PAUSED")
    here.press("2")
    here.wait_for_focus("2 Agents")
    here.press("down", "c")
    here.wait_for("a-02 ✕ crashed", "a-02 crashed")
    here.press("p")
    here.wait_for("Partition the network", "agents on each side")
    here.press("enter")
    here.wait_for("Network partitioned", gone="Partition the network")
    here.press("h")
    here.wait_for("Partition healed")
    here.press("r")
    here.wait_for("a-02 restarted")
    here.press(":")
    here.wait_for("tab completes")
    here.press(*"freeze a-03", "enter")
    here.wait_for("a-03 is frozen", gone="tab completes")
    here.press("m")
    here.wait_for("[Scenarios]", "Parameters")
    here.press("q")
    assert here.status() == 0
    here.assert_restored()


def test_a_run_is_stepped_rewound_and_resumed(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--paused", "--speed", "8")
    here.wait_for("PAUSED", "time 0.00s")
    here.press(".", ".", ".")
    here.wait_for("start of a-03")
    here.press(",")
    here.wait_for("start of a-02")
    here.press("space")
    here.wait_for("done", "is the last to receive", gone="PAUSED")
    here.press("q")
    assert here.status() == 0
    here.assert_restored()


def test_two_branches_of_a_partition_are_compared_saved_killed_and_replayed(terminal: Open, tmp_path: Path) -> None:
    here = terminal("play", "pow", "--preset", "defaults", "--seed", "5", "--paused")

    def go_to(moment: str) -> None:
        here.press("g")
        here.wait_for("Go to a time or event")
        here.press(*moment, "enter")
        here.wait_for(f"time {moment[:-1]}.00s", gone="Go to a time or event")

    here.wait_for("PAUSED", "time 0.00s")
    go_to("20s")
    here.press("p")
    here.wait_for("Partition the network")
    here.press("enter")
    here.wait_for("Network partitioned", gone="Partition the network")
    go_to("60s")
    here.press("h")
    here.wait_for("Partition healed")
    go_to("90s")
    here.press("[", "[", "[")
    here.wait_for("c → branch 2", gone="time 90.00s")
    go_to("59s")
    here.press("n")
    here.wait_for("New branch at 59s", "at 60s heal")
    here.press("enter")
    here.wait_for("▸2 ", gone="New branch")
    go_to("90s")
    here.press("d")
    here.wait_for("Compare with which run?", "this run without “partition")
    here.press("enter")
    here.wait_for("branch 1: Block tree", "branch 2: Block tree", "Diverged at 60s", "command heal")
    here.press("escape")
    here.wait_for("1 Block tree", gone="branch 1: Block tree")
    here.press("w")
    here.wait_for("Show events")
    here.press("j")
    here.wait_for("What the faults did to ")
    here.press("escape")
    here.wait_for("1 Block tree", gone="What the faults did to ")
    file = tmp_path / "two.swarm"
    here.press("s")
    here.wait_for("Save the run as a recording")
    here.press(*str(file), "enter")
    here.wait_for("Saved as", gone="Save the run as a recording")
    here.press("c")
    here.wait_for("crashed")
    here.process.kill()
    here.process.wait()
    verified = subprocess.run(
        [sys.executable, "-m", "app", "replay", str(file), "--verify"],
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=True,
    )
    assert "recorded digests in 2 branches" in verified.stdout
    assert " crash miner-1" in file.read_text(encoding="utf-8")
    again = terminal("replay", str(file), "--paused")
    again.wait_for("PAUSED", "0.0s of 90.0s", "▸2 ")  # the branch that the user left
    again.press("x")
    again.wait_for("▸1 ")
    again.press("q")
    assert again.status() == 0
    again.assert_restored()


def test_the_mouse_reaches_agents_panes_and_keys(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--paused")
    here.wait_for("PAUSED", "a-05")
    here.press("2")
    here.wait_for("a-05 wait")
    here.click("a-05 wait")
    here.wait_for("▸a-05")
    here.click("c Crash")
    here.wait_for("a-05 ✕ crashed", "a-05 crashed")
    here.press("3")
    here.wait_for_focus("3 Messages")
    for target, view in pairwise(("v Next view", "exchanges", "sequence", "log")):
        here.click(f"{target} ─")
        here.wait_for(f"─ {view} ")
    here.wait_for("crash")
    here.press("q")
    assert here.status() == 0
    here.assert_restored()


def test_the_screen_adapts_to_resizing(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--paused")
    here.wait_for("3 Messages", "1 Propagation", "? Help")
    here.resize(80, 24)
    here.wait_for("2 Agents", "3 Messages", "1 Propagation", "4 Metrics", "? Help", gone="5 Events")
    here.resize(20, 5)
    here.wait_for("needs", "60×18", "20×5")
    here.resize(120, 40)
    here.wait_for("3 Messages", "1 Propagation", "? Help")
    here.press("q")
    assert here.status() == 0
    here.assert_restored()


@pytest.mark.parametrize("arguments", [(), GOSSIP])
def test_a_tiny_terminal_gets_one_sentence(terminal: Open, arguments: tuple[str, ...]) -> None:
    here = terminal(*arguments, size=(20, 5))
    here.wait_for("Swarmscope needs", "60×18")
    assert " ".join(here.text.split()) == "Swarmscope needs 60×18 characters; this terminal has 20×5."
    here.press("q")
    assert here.status() == 0
    here.assert_restored()


@pytest.mark.parametrize(("number", "status"), [(15, 143), (2, 130), (1, 129)], ids=["SIGTERM", "SIGINT", "SIGHUP"])
def test_the_terminal_is_restored_after_a_signal(terminal: Open, number: int, status: int) -> None:
    here = terminal(*GOSSIP, "--speed", "max")
    here.wait_for("3 Messages", "done")
    here.process.send_signal(number)
    assert here.status() == status
    here.assert_restored()


def test_the_screen_works_with_standard_error_redirected(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--speed", "max", errors=subprocess.DEVNULL)
    here.wait_for("3 Messages", "done")
    here.press("q")
    assert here.status() == 0
    here.assert_restored()


@pytest.mark.parametrize("unbuffered", ["", "1"])
def test_a_hangup_ends_the_program_and_completes_the_recording(terminal: Open, tmp_path: Path, unbuffered: str) -> None:
    file = tmp_path / "run.swarm"
    here = terminal(*GOSSIP, "--speed", "max", PYTHONUNBUFFERED=unbuffered)
    here.wait_for("3 Messages", "done")
    here.press("s")
    here.wait_for("gossip-7.swarm")
    here.press(*"\x15", *str(file), "enter")
    here.wait_until(file.exists, "the recording")
    here.hang_up()
    assert here.process.wait(TIMEOUT_S) == 128 + signal.SIGHUP
    assert file.read_text().splitlines()[-1].startswith("end ")


@pytest.mark.parametrize("numbers", [("SIGCONT",), ("SIGSTOP", "SIGCONT"), ("SIGTSTP", "SIGCONT"), ("SIGTSTP",) * 2])
def test_the_screen_is_redrawn_after_sigcont(terminal: Open, numbers: tuple[str, ...]) -> None:
    here = terminal(*GOSSIP, "--speed", "max")
    here.wait_for("3 Messages", "done")
    here.wait_for_live_screen()
    for number in numbers:
        here.process.send_signal(getattr(signal, number))
        if number != "SIGCONT":
            here.wait_until_stopped()
    here.read(0.0)
    here.screen.reset()
    here.process.send_signal(signal.SIGCONT)
    assert "done" in here.wait_for_live_screen()
    here.press("q")
    assert here.status() == 0
    here.assert_restored()


BROKEN_VIEW = """\
from swarmscope import SECOND, Agent, Scenario


class Quiet(Agent):
    def on_start(self):
        self.ctx.set_timer("tick", SECOND)


class Broken(Scenario):
    name = "broken"
    title = "A stage that falls"

    def population(self):
        return [("romeo", "actor"), ("juliet", "actor")]

    def create(self, name, role):
        return Quiet()

    def stage(self, sim):
        raise RuntimeError("the curtain fell")
"""


def test_a_view_that_raises_shows_its_error_and_the_run_continues(
    terminal: Open, write: Callable[[str, str], str]
) -> None:
    here = terminal("play", write("broken.py", BROKEN_VIEW), "--seed", "7")
    here.wait_for("stage cannot be shown; RuntimeError: the curtain fell (broken.py, line 20", "done")
    here.press("q")
    assert here.status() == 70
    here.assert_restored()
    assert "RuntimeError: the curtain fell" in here.text
    assert "this is a bug in Swarmscope, or in your custom scenario" in " ".join(here.text.split())


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (("play", "gossip", "-p", "agents=none"), ("agents=none is invalid", "2 to 10000")),
        (("play", "gossip", "-p", "agens=3"), ("agens", "did you mean agents?")),
        (("play", "gosip"), ("gosip", "did you mean 'gossip'?")),
        (("play", "gossip", "--script", "nowhere.txt"), ("nowhere.txt cannot be read",)),
    ],
)
def test_invalid_arguments_are_reported_before_the_screen_opens(
    terminal: Open, arguments: tuple[str, ...], words: tuple[str, ...]
) -> None:
    here = terminal(*arguments)
    assert here.status() == 2
    said = " ".join(here.text.split())
    assert all(word in said for word in words)
    assert said.startswith("swarmscope: ")
    assert MODES["alternate screen"][0] not in here.written
    here.assert_restored()


def test_an_agent_that_raises_does_not_end_the_run(terminal: Open, relay: str) -> None:
    here = terminal("play", relay, "-p", "stumble=yes", "--seed", "7")
    here.wait_for("stumbled")
    here.press("q")
    assert here.status() == 0
    here.assert_restored()


def test_a_custom_scenario_is_played(terminal: Open, relay: str) -> None:
    here = terminal("play", relay, "--seed", "7", "--paused")
    here.wait_for("relay", "4 agents", "r-1", "1 Relay race")
    here.press("q")
    assert here.status() == 0
    here.assert_restored()


def test_the_inspector_the_help_and_the_log(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--paused")
    here.wait_for("PAUSED")
    here.press("enter")
    here.wait_for("survives a crash", "Other state")
    here.press("escape")
    here.wait_for("Propagation", gone="Other state")
    here.press("?")
    here.wait_for("Reading the main view")
    here.press("5")
    here.wait_for("Run one event")
    here.press("escape")
    here.wait_for("Propagation", gone="Run one event")
    here.press(".", ".", ".", "v", "v")
    here.wait_for("start")
    here.press("q")
    assert here.status() == 0
    here.assert_restored()


HOSTILE = (
    b"\x1b[46:58;2;58u",
    b"\x1b[99999999999999;2u",
    b"\x1b]11;rgb:1e1e/1e1e/1e1eq\x07",
    b"\x1bP1$rqm q\x1b\\",
    b"\x1b[?2048;2$y\x1b[48;999999999;999999999;0;0t",
    b"\x1b[<0;999999999;999999999M",
    b"\x1b[Mqqq",
    b"\xff\xfe\x80\xc3",
    b"\x1b[200~half of a pasted text",
)


def test_whatever_the_terminal_sends_keys_still_work(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--paused")
    here.wait_for("PAUSED", "time 0.00s")
    for sequence in HOSTILE:
        os.write(here._master, sequence)
        here.read(0.2)
    here.wait_for(":half of a pasted text")  # the colon, and the text, whose end never came
    here.press("escape")
    here.wait_for("PAUSED", gone="half of a pasted text")
    here.press(".")
    here.wait_for("start of a-01")
    here.press("q")
    assert here.status() == 0
    here.assert_restored()


def test_a_narrated_run_takes_commands_and_writes_only_plain_lines(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--narrate")
    here.wait_for("0s  Gossip begins, with 8 agents and seed 7.", "Type commands")
    here.press(*"crash a-03", "\n")
    here.wait_for("a-03 crashed and lost its volatile state.")
    here.press("\x04")
    here.wait_for("The run is over")
    assert here.status() == 0
    assert b"\x1b" not in here.written


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_the_screen_is_never_cleared_and_nothing_is_written_while_paused(terminal: Open, scenario: str) -> None:
    one = terminal("play", scenario, "--preset", "defaults", "--seed", "7", "--paused")
    one.wait_for("PAUSED")
    start = len(one.written)
    one.press("space")
    one.wait_until(lambda: len(one.written) > start + 40_000 and "PAUSED" not in one.text, "some frames")
    one.press("space")
    one.wait_for("PAUSED")
    one.wait_until(lambda: one.is_silent_for(1.5), "the output to stop")
    assert not any(erase in one.written[start:] for erase in (b"\x1b[2J", b"\x1b[J", b"\x1b[2K"))
