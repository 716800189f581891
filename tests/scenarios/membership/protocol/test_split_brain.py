"""With `split_brain=keep-majority`, only the majority side of a partition serves."""

import pytest

from engine.declarations.stories import obstacle_of
from scenarios.membership.protocol.member import Member
from scenarios.membership.protocol.messages import Call, Instances, Lookup
from scenarios.membership.screen import views
from tests.scenarios.membership.support import DETECTORS, pending, run_group
from tests.support.handlers import receive


def run_protected(script, until=25, **params):
    return run_group(script, until, split_brain="keep-majority", suspicion=1, **params)


def stopped(sim):
    return [member.name for member in sim.alive(Member) if views.agent_row(sim, member).state == "not serving"]


@pytest.mark.integration
@pytest.mark.parametrize(("seed", "detector"), list(enumerate(DETECTORS)))
@pytest.mark.parametrize(
    ("sides", "losers"),
    [("m1,m2,m3", (1, 2, 3)), ("m1,m2,m3,m4", (5, 6, 7, 8)), ("m1,m2,m3 | m4,m5,m6", range(1, 9))],
)
def test_each_minority_stops_until_the_partition_heals(sides, losers, seed, detector):
    heal = 70 if detector == "lifeguard" else 20
    sim = run_protected(f"at 1s partition {sides} | *\nat {heal}s heal", heal - 1, seed=seed, detector=detector)
    assert stopped(sim) == [f"m{number}" for number in losers]
    sim.run(until=heal + 15)
    assert stopped(sim) == []


def test_both_sides_serve_by_default():
    assert stopped(run_group("at 1s partition m1,m2,m3 | *", 25)) == []


@pytest.mark.parametrize("fault", ["crash", "leave"])
def test_the_last_three_of_eight_members_refuse_lookups_and_requests(fault):
    sim = run_protected(f"at 1s {fault} m4,m5,m6,m7,m8")
    assert [sim.names[one] for one in obstacle_of(sim).agents] == ["m1", "m2", "m3"]
    assert not pending(sim)
    member, client = sim.agents[0], sim.ids["client-1"]
    assert receive(member, client, Lookup("web", 0)) == [Instances((), 0)]
    timers = set(member.ctx.timers)
    receive(member, client, Call(1, "web"))
    assert set(member.ctx.timers) == timers


def test_new_members_do_not_give_the_minority_a_majority():
    sim = run_protected("at 1s join 3 member\nat 8s partition m1,m2,m3,m4,m5 | *", 35)
    assert stopped(sim) == ["m6", "m7", "m8", "m9", "m10", "m11"]
