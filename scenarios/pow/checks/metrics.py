"""The metrics of proof of work, and the observers that derive network-wide events from the nodes' notes."""

import math
from collections.abc import Mapping
from itertools import takewhile
from typing import ClassVar

from msgspec.structs import replace

from engine.base.duration import SECOND, seconds
from engine.base.viewdata.formatting import NO_VALUE
from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import Row, counter, hears, live_metric, metric, percentile
from engine.declarations.recent import Ratio
from engine.declarations.sampled_metrics import Unsampled, measure_sampled
from engine.declarations.scenario import Scenario
from engine.declarations.work import AgentMargin
from engine.protocols.mempool import NO_ROOM, NONCE_USED
from engine.runtime.trace.trace import Noted
from engine.views.main_metrics import with_secondary
from scenarios.pow.checks import payment_times
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.chain import expected_hashes, short_id
from scenarios.pow.protocol.confirmations import blocks_to_confirm
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.params import PowParams
from scenarios.pow.queries import cluster, counters
from scenarios.pow.queries.cluster import miner, miners
from scenarios.pow.queries.forks import record_end_of_fork
from scenarios.pow.queries.propagation import follows_best_chain, open_deliveries
from scenarios.pow.queries.run import PowRun

WINDOW_BLOCKS = 20  # the recent window, in block intervals
REMEMBERED_REVERTED_BLOCKS = 256


class PowMetrics(Scenario):
    """The metrics and observers of `ProofOfWork`."""

    params: PowParams
    confirms_by_depth: ClassVar[bool] = True  # whether `confirmations` blocks end the time of a payment

    def __init__(self, params: PowParams | None = None) -> None:
        super().__init__(params)
        if self.rate_window == Scenario.rate_window:  # unless a subclass sets its own
            self.rate_window = WINDOW_BLOCKS * self.params.interval

    @hears(notes.Mined)
    def detect_fork(self, sim: PowRun, noted: Noted[notes.Mined]) -> None:
        """Record `Fork` if a public branch has another block at the new block's height, and `Found` otherwise."""
        mined: notes.Mined = noted.data
        height = mined.height
        block_id = next(reversed(miner(sim, noted.agent).mined_blocks))
        trees = [node.tree for node in cluster.running_miners(sim) if not node.hidden]
        other = next((tree for tree in trees if tree.id_at(height) not in (None, block_id)), None)
        if other is None:
            if not mined.hidden:
                previous = sim.meters.observed_at.get(counters.BLOCK_INTERVAL.name, 0)
                counters.BLOCK_INTERVAL.add(sim, seconds(sim.now - previous))
            records = miner(sim, noted.agent).tree.records
            parent_name = cluster.name_block(sim, records[records[block_id].parent])
            sim.note(noted.agent, notes.Found(mined.block, height, mined.parent, mined.hidden, parent_name))
            return
        times = counters.FORKS.add(sim) if short_id(other.block_at(height).parent) == mined.parent else 0
        behind = max(tree.tip.height for tree in trees) - height
        is_partitioned = bool(sim.network.cuts)
        rival, name = short_id(other.block_at(height).id), cluster.name_block(sim, other.block_at(height))
        outlook = self.params.fork_choice.describe_end_of_tie()
        fork = notes.Fork(times, mined.block, height, rival, behind, mined.hidden, is_partitioned, outlook, name)
        sim.note(noted.agent, fork)

    @hears(notes.Adopted, notes.Aside)
    def record_propagation_time(self, sim: PowRun, noted: Noted[notes.Adopted | notes.Aside]) -> None:
        """Measure the propagation delay of a block that just arrived, if an honest miner found it."""
        node = miner(sim, noted.agent)
        if not node.arrivals:
            return
        block_id, arrived = next(reversed(node.arrivals.items()))
        record = node.tree.records.get(block_id)
        if record is None or arrived != noted.time or short_id(block_id) != noted.data.block:
            return
        miner_id = record.body.miner  # unverified: a block can name any miner
        if miner_id == node.id or not 0 <= miner_id < len(sim.agents) or sim.agents[miner_id].mode != "honest":
            return
        if block_id in miner(sim, miner_id).mined_blocks:
            counters.PROPAGATION.add(sim, seconds(arrived - miner(sim, miner_id).mined_blocks[block_id][0]))

    @hears(notes.LeftBranch)
    def count_reorgs(self, sim: PowRun, noted: Noted[notes.LeftBranch]) -> None:
        """Count the reorgs of honest nodes, and report each unless another node has just made the same one."""
        if sim.agents[noted.agent].mode == "honest":
            data: notes.LeftBranch = noted.data
            counters.REORGS.add(sim)
            counters.MAX_REORG_DEPTH.set(sim, max(data.depth, counters.MAX_REORG_DEPTH.value(sim, 0)))
            record_end_of_fork(sim, miner(sim, noted.agent), data.depth)
            if not _was_just_reported(sim, data):
                times = counters.REPORTED_REORGS.per(data.depth).add(sim)
                node = miner(sim, noted.agent)
                _count_reverted_blocks(sim, node, data.depth)
                sim.note(noted.agent, _describe_reorg(sim, node, data, times))

    @hears(notes.Signed, notes.Pays)
    def start_payment_time(self, sim: PowRun, noted: Noted[notes.Signed | notes.Pays]) -> None:
        """Start the time until a new payment is confirmed."""
        payment_times.record_sent(sim, miner(sim, noted.agent))

    @hears(notes.Adopted)
    def time_confirmed_payments(self, sim: PowRun, noted: Noted[notes.Adopted]) -> None:
        """Record the time of the payments that a new tip confirms."""
        if self.confirms_by_depth:
            payment_times.follow_canonical_chain(sim, miner(sim, noted.agent))

    @hears(notes.RefusedBlock)
    def report_rejected_block(self, sim: PowRun, noted: Noted[notes.RefusedBlock]) -> None:
        """Report the first rejection of each block."""
        data: notes.RefusedBlock = noted.data
        if sim.trace.is_first(noted, "block"):
            source = f" from {sim.names[data.maker]}" if 0 <= data.maker < len(sim.names) else ""
            sim.note(noted.agent, notes.Refusal(f"block {data.block}{source}", data.why))

    @hears(notes.RefusedTransfer)
    def report_rejected_transfer(self, sim: PowRun, noted: Noted[notes.RefusedTransfer]) -> None:
        """Report the first rejection of each transaction, unless it merely arrived late or found no room."""
        data: notes.RefusedTransfer = noted.data
        is_routine = data.why in (NONCE_USED, NO_ROOM)
        if not is_routine and sim.trace.is_first(noted, "transfer"):
            subject = f"transaction {data.transfer[:4]}" if data.transfer else "a transaction"
            sim.note(noted.agent, notes.Refusal(subject, data.why))

    # Metrics

    blocks_mined = counter(
        counters.MINED,
        "valid blocks mined, including stale and private ones",
        unit="blocks",
        row=Row("blocks mined", place=11),
    )

    @metric(unit="blocks", row=Row("height", place=1, in_summary=False))
    def height(self, sim: PowRun) -> int:
        """height of the canonical chain"""
        return cluster.canonical_chain(sim).tip.height

    @metric(
        theory="about (1 − Σ s²)·x/(1+x), s = a miner's share of the hash power, "
        "x = mean delay / mean time between mined blocks",
        is_share=True,
        recent=cluster.recent_stale_rate,
        row=Row("stale rate", place=3),
    )
    def stale_rate(self, sim: PowRun) -> float | None:
        """share of mined blocks that are not on the canonical chain"""
        counts = cluster.block_counts(sim)
        settled = counts.height + counts.stale  # private blocks above the tip can still become canonical or stale
        return counts.stale / settled if settled else None

    @metric(
        theory="about 1 − (M/(M+x))^(M−1), M = 1/Σ s², s = a miner's share of the hash power, "
        "x = mean delay / mean time between mined blocks",
        is_share=True,
        cumulative=True,
        row=Row("forked", place=14),
    )
    def heights_forked(self, sim: PowRun) -> float | None:
        """share of canonical heights at which more than one block was mined"""
        counts = cluster.block_counts(sim)
        return counts.forked / counts.height if counts.height else None

    reorgs = counter(
        counters.REORGS,
        "chain reorganizations, summed over honest nodes",
        unit="times",
        row=Row("miner reorgs", place=8),
    )

    @metric(unit="blocks", cumulative=True, row=Row("deepest reorg", place=12, summary_place=2))
    def max_reorg_depth(self, sim: PowRun) -> int:
        """most blocks that an honest node reverted in one reorg"""
        return round(counters.MAX_REORG_DEPTH.value(sim, 0))

    @metric(
        unit="s",
        theory="about T·(1 + x(1 − Σ s²)), T = mean time between mined blocks, x = mean delay / T, "
        "s = a miner's share of the hash power; with retargeting every N blocks, "
        "N/(N−1) times the target, or N/(N−2) with retarget_intervals=minus-one",
        recent=Ratio(cluster.tip_time_and_height),
        row=Row("block time", place=4),
    )
    def mean_block_interval(self, sim: PowRun) -> float | None:
        """mean time between blocks of the canonical chain"""
        time, height = cluster.tip_time_and_height(sim)
        return time / height if height and time else None

    @metric(unit="hashes", row=Row("difficulty", place=7, secondary_if=lambda params: not params.retarget))
    def difficulty(self, sim: PowRun) -> float:
        """expected hashes needed for the next block"""
        return float(expected_hashes(cluster.canonical_chain(sim).tip.next_target))

    propagation_p50 = percentile(
        counters.PROPAGATION.name,
        0.5,
        "median time for a block to reach a node",
        open_arrivals=open_deliveries,
        row=Row("delay p50", place=10),
    )
    propagation_p90 = percentile(
        counters.PROPAGATION.name,
        0.9,
        "90th percentile of the time for a block to reach a node",
        open_arrivals=open_deliveries,
        row=Row("delay p90", place=13),
    )

    @metric(unit="tx", cumulative=True, row=Row("confirmed", place=2, summary_place=4))
    def tx_confirmed(self, sim: PowRun) -> int:
        """transactions on the canonical chain with the required confirmations"""
        chain = cluster.canonical_chain(sim)
        height = chain.tip.height - blocks_to_confirm(self.params.confirmations)
        return chain.miner.tree.block_at(height).transfers if height > 0 else 0

    @metric(unit="tx", row=Row("unconfirmed", place=9, summary_place=3))
    def tx_pending(self, sim: PowRun) -> int:
        """transactions sent but not yet confirmed, including those in the blocks of other branches"""
        chain = cluster.canonical_chain(sim)
        included = chain.miner.tree.ledger.nonce
        payers = [node for node in miners(sim) if node.wallet.signed_count]
        waiting = sum([max(0, node.wallet.signed_count - included(node.address)) for node in payers])
        return waiting + chain.tip.transfers - self.tx_confirmed(sim)

    @live_metric(in_table=False)
    def current_miners(self, sim: PowRun) -> AgentMargin:
        """running miners that follow the canonical chain"""
        count = sum([follows_best_chain(sim, node) for node in cluster.running_miners(sim)])
        return AgentMargin(("miners keeping up", "keeping up"), count, len(miners(sim)))

    @live_metric(in_table=False, cumulative=True, row=Row("stale blocks", short_label="stale"))
    def stale_blocks(self, sim: PowRun) -> int:
        """mined blocks that are not on the canonical chain"""
        return cluster.block_counts(sim).stale

    @metric(unit="hashes", cumulative=True, row=Row(Unsampled("hashes"), place=18))
    def hashes(self, sim: PowRun) -> int:
        """hashes computed by all miners; the expected number if mining is sampled"""
        return round(math.fsum(node.hashes_done() for node in miners(sim)))

    @metric(is_share=True, cumulative=True, row=Row(Unsampled("of main chain"), place=15))
    def revenue_share(self, sim: PowRun) -> dict[str, float]:
        """each miner's share of the canonical blocks"""
        return {node.name: cluster.revenue_share(sim, [node.id]) for node in miners(sim)}

    @metric(
        theory="Eyal & Sirer 2014, equation 8, for a selfish miner",
        is_share=True,
        cumulative=True,
        row=Row("attacker", place=5),
    )
    def attacker_revenue(self, sim: PowRun) -> float | None:
        """the attackers' share of the canonical blocks"""
        attackers = cluster.attackers(sim)
        return cluster.revenue_share(sim, attackers) if attackers and cluster.block_counts(sim).height else None

    double_spends_tried = counter(
        counters.DOUBLE_SPENDS_TRIED, "double-spend attempts", unit="times", row=Row("double spends", place=16)
    )
    double_spends_won = counter(
        counters.FRAUDS,
        "double spends that reverted a payment after the merchant shipped",
        unit="times",
        theory="I_{4q(1−q)}(z, ½) of the completed attempts with one premined block, q = the attacker's share of the "
        "hash power, z = confirmations, I = the regularized incomplete beta function: Grunspan & Pérez-Marco 2018",
        row=Row("frauds", place=6),
    )

    @metric(
        theory="1 − e^(−x(1−1/M)), exact at a constant difficulty and delay; "
        "M = 1/Σ s², s = a miner's share of the hash power, x = delay / mean time between mined blocks",
        is_share=True,
        cumulative=True,
        row=Row(Unsampled("rival blocks"), place=17),
    )
    def rival_share(self, sim: PowRun) -> float | None:
        """share of blocks after which another miner found a block within one network delay"""
        return cluster.rival_share(sim, round(self.params.latency * SECOND))

    refused_blocks = counter(
        notes.RefusedBlock,
        "rejections of invalid blocks, summed over nodes",
        unit="times",
        row=Row(Unsampled("bad blocks")),
    )
    refused_transfers = counter(
        counters.REFUSED_TRANSFERS,
        "rejections of transactions, summed over nodes",
        unit="times",
        row=Row(Unsampled("bad tx")),
    )

    payment_latency_p50 = percentile(
        counters.PAYMENT_LATENCY.name,
        0.5,
        "median time from a payment to its confirmation on the canonical chain; a reverted payment waits again",
        open_arrivals=payment_times.open_payments,
        row=Row("payment p50", place=9, summary_place=1),
    )
    payment_latency_p95 = percentile(
        counters.PAYMENT_LATENCY.name,
        0.95,
        "95th percentile of the time from a payment to its confirmation",
        open_arrivals=payment_times.open_payments,
        row=Row("payment p95", place=13),
    )

    def sample(self, sim: PowRun) -> Mapping[str, float]:
        """Return the sampled metrics. Counts stay integers, which the default would convert."""
        return {name: value for name, value in measure_sampled(self, sim).items() if isinstance(value, (int, float))}

    def metric_views(self, sim: PowRun) -> tuple[MetricView, ...]:
        """Return the rows. Those of an attack are secondary until there is one."""
        rows = {row.name: row for row in super().metric_views(sim)}
        params = self.params
        applies = {
            "attacker_revenue": params.attacker != "none" or rows["attacker_revenue"].value != NO_VALUE,
            "double_spends_won": params.attacker == "double-spend" or rows["double_spends_tried"].value != "0",
        }
        with_luck = [replace(row, luck="mining") for row in rows.values()]
        return with_secondary(with_luck, [name for name in applies if not applies[name]])


def _describe_reorg(sim: PowRun, node: Miner, switch: notes.LeftBranch, times: int) -> notes.Reorg:
    """Return the note for the latest reorg of `node`, with the reason that its fork choice gives."""
    rule, left, joined = node.fork_choice, node.tree.records[node.reorgs[-1].left], node.tree.tip
    kind = notes.Reorg if rule.priority(node, joined) == rule.priority(node, left) else notes.Overruled
    reason = rule.describe_switch(node, left, joined)
    left_name, joined_name = cluster.name_block(sim, left), cluster.name_block(sim, joined)
    facts = switch.left, switch.joined, switch.depth, switch.height, rule.outweighs(joined, left)
    return kind(times, *facts, reason, left_name, joined_name)


def _was_just_reported(sim: PowRun, reorg: notes.LeftBranch) -> bool:
    """Return whether a reorg between the same tips was reported within the last block interval."""
    since = sim.now - sim.params.interval * SECOND
    recent = (note.data for note in takewhile(lambda note: note.time >= since, reversed(sim.trace.notes)))
    return any(isinstance(one, notes.Reorg) and (one.left, one.joined) == (reorg.left, reorg.joined) for one in recent)


def _count_reverted_blocks(sim: PowRun, node: Miner, depth: int) -> None:
    """Count the blocks that the latest reorg of `node` has reverted, unless another node has reverted them before."""
    seen = sim.meters.tables.setdefault(counters.REVERTED_BLOCKS.name, {})
    branch = list(node.tree.ancestors(node.tree.records[node.reorgs[-1].left], depth))
    for key in [int.from_bytes(record.id, "big") for record in branch]:
        if key not in seen:
            seen[key] = (branch[-1].times[-1],)
            counters.REVERTED_BLOCKS.add(sim)
    while len(seen) > REMEMBERED_REVERTED_BLOCKS:
        del seen[next(iter(seen))]
