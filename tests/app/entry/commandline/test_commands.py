"""The list of commands in `swarmscope --help`."""

import re

from app.entry.commandline.cli import main
from app.entry.commandline.commands import cli


def test_help_starts_with_play_and_lists_every_command_whole(capsys):
    assert main(["--help"]) == 0
    listing = capsys.readouterr().out.partition("Watch and break a protocol:")[2]
    names = re.findall(r"^  (\w+)", listing, re.MULTILINE)
    assert names[0] == "play"
    assert sorted(names) == sorted(cli.commands)
    assert "..." not in listing
