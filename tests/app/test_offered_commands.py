"""After `make run`, Swarmscope is not on the path, so every command that it offers starts with its file."""

import ast
import re
import shlex
import sys
from pathlib import Path

import pytest

from app.entry.commandline.cli import main
from app.entry.commandline.commands import cli
from tests.scenarios.workflow.support import machine, save, state
from tests.support.app import open_live_screen, open_menu, press
from tests.support.paths import ROOT
from tests.support.processes import PYTHON, broken_copy

pytestmark = [pytest.mark.integration, pytest.mark.posix]

BARE_COMMAND = re.compile(rf"(?<![\w/])swarmscope (?:{'|'.join(cli.commands)})\b")
NOT_OFFERED = {
    "app/base/reports/command_reference.py": "a page of the manual",
    "app/entry/browser/dropped.py": "the site knows nothing of the user's shell",
    "app/entry/commandline/link.py": "the help of an option",
    "app/entry/commandline/node.py": "names the subcommand that the user has typed",
    "app/entry/commandline/play.py": "the help of an option",
    "app/entry/commandline/replay_program.py": "names the subcommand that made a recording",
    "app/entry/commandline/worksheet.py": "a worksheet is for other machines",
    "app/entry/serve/server.py": "names the server to its visitors",
    "app/entry/serve/visitor.py": "is not started as swarmscope",
    "app/entry/site/folder.py": "a marker in a file",
    "app/runs/sweeps/spec.py": "a comment in a stored file",
    "app/ui/screens/live/clipboard.py": "a shared command is for other machines",
    "scenarios/patterns.py": "a page of the manual",
}
"""The modules that may write a command with the program's plain name, each with the reason."""


@pytest.fixture
def program(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    """Pretend that `make run` started the program, and return its file."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "argv", [".venv/bin/swarmscope"])
    return f"{tmp_path}/.venv/bin/swarmscope"


def assert_offers(text: str, command: str) -> None:
    assert command in " ".join(text.split()) and not BARE_COMMAND.search(text)


async def test_the_menu_copies_a_command_that_the_shell_finds(program: str) -> None:
    async with open_menu() as (menu, pilot):
        await press(pilot, "y")
        assert shlex.split(menu.app.clipboard) == [program, "play", "gossip"]


async def test_the_save_dialog_names_a_command_that_the_shell_finds(program: str) -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "s")
        assert_offers(str(screen.app.screen.query_one("#dialog-description").render()), f"{program} replay FILE")


@pytest.mark.parametrize(
    ("typed", "offered"),
    [
        ("gossip", "play gossip"),
        ("run.swarm", "replay run.swarm"),
        ("run gossip --evnts 1", "run --help"),
        ("run node", "node"),
        ("play gossip", "run SCENARIO"),
        ("tutorials", "play SCENARIO --tutorial NAME"),
        ("protocols", "protocols SCENARIO"),
        ("sweep gossip -p agents=4,5 --seeds 2 --jobs 1 --until 1", "play gossip --preset defaults -p agents="),
    ],
)
@pytest.mark.uses()
def test_a_subcommand_prints_a_command_that_the_shell_finds(capsys, program: str, typed: str, offered: str) -> None:
    main(typed.split())
    assert_offers("".join(capsys.readouterr()), f"{program} {offered}")


def test_check_prints_commands_that_the_shell_finds(capsys, program: str) -> None:
    charge = state("Task", Resource="arn:aws:states:::lambda:invoke", End=True)
    save(Path(), "order.asl.json", machine(Charge=charge))
    main(["check", "order.asl.json", "--write-mocks", "mocks.json"])
    assert_offers(capsys.readouterr().out, f"{program} run order.asl.json -p mocks=mocks.json")


def test_a_search_of_a_program_prints_commands_that_the_shell_finds(capsys, tmp_path: Path, program: str) -> None:
    node = broken_copy(tmp_path, "broadcast.py", "if pending:", "if False:")
    options = "-w broadcast --time-limit 1 --rate 10 --recovery 0.5 --nodes 2 --budget 50 --jobs 1"
    assert main(["node", "--hunt", *options.split(), "--", *PYTHON, node.name]) == 1
    output = capsys.readouterr().out
    assert_offers(output, f"{program} node --virtual-time")
    assert_offers(output, f"{program} replay")


def writes_bare_command(path: Path) -> bool:
    """Return whether a module has a command with the plain name outside its docstrings."""
    source = path.read_text(encoding="utf-8").replace("{PROGRAM}", "swarmscope")
    if "[PROGRAM, " in source:
        return True
    if not BARE_COMMAND.search(source):
        return False
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    texts = [str(node.value) for node in nodes if isinstance(node, ast.Constant) and node not in docstrings]
    return any(map(BARE_COMMAND.search, texts))


def test_no_other_module_writes_a_command_with_the_plain_name() -> None:
    paths = [path for package in ("app", "engine", "scenarios", "widgets") for path in (ROOT / package).rglob("*.py")]
    found = {path.relative_to(ROOT).as_posix() for path in paths if writes_bare_command(path)}
    assert found == NOT_OFFERED.keys(), "start a command that the user may run with program_command()"
