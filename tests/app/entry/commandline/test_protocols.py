"""`swarmscope protocols`."""

import json

import pytest

from scenarios.registry import names
from tests.support.cli import command_error, command_output
from tests.support.paths import ROOT


@pytest.mark.integration
def test_every_scenario_is_listed_with_a_declared_protocol(capsys: pytest.CaptureFixture[str]) -> None:
    entries = json.loads(command_output(capsys, "protocols", "--json"))
    assert list(dict.fromkeys(entry["scenario"] for entry in entries)) == list(names())
    assert all(entry["messages"] and not entry["derived"] for entry in entries)
    text = command_output(capsys, "protocols")
    assert all(name in text for name in names())


def test_one_scenario_is_printed_in_full(capsys: pytest.CaptureFixture[str]) -> None:
    text = " ".join(command_output(capsys, "protocols", "Raft").split())
    assert "vote server > server shown as RequestVoteReply answers request-vote term: int, granted: bool" in text


def test_a_users_scenario_gets_a_derived_protocol(capsys: pytest.CaptureFixture[str]) -> None:
    [entry] = json.loads(command_output(capsys, "protocols", str(ROOT / "docs" / "examples" / "election.py"), "--json"))
    assert entry["derived"]
    assert {message["kind"] for message in entry["messages"]} == {"candidate", "elected"}


def test_an_unknown_scenario_is_refused(capsys: pytest.CaptureFixture[str]) -> None:
    assert "raft" in command_error(capsys, "protocols", "rafft")
