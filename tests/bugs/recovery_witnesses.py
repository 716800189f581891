"""A witness for each recovery bug: a run at the scale of `hunt_params` in which the bug does harm."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from itertools import combinations
from typing import Any

from engine.simulation import Simulation
from tests.bugs import recovery_bugs as bugs
from tests.support.planted import Planted


@dataclass(frozen=True, kw_only=True)
class Witness:
    """A bug, and the faults after which `harm` is true at the time `until`."""

    bug: Planted
    faults: tuple[str, ...]  # each is a script with one fault, and with its end if it has one
    harm: Callable[[Simulation], bool]
    until: float
    interrupts_recovery: bool = False  # the last fault hits a step of the recovery from one that is still active
    workload: str = ""  # a script of the scenario's own commands
    params: Mapping[str, Any] = field(default_factory=dict)  # values from the scenario's `hunt_variations`
    seed: int = 0


def fails(invariant: str) -> Callable[[Simulation], bool]:
    """Return a test of whether `invariant` is violated or pending."""
    return lambda sim: {one["name"]: one["holds"] for one in sim.invariants()}[invariant] is False


def balances_differ(sim: Simulation) -> bool:
    """Return whether two PBFT replicas have different balances after the same sequence number."""
    return any(
        first.last_executed == second.last_executed and first.bank.ledger.balances != second.bank.ledger.balances
        for first, second in combinations(sim.agents[: sim.params.replicas], 2)
    )


WITNESSES = (
    Witness(
        bug=Planted("pbft", bugs.ClearsPreparedInNewView),
        faults=("at 1100ms partition r0 | r1,r2,r3", "at 2377ms partition r3 | *\nat 4797ms heal"),
        interrupts_recovery=True,
        harm=fails("agreement"),
        until=9,
    ),
    Witness(
        bug=Planted("streams", bugs.PublishesElectionBeforeWriting),
        faults=(
            "at 2250ms partition b-1 | controller,b-2\nat 4673ms heal",
            "at 3963ms crash controller\nat 4193ms restart controller",
        ),
        interrupts_recovery=True,
        harm=fails("no-acknowledged-loss"),
        until=10,
    ),
    Witness(
        bug=Planted("quorum", bugs.IgnoresFailedRepair),
        workload="at 3s put c1 k1 milk\nat 3250ms get c2 k1\nat 3800ms get c3 k1",
        faults=("at 3080ms partition c1 > n1,n2", "at 3330ms partition c2 > n1,n2"),
        interrupts_recovery=True,
        harm=fails("linearizable"),
        until=5,
        seed=86,
    ),
    Witness(
        bug=Planted("messaging", bugs.ReturnsOrderOnce),
        params={"steps": True},
        faults=(
            "at 500ms crash aggregator\nat 5500ms restart aggregator",
            "at 4510ms partition tea-words,coffee-words > a-01\nat 4710ms heal",
        ),
        interrupts_recovery=True,
        harm=fails("nothing-forgotten"),
        until=8,
    ),
    Witness(
        bug=Planted("auction", bugs.VotesRightAfterRestart),
        faults=("at 610ms partition m-1 | s-1", "at 3100ms crash w-1\nat 3110ms restart w-1"),
        harm=fails("one-manager"),
        until=6,
    ),
    Witness(
        bug=Planted("streams", bugs.TruncatesToHighWatermark),
        faults=("at 1460ms crash b-1\nat 5460ms restart b-1", "at 2880ms crash b-2\nat 4690ms restart b-2"),
        harm=fails("no-acknowledged-loss"),
        until=10,
    ),
    Witness(
        bug=Planted("interop", bugs.NewKeysPerSession),
        params={"mcp": "2025-11-25"},
        faults=("at 530ms partition tools > agent-1\nat 830ms heal", "at 930ms crash tools\nat 1030ms restart tools"),
        harm=fails("at-most-once"),
        until=8,
    ),
    Witness(
        bug=Planted("crdt", bugs.RelaysDeltasAfterState),
        params={"sync": "delta"},
        faults=("at 760ms partition r1 | r3", "at 1680ms crash r1\nat 1780ms restart r1"),
        harm=fails("strong-convergence"),
        until=4,
    ),
    Witness(
        bug=Planted("pbft", bugs.RestoresOnlyBalances),
        faults=("at 370ms partition r3 | *\nat 910ms heal",),
        harm=balances_differ,
        until=6,
    ),
    Witness(
        bug=Planted("negotiation", bugs.AcceptsGrantOfEarlierAttempt),
        faults=("at 330ms latency 5s gpu > p2\nat 1830ms latency default gpu > p2",),
        harm=fails("no-over-allocation"),
        until=15,
    ),
    Witness(
        bug=Planted("scaling", bugs.ResendsOnce),
        faults=("at 1200ms crash coordinator\nat 3700ms restart coordinator",),
        harm=fails("none-lost"),
        until=10,
    ),
    Witness(
        bug=Planted("scheduling", bugs.IgnoresQuickRestart),
        faults=("at 1330ms crash w-1\nat 1430ms restart w-1",),
        harm=fails("all-tasks-done"),
        until=60,
    ),
)
