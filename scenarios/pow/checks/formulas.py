"""Closed-form results for proof of work. `shares` are the miners' fractions of the hash power."""

import math
from collections.abc import Sequence
from functools import lru_cache


def effective_miners(shares: Sequence[float]) -> float:
    """Return 1/Σ share², the number of equal miners that would compete as much as miners with these shares."""
    return 1.0 / _share_sums(tuple(shares))[0]


@lru_cache(maxsize=16)
def _share_sums(shares: tuple[float, ...]) -> tuple[float, float]:
    """Return Σ share² and Σ share·(1 − share). Every sample of a run needs them, and its shares rarely change."""
    return math.fsum(share * share for share in shares), math.fsum(share * (1.0 - share) for share in shares)


def stale_rate(shares: Sequence[float], x: float) -> float:
    """Return the fraction of stale blocks. `x` is the propagation delay divided by the mean time between finds.

    A block goes stale roughly when its parent was already extended elsewhere, which gives (1 − Σ share²)·x/(1+x). This
    is exact for two equal miners and for very many, and otherwise within 2% (relative) up to x=1.
    """
    return _share_sums(tuple(shares))[1] * x / (1.0 + x)


def block_interval(shares: Sequence[float], between_finds: float, delay: float) -> float:
    """Return the mean interval between canonical blocks, given the mean time T between finds. Times are in seconds.

    It is T/(1 − stale rate), or about T·(1 + x(1 − Σ share²)).
    """
    return between_finds / (1.0 - stale_rate(shares, delay / between_finds))


def interval_between_finds(shares: Sequence[float], between_blocks: float, delay: float) -> float:
    """Return the mean time between finds that gives this block interval: the inverse of `block_interval`."""
    lag = between_blocks - delay
    return (lag + math.sqrt(lag * lag + 4.0 * between_blocks * delay / effective_miners(shares))) / 2.0


def forked_heights(shares: Sequence[float], x: float) -> float:
    """Return the fraction of heights with more than one block. `x` is as for `stale_rate`.

    With M equal miners, each of the other M−1 is equally likely to find a competing block. Together they find
    x(M−1)/(M+x) per height, the ratio of stale to canonical blocks, which gives 1 − (M/(M+x))^(M−1). This is below
    `rival_share`, because a miner that has not seen a height cannot fork the next one. It is exact for two equal miners
    and for very many, and otherwise within 3% (relative) up to x=½.
    """
    m = effective_miners(shares)
    return 1.0 - math.pow(m / (m + x), m - 1.0)


def rival_share(shares: Sequence[float], x: float) -> float:
    """Return the exact fraction of finds that another miner's find follows within one delay."""
    return math.fsum(share * -math.expm1(-x * (1.0 - share)) for share in shares)


def retarget_bias(blocks: int, minus_one: bool = False, variance: float = 1.0) -> float:
    """Return the ratio of the mean block interval to its target when retargeting every N = `blocks` blocks.

    The bias is the mean of the reciprocal of a gamma variable whose shape is the number of timed intervals: N, or N−1
    with `minus_one`. That gives N/(N−1) or N/(N−2). The factor-of-four limit reduces it for N below 5. `variance` is
    the intervals' squared coefficient of variation: 1 if exponential, and less bias below that.
    """
    timed = blocks - 1 if minus_one else blocks
    return blocks / (timed - variance) if timed > variance else math.inf


def retargeted_intervals(
    shares: Sequence[float], interval: float, delay: float, blocks: int, minus_one: bool = False
) -> tuple[float, float]:
    """Return the mean block interval and mean time between finds (s) when retargeting every `blocks` blocks.

    Retargeting controls the block interval, in which only the search time is random and the delay is fixed.
    """
    between_blocks = between_finds = interval
    variance = 1.0
    for _ in range(8):
        between_blocks = interval * retarget_bias(blocks, minus_one, variance)
        between_finds = interval_between_finds(shares, between_blocks, delay)
        variance = (between_finds / between_blocks) ** 2
    return between_blocks, between_finds


@lru_cache(maxsize=256)
def double_spend_probability(share: float, confirmations: int, premined: int = 1) -> float:
    """Return the probability that a double spend succeeds, if the attacker needs a strictly longer branch.

    During the z confirmations, the attacker mines a negative binomial number k of blocks. It then lacks z + 1 −
    premined − k blocks, and catches up with probability q/p to that power (Rosenfeld's sum). With one premined block,
    this equals I_{4pq}(z, ½) (Grunspan & Pérez-Marco 2018).
    """
    q, z = share, confirmations
    p = 1.0 - q
    if q >= p:
        return 1.0
    needed = z + 1 - premined
    lost = 0.0
    for k in range(needed):
        # Use logarithms, because the binomial coefficient overflows a float for large z.
        log_probability = math.lgamma(k + z) - math.lgamma(k + 1) - math.lgamma(z) + z * math.log(p) + k * math.log(q)
        lost += math.exp(log_probability) - math.exp(log_probability + (needed - k) * (math.log(q) - math.log(p)))
    return max(0.0, 1.0 - lost)


def nakamoto_estimate(share: float, confirmations: int) -> float:
    """Return Nakamoto's estimate of a double spend's success, with Poisson attacker progress (2008, section 11)."""
    q, z = share, confirmations
    p = 1.0 - q
    if q >= p:
        return 1.0
    mean = z * q / p
    failure = math.fsum(
        math.exp(k * math.log(mean) - mean - math.lgamma(k + 1)) * (1.0 - (q / p) ** (z - k)) for k in range(z + 1)
    )
    return 1.0 - failure


def selfish_revenue(share: float, gamma: float) -> float:
    """Return a selfish miner's share of the canonical blocks (Eyal & Sirer 2014, equation 8).

    From a share of one half, the lead grows without bound. The result is then 1, which holds only after the attacker
    has published everything.
    """
    a, g = share, gamma
    if a >= 0.5:
        return 1.0
    won = a * (1 - a) ** 2 * (4 * a + g * (1 - 2 * a)) - a**3
    return won / (1 - a * (1 + (2 - a) * a))
