"""A mark is one value in one place, so a value that moves to another place is a change."""

from engine.runtime.liveness.progress import event_marks, state_marks
from tests.support.engine import puppet, puppet_run


def test_the_same_value_in_another_agent_is_another_mark():
    def marks(agent):
        sim = puppet_run()
        puppet(sim, agent).fame = 1
        return set(state_marks(sim))

    assert marks(0) == marks(0) != marks(1)


def test_the_same_value_in_another_attribute_is_another_mark():
    def marks(**attributes):
        sim = puppet_run()
        vars(puppet(sim, 0)).update(attributes)
        return set(state_marks(sim))

    assert marks(sent=1, received=2) != marks(sent=2, received=1)


def test_the_mark_of_an_event_depends_on_its_target_and_content_but_not_its_time():
    def marks(command):
        sim = puppet_run()
        sim.apply(command)
        return set(event_marks(sim))

    assert marks("send p-1 p-2 hi") != marks("send p-1 p-3 hi")
    assert marks("send p-1 p-2 hi") != marks("send p-1 p-2 bye")
    assert marks("drill p-1 1s") == marks("drill p-1 2s") != set()
