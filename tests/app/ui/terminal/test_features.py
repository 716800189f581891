"""Tests of copying, suspending and fast typing in a real pseudo-terminal."""

import os
import re
import signal
import sys
import time
from base64 import b64decode
from pathlib import Path

import pytest

from tests.app.ui.terminal.support import GOSSIP, Open, Terminal

pytestmark = [pytest.mark.posix, pytest.mark.terminal]

CLIPBOARD = re.compile(rb"\x1b\]52;c;([^\x07]*)\x07")
CTRL_Z = "\x1a"


def copied(here: Terminal) -> list[str]:
    """Return the texts that the program has sent to the terminal's clipboard."""
    return [b64decode(text).decode() for text in CLIPBOARD.findall(here.written)]


def drag(here: Terminal, text: str, more: int = 0) -> None:
    """Drag the mouse over `text` on the screen, and `more` cells further."""
    row = next(y for y, line in enumerate(here.screen.display) if text in line)
    start = here.screen.display[row].index(text) + 1
    end = start + len(text) - 1 + more
    for button, column, sign in ((0, start, "M"), (32, end, "M"), (0, end, "m")):
        os.write(here._master, f"\x1b[<{button};{column};{row + 1}{sign}".encode())


def test_the_selection_and_marked_text_are_copied(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--paused", TMUX="")
    here.wait_for("PAUSED", "publishes")
    here.press("y")
    here.wait_for("Copied", "(swarmscope play gossip --preset defaults")
    assert copied(here)[-1].startswith("a-01: informed")
    assert "(swarmscope play gossip --preset defaults --seed 7 -p agents=8" in copied(here)[-1]
    drag(here, "publishes")
    here.wait_until(lambda: copied(here)[-1] == "publishes", "the marked text in the clipboard")
    here.press("2")
    here.wait_for("a-05 wait")
    drag(here, "a-05")
    here.wait_until(lambda: copied(here)[-1] == "a-05", "the name in the clipboard")
    here.press("p")
    here.wait_for("Ticked agents are separated")
    drag(here, "Ticked agents are separated")
    here.wait_until(lambda: copied(here)[-1] == "Ticked agents are separated", "the instruction in the clipboard")
    here.press("\x1b")
    here.wait_for("a-05 wait", gone="Ticked agents are separated")
    assert "▸a-05" not in here.text  # a drag is not a click
    here.press("q")
    assert here.status() == 0
    here.assert_restored()


def test_a_drag_of_one_cell_counts_as_a_click(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--paused")
    here.wait_for("PAUSED", "a-05")
    here.press("2")
    here.wait_for("a-05 wait")
    drag(here, "a-05 wait", more=-7)
    here.wait_for("▸a-05")
    assert not copied(here)


def test_the_mouse_is_captured_and_released(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--paused", "--no-mouse")
    here.wait_for("PAUSED")
    assert not here.modes()["mouse"] and not here.modes()["mouse moves"]
    here.press("M")
    here.wait_until(lambda: here.modes()["mouse"] and here.modes()["mouse moves"], "the mouse")
    here.press("M")
    here.wait_for("Mouse released to the terminal")
    here.wait_until(lambda: not here.modes()["mouse"], "no mouse")
    here.press("q")
    assert here.status() == 0
    here.assert_restored()


def test_a_released_mouse_stays_released_after_the_process_continues(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--paused")
    here.wait_for("PAUSED")
    here.press("M")
    here.wait_for("Mouse released to the terminal")
    here.screen.reset()
    here.process.send_signal(signal.SIGCONT)
    here.wait_until(lambda: here.written.count(b"\x1b[?1049h") == 2, "the terminal to be set up again")
    here.wait_for("PAUSED")
    assert not here.modes()["mouse"]


def test_a_read_only_run_refuses_changes(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--paused", "--read-only")
    here.wait_for("PAUSED", "time 0.00s")
    for number, key in enumerate(("c", "p", "n"), 1):
        here.press(key)
        here.wait_for("This run is read-only")
        here.press(".")
        here.wait_for(f"start of a-0{number}")
    here.press(":heal\r")
    here.wait_for(":heal", "✗ This run is read-only")


def test_ctrl_z_suspends_and_fg_resumes_at_the_same_virtual_time(terminal: Open) -> None:
    here = terminal("--norc", "--noprofile", "-i", program=("bash",), PS1="shell> ")
    here.wait_for("shell>")
    here.press(f"{sys.executable} -m app play gossip --preset defaults -p agents=8 --seed 7\r")
    here.wait_for("3 Messages", "Events", gone="shell>")
    assert here.modes()["mouse"]
    here.press(CTRL_Z)
    here.wait_for("Stopped", "shell>")
    assert not any(on for name, on in here.modes().items() if name != "bracketed paste")  # which the shell wants
    before = _virtual_times(here)
    time.sleep(4)
    here.resize(100, 37)
    here.press("fg\r")
    here.wait_for("3 Messages", "Events", "? Help", gone="shell>")
    assert _virtual_times(here)[len(before)] < before[-1] + 2  # the run was stopped as well
    assert here.modes()["mouse"] and here.modes()["alternate screen"]
    here.press("q")
    here.wait_for("shell>")


def _virtual_times(here: Terminal) -> list[float]:
    """Return every virtual time that the header has shown."""
    return [float(found) for found in re.findall(rb"time (?:\x1b\[[\d;]*m)*(\d+\.\d\d)s", here.written)]


def test_ctrl_z_without_a_shell_is_refused(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--paused")
    here.wait_for("PAUSED")
    here.press(CTRL_Z)
    here.wait_for("Cannot suspend")


def test_no_key_of_a_burst_is_lost(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--paused")
    here.wait_for("PAUSED", "time 0.00s")
    here.press(":crash a-02\r:crash a-03\rg2s\r1/a-0\rp\rh:freeze a-04\r5")
    here.wait_for(
        "time 2.00s", "a-02 ✕ crashed", "a-03 ✕ crashed", "a-04 ◐ frozen", "Partition healed", gone="PARTITIONED"
    )


def test_conditions_that_stop_the_run_are_listed(terminal: Open) -> None:
    here = terminal(*GOSSIP, "--paused")
    here.wait_for("PAUSED")
    here.press(":stop when a-02 crashed\r:stop when time > 5s\r:")
    here.wait_for("The run stops when a-02 crashed; when time > 5s", '"stop never" clears this')
    here.press("stop never\r")
    here.wait_for("No stop conditions are set", gone="The run stops when")


def test_a_damaged_state_file_is_named_in_a_notification(terminal: Open, tmp_path: Path) -> None:
    (tmp_path / "swarmscope").mkdir()
    (tmp_path / "swarmscope" / "progress.json").write_text('["gossip fi', encoding="utf-8")
    here = terminal(*GOSSIP, "--paused", XDG_STATE_HOME=str(tmp_path))
    here.wait_for("PAUSED")
    here.press("m")
    here.wait_for("Experiments", "Damaged state file", "progress.json could not be read")
