"""The metrics of finality, and the observers that measure its delay."""

from engine.base.duration import seconds
from engine.declarations.decorators import Row, hears, live_metric, metric, one_of, percentile
from engine.declarations.recent import Ratio
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from scenarios.hybrid import queries
from scenarios.hybrid.protocol.committee import CommitteeNode
from scenarios.hybrid.protocol.notes import Finalised, Logged
from scenarios.hybrid.protocol.params import HybridParams
from scenarios.hybrid.queries import canonical_node, nodes
from scenarios.pow.checks import payment_times
from scenarios.pow.checks.metrics import PowMetrics
from scenarios.pow.protocol.notes import Found
from scenarios.pow.queries import counters
from scenarios.pow.queries.forks import found_at


class HybridMetrics(PowMetrics):
    """The metrics and observers of `Hybrid`."""

    params: HybridParams
    confirms_by_depth = False

    @hears(Finalised)
    def time_finalized_blocks(self, sim: Simulation, noted: Noted[Finalised]) -> None:
        """Record the time from the mining of each block until the first node finalizes it, and that of its payments."""
        node = nodes(sim)[noted.agent]
        blocks = list(queries.unfinalized_blocks(sim, node, node.final))
        final = {(transfer.sender, transfer.nonce) for record in blocks for transfer in record.body.transfers}
        payment_times.record_confirmed(sim, lambda address, nonce: (address, nonce) in final)
        for record in blocks:
            queries.TIME_TO_FINALITY.add(sim, seconds(noted.time - found_at(sim, record)))
        queries.HIGHEST_FINALIZED.add(sim, max(0, node.final.height - queries.HIGHEST_FINALIZED.value(sim)))

    @hears(Logged)
    def time_logged_payments(self, sim: Simulation, noted: Noted[Logged]) -> None:
        """Record the time from each payment until the first node applies it from a committee's log."""
        ledger = one_of(CommitteeNode, sim, noted.agent).ledger
        payment_times.record_confirmed(sim, lambda address, nonce: nonce < ledger.nonce(address))

    @hears(Found)
    def record_finality_time(self, sim: Simulation, noted: Noted[Found]) -> None:
        """Sample the finality delay at each new block. Blocks are Poisson arrivals, so this gives the time average."""
        if not noted.data.hidden and (tip := noted.data.height - 1) >= self.params.min_finality_lag:
            queries.FINALITY_DELAY.add(sim, max(0, tip - nodes(sim)[noted.agent].final.height))

    @metric(unit="blocks", row=Row("finalized"))
    def finalised_height(self, sim: Simulation) -> int:
        """height of the last finalized checkpoint on the canonical chain"""
        return canonical_node(sim).final.height

    @metric(unit="blocks", row=Row("justified", summary_place=2))
    def justified_height(self, sim: Simulation) -> int:
        """height of the last justified checkpoint; with a committee, the same as the finalized height"""
        return canonical_node(sim).justified.height

    @metric(
        unit="blocks",
        theory="(3K−1)/2 for epochs of K blocks; with a committee, confirmations − 1 + (K−1)/2",
        recent=Ratio.mean_of(queries.FINALITY_DELAY.name),
        row=Row("mean lag"),
    )
    def finality_delay(self, sim: Simulation) -> float | None:
        """mean distance from the last finalized block to the tip"""
        return queries.FINALITY_DELAY.mean(sim)

    @metric(
        is_share=True,
        theory="a third or more if finalized checkpoints conflict: Buterin & Griffith, theorem 1",
        row=Row("slashable", summary_place=4),
    )
    def slashable(self, sim: Simulation) -> float:
        """share of the stake or seats that signed conflicting statements"""
        return queries.slashable_share(sim)

    @metric(row=Row("conflicts", summary_place=3))
    def conflicting(self, sim: Simulation) -> int:
        """pairs of finalized checkpoints that are on different branches"""
        return len(queries.conflicting_checkpoints(sim))

    @live_metric(unit="blocks", replaces="height", row=Row("height", summary_place=1))
    def chain_height(self, sim: Simulation) -> int:
        """height of the canonical chain"""
        return self.height(sim)

    @metric(unit="tx")
    def tx_confirmed(self, sim: Simulation) -> int:
        """transactions with the required confirmations, or in a committee's log"""
        node = canonical_node(sim)
        return sum(node.ledger.nonces.values()) if isinstance(node, CommitteeNode) else super().tx_confirmed(sim)

    @metric(unit="tx")
    def tx_pending(self, sim: Simulation) -> int:
        """transactions sent but not yet confirmed, including those in the blocks of other branches"""
        unpaid = sum(len(node.unpaid) for node in sim.alive(CommitteeNode))
        return super().tx_pending(sim) if self.params.mode == "gadget" else unpaid

    payment_latency_p50 = percentile(
        counters.PAYMENT_LATENCY.name,
        0.5,
        "median time from a payment until it is final: in a finalized block, or in a committee's log",
        open_arrivals=payment_times.open_payments,
        row=Row("payment p50", place=9),
    )
    payment_latency_p95 = percentile(
        counters.PAYMENT_LATENCY.name,
        0.95,
        "95th percentile of the time from a payment until it is final",
        open_arrivals=payment_times.open_payments,
        row=Row("payment p95", place=13),
    )


FIRST_ROWS = ("finalised_height", "justified_height", "finality_delay", "height", "conflicting", "slashable", "reorgs")
REORDERED_LABELS = {name: HybridMetrics.metric_labels[name] for name in (*FIRST_ROWS, *HybridMetrics.metric_labels)}
"""The labels of all metrics, with those of finality before most of the inherited ones."""
