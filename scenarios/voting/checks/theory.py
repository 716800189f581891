"""The expected number of messages, and the probabilities of reaching a quorum and of Condorcet's paradox."""

from collections.abc import Mapping
from functools import lru_cache
from math import asin, comb, exp, fsum, lgamma, log, pi
from typing import Any

from engine.declarations.theory import Theory, broken_premise
from scenarios.voting.queries import VotingRun, chair_of

GUILBAUD_LIMIT = 1 / 4 - 3 / (2 * pi) * asin(1 / 3)
"""The limit of `paradox_probability` as the number of voters grows (Guilbaud 1952)."""

MAX_EXACT_VOTERS = 101  # the exact sum takes cubic time
MIN_DEADLINE_LATENCIES = 40  # with a deadline of at least this many latencies, no ballot needs a reminder


@lru_cache(maxsize=64)
def quorum_availability(voters: int, quorum: int, availability: float) -> float:
    """Return the probability that at least `quorum` ≥ 1 voters are up, each with `availability` (Gifford 1979)."""
    if availability in (0.0, 1.0):
        return availability
    log_up = log(availability)
    log_down = log(1 - availability)
    return fsum(
        exp(lgamma(voters + 1) - lgamma(k + 1) - lgamma(voters - k + 1) + k * log_up + (voters - k) * log_down)
        for k in range(quorum, voters + 1)
    )


@lru_cache(maxsize=64)
def paradox_probability(voters: int) -> float | None:
    """Return the probability that three candidates have no Condorcet winner in an impartial culture.

    Above `MAX_EXACT_VOTERS`, return the limit, which is within 0.001. For an even number of voters above it, return
    None, because pairwise ties make the probability converge too slowly.

    Four of the six orders rank a given candidate first or last, and change both of its margins in the same direction.
    The other two change them in opposite directions. The candidate wins both contests if its net gain from the four
    exceeds the difference between the two.
    """
    if voters > MAX_EXACT_VOTERS:
        return GUILBAUD_LIMIT if voters % 2 else None
    wins = sum(
        comb(voters, ends) * comb(ends, firsts) * comb(voters - ends, one_way) * (1 << ends)
        for ends in range(voters + 1)
        for firsts in range(ends + 1)
        for one_way in range(voters - ends + 1)
        if 2 * firsts - ends > abs(2 * one_way - (voters - ends))
    )
    profiles: int = 6**voters
    return (profiles - 3 * wins) / profiles


def theories(sim: VotingRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Return the expected number of messages, and the probabilities of a quorum and of Condorcet's paradox."""
    params = sim.params
    poll = chair_of(sim).poll
    needs_reminders = params.loss or params.deadline < MIN_DEADLINE_LATENCIES * params.latency
    if reason := broken_premise(sim.disturbed) or ("ballots may be lost or late" if needs_reminders else ""):
        return dict.fromkeys(("messages", "quorum_reached", "paradox"), Theory(withheld=reason))
    expected = {}
    if params.availability == 1:
        expected["messages"] = Theory(3 * params.voters * poll.proposal.poll)
    if params.weights or params.delegation:
        return expected
    is_impartial = params.culture == "impartial" and not (params.profile or params.strategic)
    if params.availability < 1:
        expected["quorum_reached"] = Theory(quorum_availability(params.voters, poll.quorum, params.availability))
    elif is_impartial and len(poll.proposal.candidates) == 3:
        expected["paradox"] = Theory(paradox_probability(params.voters))
    return expected
