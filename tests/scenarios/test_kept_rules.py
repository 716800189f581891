"""A subclass of a built-in scenario inherits its guide, and the texts that state its rules only if it keeps them."""

import pytest

from engine.base.errors import ScenarioError
from engine.base.viewdata.guide import FaultToTry, Guide
from scenarios.guides import DEFAULT_FAULTS, declared_faults, guide_of, suggested_faults
from scenarios.launch import launch
from scenarios.raft.scenario import Raft
from scenarios.registry import find
from tests.support.commentary import reasons_of


class Changed(Raft):
    """Raft with other rules."""


class Kept(Raft):
    """Raft with the same rules."""

    stories = Raft.stories


def stops_after_a_crash(kind):
    sim = launch(kind, kind.presets["demo"], 1, "at 0.6s crash leader", record=True)
    sim.run(until=1.5)
    return sim.fault_log.stories.count


def test_a_subclass_inherits_no_commentary():
    assert reasons_of(Changed()) is None
    assert suggested_faults(Changed, ()) == DEFAULT_FAULTS
    assert stops_after_a_crash(Changed) == 0


def test_one_line_keeps_the_commentary():
    assert declared_faults(Kept) == declared_faults(Raft) != ()
    assert reasons_of(Kept()) is reasons_of(Raft()) is not None
    assert stops_after_a_crash(Kept) == stops_after_a_crash(Raft) > 1


@pytest.mark.parametrize("name", ["delegation", "finality"])
def test_the_same_line_keeps_the_suggested_faults_of_a_comparison(name):
    base = find(name)
    kept, changed = type("Kept", (base,), {"stories": base.stories}), type("Changed", (base,), {})
    assert declared_faults(kept) == declared_faults(base) != declared_faults(changed) == ()


def test_a_subclass_inherits_the_guide_and_the_tutorials_but_describes_itself():
    assert Changed.experiments == Raft.experiments
    assert guide_of(Changed).main_view == guide_of(Raft).main_view != ""
    assert guide_of(Changed).summary == "Raft with other rules."


def test_the_faults_of_an_own_guide_replace_those_of_the_commentary():
    fault = FaultToTry("Crash a client", "crash c-1", "Its request gets no answer.")

    class Guided(Raft):
        guide = Guide(faults=(fault,))
        stories = Raft.stories

    assert declared_faults(Guided) == (fault,)


def test_the_stories_decide_whether_a_variant_with_a_guide_gets_the_suggested_faults():
    class Copied(Raft):
        guide = Raft.guide

    class Described(Raft):
        guide = Guide(summary="Raft with another guide.")
        stories = Raft.stories

    assert (declared_faults(Copied), declared_faults(Described)) == ((), declared_faults(Raft))


def with_faults_for(suggest):
    kind = type("Suggesting", (Raft,), {"guide": Guide(faults_for=suggest)})
    return kind, launch(kind, {}, 1)


def test_an_authors_function_suggests_faults_for_the_run():
    kind, sim = with_faults_for(lambda sim: [FaultToTry("Crash", f"crash {sim.names[0]}", "It stops.")])
    assert [fault.command for fault in suggested_faults(kind, [sim])] == [f"crash {sim.names[0]}"]


def test_a_mistake_in_that_function_is_reported_and_the_run_gets_the_default_faults():
    kind, sim = with_faults_for(lambda sim: ["crash"])
    with pytest.raises(ScenarioError, match="must yield only FaultToTry"):
        declared_faults(kind, [sim])
    assert suggested_faults(kind, [sim]) == DEFAULT_FAULTS and isinstance(sim.sample_error, ScenarioError)
