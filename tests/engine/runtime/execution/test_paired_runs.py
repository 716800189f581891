"""Selectors in runs that get the same commands."""

import pytest

from engine.base.commands.values import Selector, SelectorTerm
from engine.base.errors import CommandError
from engine.runtime.execution.paired_runs import NameSampler, PairedRuns
from engine.simulation import Simulation
from tests.support.engine import PuppetParams, PuppetScenario

PLAIN, WITH_EXTRA = PuppetScenario(PuppetParams(agents=3)), PuppetScenario(PuppetParams(agents=4, extras=1))


def selector(*names):
    return Selector(tuple(map(SelectorTerm, names)))


def test_a_name_from_the_other_run_is_left_out_and_is_an_error_by_itself():
    runs = PairedRuns(PLAIN, [WITH_EXTRA])
    assert runs.without_foreign_terms(selector("x-1", "p-1", "role:extra")) == selector("p-1")
    with pytest.raises(CommandError, match="only in the run of"):
        runs.without_foreign_terms(selector("x-1"))


def test_only_agents_that_joined_in_a_role_of_this_run_alone_are_extra():
    initial = [role for _, role in WITH_EXTRA.population()]
    assert PairedRuns(WITH_EXTRA, [PLAIN]).count_extra_agents([*initial, "puppet", "extra", "puppet"]) == 1


def test_samplers_pick_the_same_names_whatever_their_ids_and_new_ones_each_time():
    def draws(names):
        sampler = NameSampler(1, "commands", names)
        return [[names[id] for id in sampler.sample(range(len(names)), 3)] for _ in range(2)]

    first, second = draws("abcdefgh")
    assert draws("hgfedcba") == [first, second] and first != second


def test_an_agent_that_joins_both_runs_gets_the_same_name():
    other = PuppetScenario(PuppetParams(agents=4))
    first, second = Simulation(WITH_EXTRA, twins=(other,)), Simulation(other, twins=(WITH_EXTRA,))
    first.apply("join extra")
    for sim in (first, second):
        sim.apply("join puppet")
    assert first.names[-1] == second.names[-1] == "p-5"
