"""The status line that compares proof of work with PBFT."""

from __future__ import annotations

from collections.abc import Iterator
from math import ceil

from engine.base.duration import NEVER, SECOND
from engine.base.plural import plural
from engine.base.viewdata.main_view import Ledgers
from engine.base.viewdata.panes import Headline
from engine.simulation import Simulation
from scenarios.finality.views import NEVER_SENT, RESETTLED, SETTLED, chain_ledgers, majority_states, pbft_ledgers

LAG_RANK = 0


def comparison_headlines(pow_sim: Simulation, pbft_sim: Simulation) -> Iterator[Headline]:
    """Yield a headline for how far proof of work lags and what it has reverted.

    The lag is at most the age of the oldest payment that was sent on both sides and that only PBFT has settled.
    """
    chain = chain_ledgers(pow_sim)
    pbft = pbft_ledgers(pbft_sim)
    states = zip(chain.times, majority_states(pow_sim, chain.cells), strict=True)
    oldest_unsettled = min(
        [time for time, state in states if state not in (NEVER_SENT, SETTLED, RESETTLED)], default=NEVER
    )
    if oldest_unsettled <= _settled_until(pbft_sim, pbft):
        settled, reverted = (share.count for share in chain.shares[:2])
        brief = f"Proof of work is now up to {ceil((pow_sim.now - oldest_unsettled) / SECOND)} s behind PBFT"
        if not settled:
            brief = f"PBFT has settled {plural(pbft.shares[0].count, 'payment')}, proof of work none yet"
        full = f"{brief}, and has reverted {plural(reverted, 'payment')}"
        yield Headline((full, brief) if reverted else (brief,), "dim", LAG_RANK)


def _settled_until(sim: Simulation, view: Ledgers) -> int:
    """Return the time (µs) of the last payment that most running nodes consider settled, or 0 if there is none."""
    states = zip(view.times, majority_states(sim, view.cells), strict=True)
    return max([time for time, state in states if state in (SETTLED, RESETTLED)], default=0)
