"""The views of the bargaining mode: the offers, and what delay costs each bargainer."""

from engine.base.tone import Tone
from engine.base.viewdata.formatting import format_percent
from engine.base.viewdata.main_view import BarRow, Bars, Curve, Plot, StageView
from engine.base.viewdata.panes import AgentRow
from engine.views.rows import row_of
from scenarios.negotiation.protocol.bargaining import SECOND_PROPOSER, Bargainer
from scenarios.negotiation.protocol.configuration import BARGAINERS
from scenarios.negotiation.queries.offers import ACCEPTED, MILLION, OPEN, REJECTED, latest_offers
from scenarios.negotiation.queries.run import NegotiationRun

PLOTTED_ROUNDS = 10

_OUTCOMES: dict[int, tuple[str, Tone]] = {
    OPEN: ("open", "accent"),
    REJECTED: ("rejected", "bad"),
    ACCEPTED: ("accepted", "good"),
}


def main_view(sim: NegotiationRun, discounts: tuple[float, float]) -> StageView:
    """Build the main view: a bar for each offer, newest first, and the discounted value of the resource."""
    rows = []
    for deal, number, millionths, outcome in reversed(latest_offers(sim)):
        share, (verdict, tone) = millionths / MILLION, _OUTCOMES[outcome]
        name = f"deal {deal}.{number} by {BARGAINERS[(number - 1) % 2]}"
        rows.append(BarRow(name, share, format_percent(share), verdict, tone=tone))
    rounds = tuple(map(float, range(1, PLOTTED_ROUNDS + 1)))
    curves = [
        Curve(f"{name}, δ {discount:g}", rounds, tuple([discount ** (number - 1) for number in rounds]))
        for name, discount in zip(BARGAINERS, discounts, strict=True)
    ]
    values = Plot("Cost of delay", "round", "value", tuple(curves), y_range=(0.0, 1.0), percent=True)
    return StageView("Alternating offers", (Bars("Share for a in each offer", tuple(rows), full=1.0), values))


def bargainer_row(sim: NegotiationRun, bargainer: Bargainer) -> AgentRow:
    tone: Tone = "plain"
    if bargainer.id > SECOND_PROPOSER:
        state, tone = "watching", "dim"
    elif not bargainer.has_work:
        state, tone = "done", "good"
    elif bargainer.offer is not None:
        state, tone = "offering", "accent"
    else:
        state = "thinking" if bargainer.round % 2 == bargainer.id else "waiting"
    held = "" if bargainer.agreement is None else format_percent(bargainer.agreement.share)
    wanted = "" if bargainer.offer is None else format_percent(1 - bargainer.offer.share)
    return row_of(sim, bargainer, state, {"held": held, "pending": wanted}, tone=tone)
