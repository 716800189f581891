"""The list of commands in `swarmscope --help`."""

import re

import pytest

from app.entry.commandline.cli import main
from app.entry.commandline.commands import cli


def test_help_starts_with_play_and_lists_every_command_whole(capsys):
    assert main(["--help"]) == 0
    listing = capsys.readouterr().out.partition("Watch and break a protocol:")[2]
    names = re.findall(r"^  (\w+)", listing, re.MULTILINE)
    assert names[0] == "play"
    assert sorted(names) == sorted(cli.commands)
    assert "..." not in listing


@pytest.mark.parametrize(
    ("command", "option", "first", "second"),
    [
        ("sweep raft", "--metric", "outage", "behind"),
        ("sweep raft", "--script", "crash.txt", "loss.txt"),
        ("run raft", "--script", "crash.txt", "loss.txt"),
        ("hunt raft", "--script", "crash.txt", "loss.txt"),
        ("hunt raft", "--invariant", "linearizable", "log_matching"),
        ("hunt raft", "--faults", "crash", "partition"),
        ("node", "--nemesis", "kill", "pause"),
        ("node", "--consistency-models", "serializable", "read-committed"),
        ("odds run.swarm", "--condition", "time>1", "time>2"),
        ("export run.swarm", "--pane", "main", "events"),
        ("export run.swarm", "--branches", "1", "2"),
    ],
)
def test_a_repeated_option_that_could_be_a_list_is_refused(capsys, command, option, first, second):
    assert main([*command.split(), option, first, f"{option}={second}"]) == 2
    assert f"{option} can be given only once, but it has the values '{first}' and '{second}'" in capsys.readouterr().err
