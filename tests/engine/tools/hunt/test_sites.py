"""The choice of the moments at which the local search adds a fault."""

import pytest

from engine.base.streams import Stream
from engine.tools.hunt.sites import TRIALS_PER_PLAN, FaultSite, choose_sites
from engine.tools.hunt.trial import Situation


def situation(event, **changes):
    best = Situation(event, has_sent=True, is_before_next=False, trigger="", is_routine=False, has_active_fault=True)
    return best._replace(**changes)


def choose(situations, tries, faults=1):
    sites = [FaultSite(events, one, faults) for events, one in enumerate(situations)]
    return [site.events for site in choose_sites(sites, tries, Stream(1, "test"))]


def test_each_situation_gets_one_site_in_the_order_of_the_run():
    a, b = situation("a"), situation("b")
    assert choose([a, a, b], {a: 2, situation("other"): 100}) in ([0, 2], [1, 2])


def test_a_situation_that_was_tried_more_than_the_average_is_left_out_unless_it_is_the_best():
    rare, common, most = map(situation, ("rare", "common", "most"))
    tries = {rare: 0, common: 20, most: 25}
    assert choose([common, rare], tries) == [1]
    assert choose([most, common], tries) == [1]


def test_a_plan_takes_no_further_site_once_it_has_enough_trials():
    assert len(choose(map(situation, "abcd"), {situation("other"): 100}, TRIALS_PER_PLAN // 2)) == 2


@pytest.mark.parametrize("change", [{"is_routine": True}, {"is_before_next": True}, {"has_active_fault": False}])
def test_a_less_promising_situation_is_tried_less_often(change):
    worse, best = situation("a", **change), situation("b")
    assert choose([worse, best], {worse: 10, best: 15}, TRIALS_PER_PLAN) == [1]
