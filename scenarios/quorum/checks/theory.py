"""The expected staleness, availability and balance of a quorum system.

- With random quorums and no repair, as in `--preset staleness`, `stale_rate` is p = C(n − w, r) / C(n, r). That is
  2/3 in the preset. The table `staleness` gives the share of gets within k versions, which is 1 − pᵏ (Bailis et al.
  2012).
- With `-p uptime=0.9 -p read_repair=no` and `r` = `w` = 1, 2 or 3, `availability` is 0.999, 0.972 or 0.729.
- Over many seeds, the root mean square of `imbalance` is √((nodes − 1) / (nodes × tokens + 1)). For ten nodes, that is
  0.095 with 100 tokens, and 0.905 with one.
- A node that joins takes 1 / (nodes + 1) of the ring on average, and no other key changes its first replica.
"""

from collections.abc import Mapping
from math import comb, fsum, prod, sqrt
from typing import Any

from engine.declarations.theory import Theory, broken_premise, first_false_premise
from scenarios.quorum.checks.metrics import PURGED
from scenarios.quorum.queries import counters
from scenarios.quorum.queries.cluster import current_ring
from scenarios.quorum.queries.run import QuorumRun

LOAD_COMMANDS = ("get", "put", "delete")
QUORUM_BREAKERS = ("join", "leave", "byzantine", "edit")  # the commands after which r + w > n can miss a write


def stale_probability(n: int, r: int, w: int) -> float:
    """Return the probability that r random replicas of n include none of w others (Bailis et al. 2012)."""
    return comb(n - w, r) / comb(n, r)


def quorum_availability(n: int, needed: int, uptime: float) -> float:
    """Return the probability that at least `needed` of n replicas are up, if each is up with probability `uptime`."""
    return fsum([comb(n, up) * prod([uptime] * up + [1 - uptime] * (n - up)) for up in range(needed, n + 1)])


def expected_imbalance(nodes: int, tokens: int) -> float:
    """Return the standard deviation of a node's share of the ring, divided by its mean, for uniform random tokens."""
    return sqrt((nodes - 1) / (nodes * tokens + 1)) if nodes else 0.0


def theories(sim: QuorumRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Return the theoretical value of each metric that has one."""
    return {
        "stale_rate": _staleness(sim),
        "availability": _availability(sim),
        "imbalance": Theory(expected_imbalance(len(current_ring(sim).nodes), sim.params.tokens)),
    }


def _staleness(sim: QuorumRun) -> Theory:
    params = sim.params
    has_purged = bool(sim.meters.tables.get(PURGED))
    if params.quorums_intersect and not has_purged and sim.disturbed.keys().isdisjoint(QUORUM_BREAKERS):
        return Theory(0.0)
    premises = {
        "quorums are sloppy": not params.sloppy,
        "it needs fanout=quorum": params.fanout == "quorum",
        "replicas are repaired": not params.read_repair and not params.anti_entropy,
        "it needs clients=1": params.clients == 1,
        "operations fail": not params.loss and params.uptime == 1,
        "tombstones were purged": not has_purged,
    }
    withheld = broken_premise(sim.disturbed, LOAD_COMMANDS) or first_false_premise(premises)
    return Theory(withheld=withheld) if withheld else Theory(stale_probability(params.n, params.r, params.w))


def _availability(sim: QuorumRun) -> Theory:
    params = sim.params
    premises = {
        "messages are lost": not params.loss,
        "the timeout is too short": not params.has_short_timeout,
        "quorums are sloppy": not params.sloppy or params.uptime == 1,
        "it needs fanout=all": params.fanout == "all" or params.uptime == 1,
    }
    if withheld := broken_premise(sim.disturbed, LOAD_COMMANDS) or first_false_premise(premises):
        return Theory(withheld=withheld)
    gets = counters.READS.value(sim) + counters.FAILED_GETS.value(sim)
    writes = counters.WRITES.value(sim) + counters.FAILED_WRITES.value(sim)
    write_share = writes / (gets + writes) if gets + writes else params.write_share
    for_gets, for_writes = [quorum_availability(params.n, needed, params.uptime) for needed in (params.r, params.w)]
    return Theory(for_gets + write_share * (for_writes - for_gets))
