"""The recent offers of the bargainers, which the main view shows. Observers keep them in `sim.meters`."""

from scenarios.negotiation.queries.run import NegotiationRun

MILLION = 1_000_000
OPEN, REJECTED, ACCEPTED = range(3)  # the outcomes of an offer


def latest_offers(sim: NegotiationRun) -> list[tuple[int, ...]]:
    """Return the deal, the round, the first proposer's share in millionths and the outcome of the latest offers."""
    return list(sim.meters.tables.get("offers", {}).values())
