"""The rule behind each kind of note. Some notes come from managers in one mode, and from traders in another."""

from collections.abc import Mapping
from typing import Any

from engine.declarations.notes import Note
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.hooks import Points, Rule
from scenarios.auction.commentary.why import leadership, leases, rounds, trading
from scenarios.auction.protocol import notes
from scenarios.auction.queries.run import AuctionEvidence


def _by_mode(of_manager: Rule, of_trader: Rule) -> Rule:
    """Return a rule that chooses by the mode of the run."""

    def rule(evidence: AuctionEvidence, note: Noted[Any]) -> Points:
        return (of_trader if evidence.sim.params.is_peer_trading else of_manager)(evidence, note)

    return rule


RULES: Mapping[type[Note], Rule] = {
    notes.Announced: rounds.repeated_announcement,
    notes.Late: _by_mode(rounds.late_bid, trading.late_quote),
    notes.Duplicate: rounds.duplicate_bid,
    notes.Nobody: rounds.no_winner,
    notes.Awarded: rounds.award,
    notes.Expired: _by_mode(rounds.expired_task, trading.expired_task),
    notes.Untaken: _by_mode(rounds.refused_task, trading.refused_task),
    notes.Delivered: leases.completed_task,
    notes.GaveUp: leases.abandoned_task,
    notes.LeaseLost: leases.lost_lease,
    notes.GivenBack: leases.returned_task,
    notes.TrustLowered: leases.lowered_trust,
    notes.Barred: leases.bar,
    notes.TookOver: leadership.takeover,
    notes.StoppedRenewing: leadership.stopped_renewing,
    notes.SteppedDown: leadership.step_down,
    notes.Traded: trading.trade,
    notes.Distrusts: trading.distrust,
}
