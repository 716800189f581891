"""`swarmscope commands`, `describe` and the manual document the command language from the same tables."""

import inspect
import json
import re
from typing import get_args

import pytest

from app.base.reports.command_reference import PARTS, reference_markdown
from app.entry.commandline import cli
from engine.base.commands import grammar
from engine.base.commands import vocabulary as c
from engine.base.commands.grammar import parse
from engine.base.commands.reference import BUILTIN, WHO, Usage
from tests.support.paths import ROOT

USAGES = [one for _, _, usages in PARTS for one in usages]


def cli_output(capsys: pytest.CaptureFixture[str], *arguments: str) -> str:
    assert cli.main(arguments) == 0
    return capsys.readouterr().out


@pytest.mark.parametrize("usage", USAGES, ids=lambda usage: usage.example)
def test_every_example_is_a_command(usage: Usage) -> None:
    timed = parse(usage.example)
    assert timed is not None
    assert parse(str(timed)) == timed


def test_every_command_is_documented() -> None:
    built = {type(found.command) for one in USAGES if (found := parse(one.example)) is not None}
    assert built == set(get_args(c.Command)) - {c.ScenarioCommand}
    source = inspect.getsource(grammar._Parser.parse_command)
    words = set(re.findall(r'"([a-z]+)":', source)) | {"crash", "restart", "freeze", "thaw", "leave", "loss", "reorder"}
    assert (words | {"drop", "deliver"}) - {"at", "then"} == {usage.name for usage in BUILTIN}


def test_the_page_of_the_docs_is_made_from_the_grammar() -> None:
    page = (ROOT / "docs" / "reference" / "commands.md").read_text(encoding="utf-8")
    assert page == reference_markdown(), "python docs/tools/make_commands.py regenerates it"


def test_commands_lists_every_form(capsys: pytest.CaptureFixture[str]) -> None:
    text = cli_output(capsys, "commands")
    for usage in USAGES:
        assert usage.syntax in text
    found = json.loads(cli_output(capsys, "commands", "--json"))
    assert list(found) == ["commands", "who", "where", "when", "conditions", "amounts"]
    assert [one["syntax"] for one in found["commands"]] == [one.syntax for one in BUILTIN]


def test_commands_lists_a_scenarios_additions(capsys: pytest.CaptureFixture[str]) -> None:
    assert "primary" in cli_output(capsys, "commands", "pbft")
    found = json.loads(cli_output(capsys, "commands", "gossip", "--json"))
    assert "rumour AGENT TEXT" in [one["syntax"] for one in found["own"]]
    assert {"name", "help"} == set(found["modes"][0])
    assert cli.main(["commands", "gosip"]) == 2


def test_describe_gives_the_default_keys_of_an_experiment(capsys: pytest.CaptureFixture[str]) -> None:
    keys = [one["keys"] for one in json.loads(cli_output(capsys, "describe", "pbft", "--json"))["experiments"]]
    assert "h heals earlier; in proof of work, both sides would continue" in keys
    assert not [text for text in keys if "{" in text]


def test_describe_lists_the_built_in_commands(capsys: pytest.CaptureFixture[str]) -> None:
    text = cli_output(capsys, "describe", "pbft")
    for usage in BUILTIN:
        assert usage.syntax in text
    found = json.loads(cli_output(capsys, "describe", "pbft", "--json"))
    assert [one["name"] for one in found["titles"]] == ["primary"]
    assert len(found["language"]["who"]) == len(WHO)
