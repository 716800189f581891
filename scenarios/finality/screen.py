"""The main view of each side: the state of each payment in each node's ledger."""

from engine.base.duration import SECOND
from engine.base.viewdata.main_view import Ledgers, MatrixCell, Share, Stay
from engine.simulation import Simulation
from engine.views.partitions import partition_periods
from scenarios.finality import queries

LEGEND = (
    MatrixCell("–", "never sent", "dim"),
    MatrixCell("·", "pending", "plain"),
    MatrixCell("░", "in a block", "accent"),
    MatrixCell("█", "settled", "good"),
    *[MatrixCell("▞", "reverted", "bad")] * 3,  # the mark stays after the payment is mined again, and settles again
)
"""The mark of each state of a payment, in the order of their numbers."""


def chain_ledgers(sim: Simulation) -> Ledgers:
    """Return the view of the payments under proof of work or Casper FFG."""
    return _ledgers_view(sim, queries.chain_states(sim), in_blocks=True)


def pbft_ledgers(sim: Simulation) -> Ledgers:
    """Return the view of the payments under PBFT."""
    return _ledgers_view(sim, queries.pbft_states(sim), in_blocks=False)


def _ledgers_view(sim: Simulation, states: queries.PaymentStates, *, in_blocks: bool) -> Ledgers:
    """Build the view from one row of states per node, with totals by majority state."""
    waiting, reverted = states.times_in(queries.PENDING, queries.REVERTED), states.reverted
    settled = len(states.times_in(queries.SETTLED, queries.RESETTLED))
    confirming = len(states.times_in(queries.IN_BLOCK, queries.REINCLUDED))
    age = (sim.now - waiting[0]) // SECOND if waiting else 0
    longest = f", up to {age}s" if age else ", no delay"  # similar widths keep the layout stable
    columns = zip(states.majority, *states.rows, strict=True)
    disputed = sum([state == queries.SETTLED and queries.PENDING in others for state, *others in columns])
    partly = f", {disputed:,} on only some nodes" if in_blocks and disputed else ""
    shares = [
        Share(f"settled{partly}", settled, "good", "█"),
        Share("reverted", reverted, "bad" if reverted else "good", "▞" if reverted else "✓"),
        Share(f"pending{longest}", len(waiting), "warn" if waiting else "plain", "·"),
    ]
    if in_blocks:
        shares.append(Share("in a block", confirming, "accent", "░"))
    if unsent := states.majority.count(queries.NEVER_SENT):
        shares.append(Share("never sent", unsent, "dim", "–"))
    count = len(states.rows)
    return Ledgers(
        title="payments",
        rows=tuple(sim.names[:count]),
        row_ids=tuple(range(count)),
        times=states.times,
        cells=states.rows,
        legend=LEGEND,
        shares=tuple(shares),
        outages=tuple([Stay(period.start, period.end, "partition", "bad") for period in partition_periods(sim)]),
        now=sim.now,
        down=frozenset(filter(sim.lifecycle.is_down, range(count))),
        frozen=frozenset(filter(sim.lifecycle.is_frozen, range(count))),
    )
