"""The status line that compares proof of work with PBFT and the hybrid."""

from collections.abc import Iterator
from math import ceil

from engine.base.duration import NEVER, SECOND
from engine.base.plural import plural
from engine.base.viewdata.panes import Headline
from engine.declarations.stories import Effect, screen_time
from engine.declarations.work import work_of
from engine.simulation import Simulation
from engine.views.headline import COMMANDED, DISPLAY_TIME_S
from scenarios.common.silence import side_of
from scenarios.finality import queries
from scenarios.pbft.queries.waiting import count_reachable
from scenarios.pow.protocol.miner import Miner

LAG_RANK = 0
FAULT_RANK = COMMANDED + 1  # above the answer to a command, and the effect of a suggested fault
OUTCOME_BLOCK_INTERVALS = 20  # after the repair, for which the outcome stays in the status line


def comparison_headlines(pow_sim: Simulation, pbft_sim: Simulation, hybrid_sim: Simulation) -> Iterator[Headline]:
    """Yield the lag of proof of work, the rules that a fault or a repair brings into play, and the outcome."""
    yield from _lag_headline(pow_sim, pbft_sim)
    yield from list(_outcome_headline(pow_sim, pbft_sim, hybrid_sim)) or _rule_headline(pow_sim, pbft_sim)


def _rule_headline(pow_sim: Simulation, pbft_sim: Simulation) -> Iterator[Headline]:
    """Yield the rule by which the sides will differ, if the latest command has just separated or reconnected nodes."""
    since = pow_sim.now - screen_time(pow_sim, DISPLAY_TIME_S)
    spans = [span for span in pow_sim.fault_log.spans.between(since, pow_sim.now) if span.effect is Effect.SILENCE]
    changes = [change for span in spans for change in (span.start, span.end) if change and change.time >= since]
    commands = pow_sim.series.latest_commands
    if not (commands and any(change.event >= commands[-1].index for change in changes)):
        return
    total, quorum = pbft_sim.params.replicas, pbft_sim.params.quorum
    count = _count_connected(pow_sim, total)
    if count != _count_connected(pbft_sim, total):  # the fault differs between the sides
        return
    if count >= quorum > count_reachable(pbft_sim):  # miners relay blocks, but replicas relay no votes
        return
    fact = f"{count:,} of {total:,} nodes can reach each other"
    rule = f"PBFT and the hybrid need a quorum of {quorum:,}; PoW needs none"
    if count == total and any(span.end and span.end.event >= commands[-1].index for span in spans):
        text = f"All {total:,} nodes are connected again. PoW will keep the longest chain"
        texts = f"{text}, and drop any other branch. PBFT and the hybrid have a quorum.", f"{text}."
    elif count >= quorum:
        texts = f"{fact}: a quorum for PBFT and the hybrid. Proof of work needs none.", f"{fact}: a quorum for PBFT."
    elif count > 1:
        texts = f"Only {fact}. {rule}.", f"Only {count:,} nodes are connected, and PBFT needs {quorum:,}."
    else:
        fact = f"No two of the {total:,} nodes can reach each other"
        texts = f"{fact}. {rule}.", f"{fact}."
    yield Headline(texts, "plain", FAULT_RANK)


def _count_connected(sim: Simulation, total: int) -> int:
    """Return the size of the largest running group among the `total` nodes that can reach each other."""
    nodes = list(filter(sim.is_up, range(total)))
    return max([len(side_of(sim, node, nodes)) for node in nodes], default=0)


def _work_during_fault(sim: Simulation) -> int | None:
    """Return the work that a side has done from its latest fault to the repair, or None if it has had no repair."""
    period = next(reversed(sim.fault_log.periods), None)
    before, after = (period.before.work, period.repair.work) if period and period.repair else (None, None)
    return after.done - before.done if before and after else None


def _outcome_headline(pow_sim: Simulation, pbft_sim: Simulation, hybrid_sim: Simulation) -> Iterator[Headline]:
    """Yield what a fault has cost each side, from when the miners agree after its repair until the next command."""
    period, marks = next(reversed(pbft_sim.fault_log.periods), None), pow_sim.series.command_marks
    settled = _work_during_fault(pbft_sim)
    if period is None or settled is None or (marks and marks[-1].time > period.repaired):
        return
    is_recent = pow_sim.now - period.repaired <= OUTCOME_BLOCK_INTERVALS * pow_sim.params.interval * SECOND
    if not (is_recent and _has_resolved_forks(pow_sim, period.repaired)):
        return
    reverted = queries.count_reverted_since(pow_sim, period.repaired)
    loss = f"reverted {plural(reverted, 'settled payment')}" if reverted else "reverted no settled payment"
    has_waited = not settled and queries.was_payment_due(pbft_sim, period.start.time, period.repaired)
    response = "waited" if has_waited else f"settled {settled:,} during the fault"
    voters = f"PBFT {response}. It and the hybrid reverted none"
    if has_waited and _work_during_fault(hybrid_sim) == 0:
        voters = f"PBFT and the hybrid need a quorum: they {response}, and reverted none"
    texts = (
        f"PoW kept the longest chain and {loss}. {voters}.",
        f"PoW kept the longest chain and {loss}. PBFT {response}, and reverted none.",
        f"PoW {loss}. PBFT {response if has_waited else 'continued'}, and reverted none.",
        f"PoW {loss}, PBFT none.",
    )
    yield Headline(texts, "warn" if reverted else "plain", FAULT_RANK)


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
