"""The obstacle of the quorum scenario: keys with too few reachable replicas."""

from collections.abc import Iterator

from engine.declarations.obstacles import Obstacle, Reach
from scenarios.common.coordinator import suggested_repair
from scenarios.quorum.queries.cluster import fewest_replicas
from scenarios.quorum.queries.run import QuorumRun


def obstacles(sim: QuorumRun) -> Iterator[Obstacle]:
    """Yield an obstacle if a client cannot reach a strict quorum for some key."""
    params = sim.params
    quorum = max(params.r, params.w)

    def texts() -> tuple[str, ...]:
        reached = f"A client reaches {fewest_replicas(sim)} of a key's {params.n} replicas"
        return f"{reached}, and a quorum needs {quorum}", "Some keys have no quorum"

    if sim.disturbed and not params.sloppy and fewest_replicas(sim) < quorum:
        yield Obstacle(Reach.SOME, texts, answer=suggested_repair(sim))
