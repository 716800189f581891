"""The status line that compares proof of work with PBFT."""

from __future__ import annotations

from collections.abc import Iterator
from math import ceil

from engine.base.duration import NEVER, SECOND, format_span
from engine.base.plural import plural
from engine.base.viewdata.panes import Headline
from engine.declarations.work import work_of
from engine.simulation import Simulation
from engine.views.headline import COMMANDED
from scenarios.finality import queries
from scenarios.pow.protocol.miner import Miner

LAG_RANK = 0
OUTCOME_RANK = COMMANDED + 1  # above the effect of a suggested fault, which has no numbers
OUTCOME_BLOCK_INTERVALS = 20  # after the repair, for which the outcome stays in the status line


def comparison_headlines(pow_sim: Simulation, pbft_sim: Simulation) -> Iterator[Headline]:
    """Yield the headlines that compare the two sides: the lag of proof of work, and the outcome of a fault."""
    yield from _lag_headline(pow_sim, pbft_sim)
    yield from _outcome_headline(pow_sim, pbft_sim)


def _outcome_headline(pow_sim: Simulation, pbft_sim: Simulation) -> Iterator[Headline]:
    """Yield what a fault has cost each side, from when the miners agree after its repair until the next command."""
    period, marks = next(reversed(pbft_sim.fault_log.periods), None), pow_sim.series.command_marks
    if period is None or period.repair is None or (marks and marks[-1].time > period.repaired):
        return
    is_recent = pow_sim.now - period.repaired <= OUTCOME_BLOCK_INTERVALS * pow_sim.params.interval * SECOND
    before, after = period.before.work, period.repair.totals.work
    if not (is_recent and before and after and _has_resolved_forks(pow_sim, period.repaired)):
        return
    reverted = queries.count_reverted_since(pow_sim, period.repaired)
    loss = f"reverted {plural(reverted, 'settled payment')}" if reverted else "reverted no settled payment"
    settled, length = after.done - before.done, format_span(period.repaired - period.start.time)
    response = f"settled {settled:,} in the {length} of the fault" if settled else f"waited for {length}"
    texts = (
        f"After the repair, proof of work {loss}. PBFT {response}, and reverted none. Nor did the hybrid.",
        f"Proof of work {loss}. PBFT {response}, and reverted none.",
        f"PoW {loss}. PBFT {'continued' if settled else response}, and reverted none.",
        f"PoW {loss}, PBFT none.",
    )
    yield Headline(texts, "warn" if reverted else "plain", OUTCOME_RANK)


def _has_resolved_forks(pow_sim: Simulation, repaired: int) -> bool:
    """Return whether a miner has had a reorg since the time `repaired` (µs), or no fork from before it is open."""
    if any(node.reorgs and node.reorgs[-1].time >= repaired for node in pow_sim.alive(Miner)):
        return True
    work = work_of(pow_sim)
    forks = work.forks if work else ()
    return pow_sim.now > repaired and not any(fork.start <= repaired and fork.end is None for fork in forks)


def _lag_headline(pow_sim: Simulation, pbft_sim: Simulation) -> Iterator[Headline]:
    """Yield a headline for how far proof of work lags and what it has reverted.

    The lag is at most the age of the oldest payment that was sent on both sides and that only PBFT has settled.
    """
    chain = queries.chain_states(pow_sim)
    unsettled = chain.times_in(queries.PENDING, queries.IN_BLOCK, queries.REVERTED, queries.REINCLUDED)
    oldest_unsettled = min(unsettled, default=NEVER)
    settled_by_pbft = queries.pbft_states(pbft_sim).times_in(queries.SETTLED)
    if oldest_unsettled <= max(settled_by_pbft, default=0):
        settled, reverted = chain.times_in(queries.SETTLED, queries.RESETTLED), chain.reverted
        brief = f"Proof of work is now up to {ceil((pow_sim.now - oldest_unsettled) / SECOND)} s behind PBFT"
        if not settled:
            brief = f"PBFT has settled {plural(len(settled_by_pbft), 'payment')}, proof of work none yet"
        full = f"{brief}, and has reverted {plural(reverted, 'payment')}"
        yield Headline((full, brief) if reverted else (brief,), "dim", LAG_RANK)
