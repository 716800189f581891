"""Users' text never acts as a terminal control sequence, as markup, or as a spreadsheet formula."""

import ast
import csv
import io
import json
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as some
from textual.widgets import Label, OptionList, Static
from textual.widgets.option_list import Option

from app.base.reports.plaintext import print_text, to_json
from app.base.reports.spreadsheet import FORMULA_PREFIXES, guard_formula
from app.entry.commandline import cli
from app.ui.textual_internals import render_screen
from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.printable import clean
from tests.support.app import forward, open_live_screen, press, settle
from tests.support.paths import ROOT

HOSTILE = "[/x] [red]x[/] \x1b]52;c;aGk=\x07\x1b[2J\x9b31m \u202egnp.exe\u2066 \ufeff\u200b \\[b]"


def unprintable(text: str) -> list[str]:
    """Return the unprintable characters of `text`, other than newlines."""
    return [c for c in text if not c.isprintable() and c != "\n"]


# --- files and pipes --------------------------------------------------------------------------------


@pytest.mark.integration
@given(some.text())
def test_cleaned_text_has_no_control_characters(text: str) -> None:
    assert not unprintable(clean(text))


@pytest.mark.integration
@given(some.recursive(some.text() | some.integers(), lambda inner: some.dictionaries(some.text(), inner)))
def test_json_round_trips_and_has_no_control_characters(data: Any) -> None:
    text = to_json(data)
    assert json.loads(text) == data
    assert not unprintable(text)


@pytest.mark.integration
def test_control_characters_in_a_script_reach_no_output(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    script = tmp_path / "s.txt"
    script.write_text(
        str(ScenarioCommand("rumour", ("a-01", HOSTILE))) + f"\ncrash {json.dumps(HOSTILE)}", encoding="utf-8"
    )
    assert cli.main(["run", "gossip", "--until", "1", "--script", str(script)]) == 2
    output = capsys.readouterr()
    assert output.err.count("\n") == 1
    script.write_text(str(ScenarioCommand("rumour", ("a-01", HOSTILE))), encoding="utf-8")
    trace, recording = str(tmp_path / "t.jsonl"), str(tmp_path / "r.swarm")
    for more in (["--json"], [], ["--trace", trace], ["--record", recording]):
        assert cli.main(["run", "gossip", "--until", "1", "--script", str(script), *more]) == 0
        output = capsys.readouterr()
        assert not unprintable(output.out) and not unprintable(output.err)
    assert not unprintable(Path(trace).read_text(encoding="utf-8"))
    for form in ("shiviz", "csv", "svg"):
        out = str(tmp_path / f"out.{form}")
        assert cli.main(["export", recording, "--to", form, "-o", out]) == 0
        assert not unprintable(Path(out).read_text(encoding="utf-8"))


@pytest.mark.parametrize("name", [HOSTILE, "x\n\x1b[31my", "\u202e"])
@pytest.mark.parametrize("command", [["replay"], ["run"], ["describe"], ["export", "--to", "csv"], ["diff", "x"]])
def test_errors_quote_names_without_control_characters(
    command: list[str], name: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert cli.main([*command, name]) == 2
    error = capsys.readouterr().err
    assert error.count("\n") == 1 and not unprintable(error)


def test_only_one_place_writes_to_the_terminal() -> None:
    for file in (ROOT / "app").rglob("*.py"):
        if file.name != "plaintext.py":
            assert "click.echo" not in file.read_text(encoding="utf-8"), file


@pytest.mark.parametrize("start", FORMULA_PREFIXES)
def test_no_cell_of_a_table_is_a_formula(start: str) -> None:
    file = io.StringIO()
    csv.writer(file).writerow([guard_formula(f"{start}1+1")])
    assert not next(csv.reader([file.getvalue()]))[0].startswith(FORMULA_PREFIXES)


# --- the screen -------------------------------------------------------------------------------------


@pytest.mark.integration
async def test_no_widget_reads_text_as_markup() -> None:
    async with open_live_screen() as (screen, pilot):
        static, label = Static(HOSTILE), Label(HOSTILE)
        options = OptionList(Option(HOSTILE))
        options.styles.height = 6
        await screen.mount(static, label, options)
        static.update(HOSTILE)
        pilot.app.notify(HOSTILE, title=HOSTILE)
        await settle(pilot)
        for widget in (static, label, options):
            shown = "".join(line.text for line in widget.render_lines(widget.size.region))
            assert "[/x]" in shown and "[red]x[/]" in shown
            assert not unprintable(shown)


KEYS = ["enter", "e", "n", "d", "s", "b", "i", "l", "p", "g", "t", "question_mark", "colon", "slash", "w", "x"]


@pytest.mark.slow
@pytest.mark.parametrize("size", [(80, 24), (120, 40)])
async def test_markup_and_control_characters_in_a_rumour_break_no_screen(size: tuple[int, int]) -> None:
    async with open_live_screen({"agents": 8}, size=size) as (screen, pilot):
        screen.sim.apply(ScenarioCommand("rumour", ("a-01", HOSTILE)))
        screen.sim.schedule(ScenarioCommand("rumour", ("a-02", HOSTILE)), 30_000_000)
        forward(screen, 3)
        for key in ["1", "2", "3", "4", "5"]:
            await press(pilot, key, "z", "z", "v", "down", "enter", "escape")
        for key in KEYS:
            await press(pilot, key)
            lines = [strip.text for strip in render_screen(pilot.app.screen)]
            assert not any(map(unprintable, lines))
            await press(pilot, "escape")
        assert not pilot.app.errors


def test_print_text_keeps_newlines(capsys: pytest.CaptureFixture[str]) -> None:
    print_text(f"one\n{HOSTILE}")
    out = capsys.readouterr().out
    assert out.startswith("one\n") and out.count("\n") == 2 and not unprintable(out)


@pytest.mark.integration
def test_markup_is_built_only_from_literals() -> None:
    """Only listed functions may parse markup, because they pass no text from users or scenarios."""
    allowed = {("app/ui/screens/live/layout/layout.py", "_tab_row")}
    for file in [*(ROOT / "app").rglob("*.py"), *(ROOT / "widgets").rglob("*.py")]:
        source = file.read_text(encoding="utf-8")
        if "markup" not in source:
            continue
        tree = ast.parse(source)
        for function in [node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)]:
            for call in [node for node in ast.walk(function) if isinstance(node, ast.Call)]:
                name = ast.unparse(call.func)
                if name.endswith("from_markup") or any(
                    one.arg == "markup" and ast.unparse(one.value) != "False" for one in call.keywords
                ):
                    assert (str(file.relative_to(ROOT)), function.name) in allowed, ast.unparse(call)
