"""The obstacle of a hybrid run: too few validators vote to finalize a checkpoint."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.obstacles import Obstacle, Reach
from engine.simulation import Simulation
from scenarios.common.coordinator import suggested_repair
from scenarios.common.silence import can_exchange
from scenarios.hybrid.protocol.casper import is_supermajority
from scenarios.hybrid.queries import nodes


def count_voters(sim: Simulation, node: int) -> int:
    """Return the number of validators that get the blocks of `node`, and send it their votes."""
    return sum([sim.agents[one].mode != "silent" and can_exchange(sim, one, node) for one in sim.params.stakes])


def most_voters(sim: Simulation) -> int:
    """Return the highest `count_voters` of any node."""
    return max([count_voters(sim, node.id) for node in nodes(sim)])


def obstacles(sim: Simulation) -> Iterator[Obstacle]:
    """Yield an obstacle if no node can collect the votes of two thirds of the validators."""
    total = len(sim.params.stakes)

    def texts() -> tuple[str, ...]:
        voters = f"{most_voters(sim):,} of {total:,} validators"
        return f"No finality: a block gets votes from {voters}, and needs two thirds", "Too few votes for finality"

    if total and sim.disturbed and not any(is_supermajority(count_voters(sim, one.id), total) for one in nodes(sim)):
        yield Obstacle(Reach.ALL, texts, answer=suggested_repair(sim))
