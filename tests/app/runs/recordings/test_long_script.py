"""The work of recording a script grows linearly with its length."""

import pytest

from engine.base.commands.vocabulary import ScheduledCommand

COMMANDS = 200


@pytest.mark.integration
def test_a_pending_command_is_not_compared_with_every_other(run_cli, write, tmp_path, monkeypatch):
    comparisons = []
    is_equal = ScheduledCommand.__eq__

    def compare(one, other):
        comparisons.append(one)
        return is_equal(one, other)

    monkeypatch.setattr(ScheduledCommand, "__eq__", compare)
    script = write("faults.txt", "".join(f"at {second + 1}s loss 1%\n" for second in range(COMMANDS)))
    run_cli(f"run gossip --until 1ms --script '{script}' --record '{tmp_path / 'run.swarm'}'")
    assert len(comparisons) < 5 * COMMANDS
