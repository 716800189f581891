"""A subclass of a built-in scenario inherits its guide, and not its commentary."""

from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.commentary import Commentary, commentary_of
from scenarios.guides import DEFAULT_FAULTS, declared_faults, guide_of, suggested_faults
from scenarios.launch import launch
from scenarios.raft.scenario import Raft


class Changed(Raft):
    """Raft with other rules."""


class Kept(Raft):
    """Raft with the same rules."""

    commentary = Raft.commentary
    stories = Raft.stories


def stops_after_a_crash(kind):
    sim = launch(kind, kind.presets["demo"], 1, "at 0.6s crash leader", record=True)
    sim.run(until=1.5)
    return sim.fault_log.stories.count


def test_a_subclass_inherits_no_commentary():
    assert commentary_of(Changed) == Commentary()
    assert suggested_faults(Changed, ()) == DEFAULT_FAULTS
    assert stops_after_a_crash(Changed) == 0


def test_one_line_keeps_the_commentary():
    assert declared_faults(Kept) == declared_faults(Raft)
    assert stops_after_a_crash(Kept) == stops_after_a_crash(Raft) > 1


def test_a_subclass_inherits_the_guide_and_the_tutorials_but_describes_itself():
    assert Changed.experiments == Raft.experiments
    assert guide_of(Changed).main_view == guide_of(Raft).main_view != ""
    assert guide_of(Changed).summary == "Raft with other rules."


def test_the_faults_of_an_own_guide_replace_those_of_the_commentary():
    fault = FaultToTry("Crash a client", "crash c-1", "Its request gets no answer.")

    class Guided(Raft):
        guide = Guide(faults=(fault,))
        commentary = Raft.commentary

    assert declared_faults(Guided) == (fault,)


def test_another_value_of_that_name_is_the_authors_own():
    class Own(Raft):
        commentary = "none"

    assert (Own.commentary, commentary_of(Own)) == ("none", Commentary())
