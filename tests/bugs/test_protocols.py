"""Tests the textbook protocols, and the others that have the same format."""

from typing import get_args, get_type_hints

import pytest

from swarmscope import hunt, simulate
from tests.bugs import field_reports, under_load
from tests.bugs.catalog import BUGS, PROTOCOLS
from tests.bugs.textbook import SCALES

pytestmark = pytest.mark.integration

UNTUNED = field_reports.PROTOCOLS | under_load.PROTOCOLS


def failed_invariants(sim, kinds=("safety", "liveness")):
    assert not sim.failures
    return [one["name"] for one in sim.invariants() if one["kind"] in kinds and not one["holds"]]


@pytest.mark.parametrize("bug", BUGS, ids=lambda bug: bug.label)
def test_a_script_violates_an_invariant_only_with_the_bug(bug):
    def run(name, script):
        sim = simulate(PROTOCOLS[bug.protocol], {"bug": name}, bug.seed, bug.until, script="\n".join(script))
        return failed_invariants(sim, ("safety",)) if bug.until else failed_invariants(sim)

    assert bug.invariant in run(bug.name, bug.script)
    assert run("none", bug.script) == []
    assert run(bug.name, ()) == []


@pytest.mark.parametrize("scale", SCALES)
@pytest.mark.parametrize("protocol", PROTOCOLS.values(), ids=PROTOCOLS)
def test_a_correct_protocol_reaches_its_goal_in_a_time_that_follows_the_scale(protocol, scale):
    usual, scaled = simulate(protocol), simulate(protocol, {"scale": scale})

    assert scaled.over == protocol.goal
    assert failed_invariants(scaled) == []
    assert scaled.params.latency == pytest.approx(usual.params.latency * scale)
    assert 0.5 < scaled.seconds / (usual.seconds * scale) < 2  # each scale draws another workload


@pytest.mark.parametrize("scale", SCALES)
def test_the_horizon_follows_the_scale(scale):
    sim = simulate(PROTOCOLS["abd"], {"scale": scale}, script="loss 100%")

    assert sim.seconds == pytest.approx(PROTOCOLS["abd"].horizon * scale)


@pytest.mark.parametrize("protocol", PROTOCOLS.values(), ids=PROTOCOLS)
def test_every_bug_has_a_proof(protocol):
    choices = get_args(get_type_hints(protocol.Params)["bug"])

    assert {bug.name for bug in BUGS if bug.protocol == protocol.name} == set(choices) - {"none"}


@pytest.mark.slow
@pytest.mark.parametrize("protocol", UNTUNED.values(), ids=UNTUNED)
def test_the_search_finds_no_violation_in_a_correct_protocol(protocol):
    assert [(find["invariant"], find["script"]) for find in hunt(protocol, budget=200, jobs=1)] == []
