"""The progress bar of the command line."""

import io
import re
import subprocess
import sys

import pytest

from app.base.reports import progress
from app.base.reports.progress import ProgressLine
from app.entry.commandline.cli import main

ERASE_LINE, SHOW_CURSOR, HIDE_CURSOR = "\x1b[2K", "\x1b[?25h", "\x1b[?25l"


class Terminal(io.StringIO):
    def isatty(self):
        return True

    def drawn_lines(self):
        lines = (re.sub(r"\x1b\[[\d;?]*\w", "", line).strip() for line in self.getvalue().split(ERASE_LINE))
        return [line for line in lines if line]


@pytest.fixture
def open_terminal(monkeypatch):
    """Return a function that makes standard error a terminal of 60 columns, on which every update is drawn."""
    monkeypatch.setattr(progress, "START_DELAY_S", 0.0)
    monkeypatch.setattr(progress, "REDRAW_INTERVAL_S", 0.0)
    monkeypatch.setenv("COLUMNS", "60")
    monkeypatch.setenv("TERM", "xterm")

    def replace_stderr():  # pytest replaces it between the fixtures and the test
        monkeypatch.setattr(sys, "stderr", Terminal())
        return sys.stderr

    return replace_stderr


@pytest.mark.integration(everywhere=True)
def test_a_long_run_shows_the_bar_and_erases_it(open_terminal, relay, monkeypatch):
    terminal = open_terminal()
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setattr("app.entry.commandline.run.CHUNK_EVENTS", 10)
    assert main(["run", relay, "--until", "10s", "--json"]) == 0
    assert re.search(r"\d+% \S+ left · .* events", terminal.drawn_lines()[-1])
    assert terminal.getvalue().endswith(ERASE_LINE)


def test_each_phase_has_its_own_time_remaining(open_terminal, monkeypatch):
    terminal, now = open_terminal(), 0
    monkeypatch.setattr("rich.console.monotonic", lambda: now)
    shown = []
    with ProgressLine() as line:
        for share in (0.25, 0.5, 0.75, 1.0, 0.0, 0.125, 0.25):
            now += 8
            line.update(share, "working")
            shown.append(re.search(r"(\S+) left", terminal.drawn_lines()[-1])[1])
    assert shown == ["-:--:--", "0:00:16", "0:00:08", "0:00:00", "-:--:--", "-:--:--", "0:00:48"]


def test_a_long_text_stays_text_on_one_line_and_the_cursor_stays_visible(open_terminal, capsys):
    terminal = open_terminal()
    with ProgressLine() as line:
        line.update(0.5, "[/red] " + "word " * 30)
        print("result")
        drawn = terminal.drawn_lines()[-1]
        assert "50% -:--:-- left · [/red] word" in drawn and len(drawn + "^C") < 60
        assert terminal.getvalue().rfind(SHOW_CURSOR) > terminal.getvalue().rfind(HIDE_CURSOR)
    assert capsys.readouterr().out == "result\n"


def test_there_is_no_bar_without_a_terminal(capsys, monkeypatch):
    monkeypatch.setattr(progress, "START_DELAY_S", 0.0)
    with ProgressLine() as line:
        line.update(0.5, "working")
    assert capsys.readouterr() == ("", "")


@pytest.mark.integration
def test_rich_is_not_imported_before_the_bar_appears():
    update = "from app.base.reports.progress import ProgressLine; ProgressLine().update(0.5, '')"
    subprocess.run([sys.executable, "-c", f"import sys; {update}; sys.exit('rich' in sys.modules)"], check=True)
