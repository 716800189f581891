"""The theoretical values of the metrics."""

from collections.abc import Mapping
from typing import Any

from engine.declarations.theory import Theory
from scenarios.security.checks.adversary import adversary_of
from scenarios.security.queries.cluster import true_totals
from scenarios.security.queries.run import SecurityRun


def theories(sim: SecurityRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Return 0 for each attack that the enabled defences rule out, and the true totals."""
    params = sim.params
    is_authentic = params.signatures and adversary_of(sim).stolen_serial is None
    ruled_out = {
        "read_by_adversary": params.encryption and is_authentic,
        "forged_accepted": is_authentic,
        "replays_accepted": params.replay_protection,
    }
    theories = {name: Theory(0) for name, is_ruled_out in ruled_out.items() if is_ruled_out}
    if totals := true_totals(sim):
        theories |= {"sum": Theory(totals[0]), "yes_votes": Theory(totals[1])}
    return theories
