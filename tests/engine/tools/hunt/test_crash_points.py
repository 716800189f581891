"""Both searches crash agents at their crash points, within the fault model."""

from itertools import islice

import pytest

from engine.base.errors import CommandError
from engine.tools.hunt.enumeration import Enumeration, ExhaustiveOptions
from engine.tools.hunt.exhaustive import ExhaustiveSearch
from engine.tools.hunt.hunter import Hunter
from engine.tools.hunt.schedule import Schedule
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.shrinking import Shrinker
from tests.support.crash_points import Payments


def crash_space(kind=Payments, **options) -> SearchSpace:
    return SearchSpace(kind, {}, faults=("crash",), invariant="booked-once", **options)


@pytest.mark.integration(everywhere=True)
def test_the_default_search_finds_an_effect_before_its_checkpoint():
    space = crash_space()
    found = next(result for result in islice(Hunter(space).results(), 100) if result.violation)
    crash, restart = Shrinker(space, found).shrink().script
    assert crash.endswith("payer at after-send") and " restart " in restart


def test_the_exhaustive_search_finds_it_with_one_fault():
    search = ExhaustiveSearch(Enumeration(crash_space(), ExhaustiveOptions(1)))
    search.run()
    [fault] = search.counterexample_faults
    assert fault.description == "at 1s, crash payer at after-send and restart it at once"


def test_the_survey_knows_a_point_that_only_a_recovery_reaches():
    points = [sites[0].point for sites in crash_space().base.survey.crash_sites]
    assert points == ["before-booking", "after-send", "recovering"]


def test_no_search_crashes_an_exempt_role():
    space = crash_space(type("Mine", (Payments,), {"__module__": __name__, "unsafe": ("crash role:payer",)}))
    assert [sites[0].who for sites in space.base.survey.crash_sites] == ["role:bank"]
    search = ExhaustiveSearch(Enumeration(space, ExhaustiveOptions(1)))
    search.run()
    assert search.is_complete and search.evidence.faults == {"crash", "crash at before-booking"}


@pytest.mark.parametrize(
    "commands", [("crash bank", "crash payer at after-send"), ("crash payer at after-send", "crash bank")]
)
def test_a_waiting_crash_counts_as_an_agent_that_is_down(commands):
    sim = crash_space(max_down=1).start_simulation(Schedule(0))
    sim.apply(commands[0])
    with pytest.raises(CommandError, match="more agents would be down"):
        sim.apply(commands[1])
