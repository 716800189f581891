"""Lines become commands in order, and only those of a crashed node are dropped."""

import json

import pytest

from app.runs.real_programs.output_queue import OutputQueue
from app.runs.real_programs.realtime.processes import ProgramError


def lines(dest, count):
    return [json.dumps({"src": "n1", "dest": dest, "body": {"number": number}}).encode() for number in range(count)]


def test_many_lines_share_a_command_but_replies_to_clients_do_not():
    queue = OutputQueue({"c1"})
    queue.add("n1", [*lines("n2", 2), *lines("c1", 1), b"  ", *lines("n2", 510)])
    commands = [(command.name, command.args[-1].count("dest")) for command in queue.commands()]
    assert commands == [("says", 1), ("says", 1), ("says", 1), ("burst", 500), ("burst", 10)]


def test_long_lines_do_not_share_a_command():
    queue = OutputQueue(())
    queue.add("n1", lines("n" * 10_000, 9))
    assert [command.name for command in queue.commands()] == ["says"] * 9


def test_a_crash_before_a_burst_runs_keeps_the_lines_of_other_nodes():
    queue = OutputQueue(())
    queue.add("n1", lines("n2", 9))
    queue.add("n2", lines("n1", 1))
    commands = queue.commands()
    next(commands)
    queue.discard("n1")
    assert queue.is_obsolete()
    assert [(command.args[0], queue.is_obsolete()) for command in commands] == [("n2", False)]


def test_the_lines_before_an_invalid_one_still_count():
    queue = OutputQueue(())
    queue.add("n1", [*lines("n2", 9), b"debug"])
    commands = queue.commands()
    assert next(commands).name == "burst"
    with pytest.raises(ProgramError, match="n1 wrote a line that is not JSON: debug"):
        next(commands)
