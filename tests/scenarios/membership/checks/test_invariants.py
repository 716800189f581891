"""Each invariant of the `membership` scenario fails when it should."""

import pytest

from scenarios.launch import launch
from scenarios.membership.protocol.peer import Peer
from tests.scenarios.membership import planted
from tests.scenarios.membership.support import pending, run_group
from tests.support.planted import Planted, with_fault


class Impatient(Peer):
    """a suspicion lasts one period"""

    def start_suspicion(self, suspicion):
        self.ctx.set_timer(("suspicion_expired", suspicion.member), self._period)


@pytest.mark.parametrize(
    ("bug", "script", "invariant", "detail"),
    [
        (
            planted.ForgetsIncarnation,
            "at 1s advertise m1 db\nat 2s crash m1\nat 3s restart m1",
            "incarnations-increase",
            "m1 announces incarnation 1 after 1",
        ),
        (
            planted.AliveAlwaysWins,
            "at 0s advertise m1 db\nat 1s latency 3s m1 > *",
            "incarnations-increase",
            "from suspect",
        ),
        (planted.KeepsSuspicionTimer, "at 1s freeze m1\nat 4s thaw m1", "suspicion-precedes-death", "not suspect it"),
        (Impatient, "at 1s crash m1", "suspicion-precedes-death", "dead after only 1s"),
        (planted.ListsSuspects, "at 1s crash m1", "routes-to-healthy", "m1, which it knows to be suspect"),
        (planted.CachesForever, "at 2s partition client-1 | *", "routes-to-healthy", "no member has recently listed"),
    ],
)
def test_a_safety_invariant_catches_its_bug(bug, script, invariant, detail):
    sim = launch(with_fault(Planted("membership", bug)), {"agents": 4}, 1, script)
    sim.run(until=12)
    assert detail in sim.invariant_checker.broken[invariant].detail
    run_group(script, 12, agents=4)


@pytest.mark.parametrize(
    ("script", "invariant", "detail"),
    [
        ("at 1s crash m1", "failures-detected", "has not declared m1 dead"),
        ("at 1s partition m1 | *\nat 7s heal", "views-converge", "as suspect"),
        ("at 1s partition client-1 | *\nat 7s heal", "services-discovered", "client-1 knows no instance of web"),
    ],
)
def test_a_liveness_invariant_is_pending_until_the_group_recovers(script, invariant, detail):
    sim = run_group(script, 6, agents=4)
    assert detail in pending(sim)[invariant]
    sim.run(until=25)
    assert not pending(sim)
