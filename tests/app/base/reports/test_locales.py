"""Python writes UTF-8 in every locale, so commands must print ASCII in a locale with another encoding."""

import json
import sys

import pytest

from app.base.reports import progress
from app.base.reports.output import as_json
from app.base.reports.plaintext import print_text
from app.entry.commandline.cli import main

LATIN_1 = "de_DE.ISO-8859-1"


@pytest.fixture
def use_terminal(capsys, monkeypatch):
    """Return a function that makes the captured streams report whether they are terminals."""

    def use(is_terminal=True):
        for stream in (sys.stdout, sys.stderr):
            monkeypatch.setattr(stream, "isatty", lambda: is_terminal)

    return use


@pytest.mark.integration
@pytest.mark.parametrize("is_terminal", [True, False])
@pytest.mark.parametrize("command", ["run gossip --until 1", "sweep gossip -p agents=4,8 --until 1 --seeds 2 --jobs 1"])
def test_a_command_prints_ascii_in_a_locale_that_is_not_utf_8(command, is_terminal, use_terminal, capsys, monkeypatch):
    monkeypatch.setenv("LC_ALL", LATIN_1)
    use_terminal(is_terminal)
    assert main(command.split()) == 0
    out, err = capsys.readouterr()
    assert out and (out + err).isascii()


@pytest.mark.parametrize("command", ["hunt", "node", "watch redis"])
def test_help_is_ascii_because_click_prints_it_unchanged(command, capsys):
    assert main([*command.split(), "--help"]) == 0
    assert capsys.readouterr().out.isascii()


@pytest.mark.parametrize(("locale", "is_terminal"), [(LATIN_1, False), (LATIN_1, True), ("C", True)])
def test_json_keeps_every_character_in_ascii(locale, is_terminal, use_terminal, capsys, monkeypatch):
    monkeypatch.setenv("LC_ALL", locale)
    use_terminal(is_terminal)
    print_text(as_json({"name": "Müller ✓ 北"}))
    out = capsys.readouterr().out
    assert out.isascii() and json.loads(out) == {"name": "Müller ✓ 北"}


@pytest.mark.parametrize(("name", "value"), [("LC_ALL", "C"), ("LC_ALL", "POSIX"), ("TERM", "linux")])
def test_a_file_gets_utf_8_unless_the_locale_names_another_encoding(name, value, capsys, monkeypatch):
    monkeypatch.setenv(name, value)
    print_text("Müller ✓")
    assert capsys.readouterr().out == "Müller ✓\n"


def test_the_progress_bar_is_ascii_in_a_locale_that_is_not_utf_8(use_terminal, capsys, monkeypatch):
    monkeypatch.setenv("LC_ALL", LATIN_1)
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr(progress, "START_DELAY_S", 0.0)
    use_terminal()
    with progress.ProgressLine() as line:
        line.update(0.5, "seed 3 → 4")
    err = capsys.readouterr().err
    assert "seed 3" in err and err.isascii()
