"""The obstacles of the voting scenario: a missing chair, or too few voters for a quorum."""

from collections.abc import Iterator

from engine.declarations.obstacles import Obstacle, Reach
from scenarios.common.coordinator import missing_coordinator, suggested_repair
from scenarios.common.silence import can_exchange
from scenarios.voting.protocol.roles import CHAIR
from scenarios.voting.queries import VotingRun, chair_of


def present_votes(sim: VotingRun) -> int:
    """Return the weight of the voters that can exchange messages with the chair."""
    return sum([weight for voter, weight in chair_of(sim).poll.roll.items() if can_exchange(sim, voter, CHAIR)])


def obstacles(sim: VotingRun) -> Iterator[Obstacle]:
    """Yield an obstacle if a poll is open or will open, and the chair cannot collect a quorum for it."""
    poll = chair_of(sim).poll

    def texts() -> tuple[str, ...]:
        return f"No quorum: the chair can get {present_votes(sim):,} of {poll.quorum:,} required votes", "No quorum"

    if sim.disturbed and (sim.params.poll_gap or not poll.counted):
        yield from missing_coordinator(
            sim, CHAIR, "chair", "no poll opens or closes", peers=poll.roll, peer_noun="voter"
        )
        if present_votes(sim) < poll.quorum:
            yield Obstacle(Reach.ALL, texts, answer=suggested_repair(sim))
