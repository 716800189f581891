"""Names groups of miners, for the stories and the status line."""

from collections.abc import Sequence
from itertools import groupby

from engine.base.plural import plural
from scenarios.pow.queries import cluster
from scenarios.pow.queries.run import PowRun

MAX_LIST_CELLS = 12  # of the numbers of a side's miners


def name_miners(sim: PowRun, agents: Sequence[int]) -> str:
    """Name `agents`, which are in ascending order: `miner-3`, `miners 1,2,4–8`, or `12 miners` if that is too long."""
    if len(agents) == 1:
        return sim.names[agents[0]]
    spans = []
    for _, run in groupby(enumerate(agents), lambda pair: pair[1] - pair[0]):
        numbers = [sim.names[agent].rpartition("-")[2] for _, agent in run]
        spans += [f"{numbers[0]}–{numbers[-1]}"] if len(numbers) > 2 else numbers
    listed = ",".join(spans)
    return f"miners {listed}" if len(listed) <= MAX_LIST_CELLS else plural(len(agents), "miner")


def name_running(sim: PowRun) -> str:
    """Name the running miners as the subject of a sentence, as in `All 8 miners`. Private ones are left out."""
    count = len(cluster.running_miners(sim))
    if any(node.public_tip for node in cluster.running_miners(sim)):
        return "All honest miners"
    if count < len(sim.present()):
        return "All running miners"
    return "Both miners" if count == 2 else f"All {count:,} miners"
