"""The expected values of the Paxos metrics."""

from collections.abc import Mapping
from typing import Any

from engine.declarations.theory import Theory, approximately, broken_premise
from scenarios.paxos.queries.run import PaxosRun


def theories(sim: PaxosRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Return the message delays and messages that one value costs without contention or faults."""
    params = sim.params
    obstacle = (
        broken_premise(sim.disturbed, ("propose", "join"))
        or ("messages are lost" if params.loss else "")
        or ("ballots were preempted" if measured["preempted"] else "")
        or ("values have collided" if measured["collisions"] else "")
    )
    if obstacle:
        return {name: Theory(withheld=obstacle) for name in ("delays_per_decision", "messages_per_decision")}
    delays = 2.0
    messages = params.acceptors * (1 + params.proposers + params.learners)
    if params.variant == "basic":  # phase 1
        delays += 2.0
        messages += 2 * params.acceptors
    elif params.has_stable_leader:
        delays += 1.0 - 1.0 / params.proposers  # the share of values that are forwarded to the leader
    return {
        "delays_per_decision": approximately(delays),
        "messages_per_decision": approximately(messages),
    }
