"""The obstacle of a protocol whose work passes through one agent, such as a scheduler, that has no backup."""

from collections.abc import Collection, Iterator

from engine.declarations.obstacles import Obstacle, Reach
from engine.simulation import Simulation
from scenarios.common.silence import can_exchange, describe_isolation, is_silent


def is_unreachable(sim: Simulation, agent: int, peers: Collection[int]) -> bool:
    """Return whether `agent` has stopped, or has `peers` and can exchange messages with none of them."""
    if not sim.is_up(agent):
        return True
    return bool(peers) and not any(can_exchange(sim, agent, peer) for peer in peers)


def suggested_repair(sim: Simulation) -> str:
    """Return the `Obstacle.answer` for an obstacle that a partition can cause."""
    return "heal" if sim.network.cuts else ""


def missing_coordinator(
    sim: Simulation,
    agent: int,
    noun: str,
    consequence: str,
    *,
    peers: Collection[int],
    peer_noun: str,
    reach: Reach = Reach.ALL,
) -> Iterator[Obstacle]:
    """Yield an obstacle if the coordinator `agent` has stopped, or is cut off from all its `peers`.

    Its texts are like "No scheduler: `consequence`" and "The scheduler can reach no worker", with the two nouns.
    """

    def isolation_texts() -> tuple[str, ...]:
        return f"The {noun} {describe_isolation(sim, agent, peers, peer_noun)}", f"The {noun} is isolated"

    if not sim.is_up(agent):
        yield Obstacle(reach, lambda: (f"No {noun}: {consequence}", f"No {noun}"))
    elif is_unreachable(sim, agent, peers):
        is_deaf = all(is_silent(sim, peer, agent) for peer in peers)  # otherwise, results can still reach it
        yield Obstacle(reach if is_deaf else Reach.SOME, isolation_texts, answer=suggested_repair(sim))
