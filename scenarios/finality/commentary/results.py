"""The table with which `run` compares the sides."""

from collections.abc import Iterator, Mapping

from engine.base.viewdata.formatting import NO_VALUE, format_metric
from engine.declarations.latency import percentile_with_open
from engine.simulation import Simulation
from scenarios.pbft.queries import cluster as pbft_cluster
from scenarios.pbft.queries import counters as pbft_counters
from scenarios.pbft.scenario import Pbft
from scenarios.pow.checks.payment_times import open_payments
from scenarios.pow.queries import counters

SHARES = {"median": 0.5, "p95": 0.95}


def settlement_rows(runs: Mapping[str, Simulation]) -> Iterator[tuple[str, ...]]:
    """Yield a heading, and the payment times of each of the `runs`. `>` marks a time that unsettled payments raise."""
    yield "", *SHARES, "settled", "waiting"
    for label, sim in runs.items():
        if isinstance(sim.scenario, Pbft):
            latency, arrivals = pbft_counters.LATENCY.name, pbft_cluster.open_arrivals(sim)
        else:
            latency, arrivals = counters.PAYMENT_LATENCY.name, open_payments(sim)
        settled = sim.meters.distributions.get(latency)
        times = []
        for share in SHARES.values():
            time = percentile_with_open(sim, latency, share, arrivals)
            bound = "" if time == sim.meters.percentile(latency, share) else ">"
            times.append(NO_VALUE if time is None else f"{bound}{format_metric(time)} s")
        yield label, *times, f"{settled.count if settled else 0:,}", f"{len(arrivals):,}"
