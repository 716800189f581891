"""Scheduled commands at the edges of a run."""

from tests.support.engine import S, puppet_run


def test_scheduling_a_comment_does_nothing():
    sim = puppet_run()
    sim.schedule("# crash p-1", at=S)
    assert sim.pending == []


def test_a_command_after_the_horizon_runs():
    sim = puppet_run()
    sim.schedule("at 20s crash p-1")
    sim.finish()
    assert (sim.commands, sim.warnings) == (["at 20s crash p-1"], ())
