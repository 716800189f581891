"""The obstacle of a Paxos run: no proposer reaches a quorum of acceptors."""

from __future__ import annotations

from collections.abc import Iterator

from engine.base.plural import plural
from engine.declarations.obstacles import Obstacle, Reach
from engine.views.stopped import running
from scenarios.common.coordinator import suggested_repair
from scenarios.common.silence import can_exchange
from scenarios.paxos.protocol.acceptor import Acceptor
from scenarios.paxos.protocol.proposer import LEADING, Proposer
from scenarios.paxos.queries.run import PaxosRun


def obstacles(sim: PaxosRun) -> Iterator[Obstacle]:
    """Yield an obstacle if proposers are running, and none of them can get a value chosen."""
    proposers = running(sim, Proposer)

    def texts() -> tuple[str, ...]:
        reached = plural(max([_reached_acceptors(sim, proposer) for proposer in proposers]), "acceptor")
        quorum = max(sim.params.phase1_quorum, sim.params.phase2_quorum)
        return f"No quorum: a proposer gets replies from at most {reached} and needs {quorum}", "No quorum"

    if proposers and not any(reaches_quorum(sim, proposer) for proposer in proposers):
        yield Obstacle(Reach.ALL, texts, answer=suggested_repair(sim))


def _reached_acceptors(sim: PaxosRun, proposer: Proposer) -> int:
    return sum([can_exchange(sim, proposer.id, acceptor.id) for acceptor in sim.alive(Acceptor)])


def reaches_quorum(sim: PaxosRun, proposer: Proposer) -> bool:
    """Return whether `proposer` reaches the quorums that it needs. A leader has completed phase 1."""
    phase1 = 0 if proposer.phase == LEADING else sim.params.phase1_quorum
    return bool(_reached_acceptors(sim, proposer) >= max(phase1, sim.params.phase2_quorum))
