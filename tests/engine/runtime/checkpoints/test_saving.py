"""A checkpoint restores the record of a run's faults and commands."""

from tests.support.engine import puppet_run


def test_a_restore_keeps_earlier_faults_and_forgets_later_ones():
    sim = puppet_run()
    sim.apply("crash p-1")
    checkpoint = sim.checkpoint()
    sim.apply("leave p-2")
    assert sim.fault_effects == {"crash", "leave"}

    sim.restore(checkpoint)
    assert sim.fault_effects == {"crash"}
    assert set(sim.disturbed) == {"crash"}
    assert len(sim.commands) == len(sim.user_commands) == 1


def test_another_run_gets_the_faults_of_a_checkpoint():
    sim, other = puppet_run(), puppet_run()
    sim.apply("crash p-1")
    other.restore(sim.checkpoint())
    assert other.fault_effects == set(other.disturbed) == {"crash"}
    assert (other.commands, other.user_commands) == (sim.commands, sim.user_commands)
