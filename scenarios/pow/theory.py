"""What the papers say of proof of work, as formulas."""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import lru_cache


def equal_miners(shares: Sequence[float]) -> float:
    """As many miners of equal shares compete as much as those with these shares: 1/Σ share²."""
    return 1.0 / math.fsum(share * share for share in shares)


def stale_rate(shares: Sequence[float], x: float) -> float:
    """The share of blocks that end up stale when each reaches all others after one delay; `x` is the delay over the
    mean interval between finds.

    A block is lost about whenever the tip it was found on had been replaced already, somewhere else: (1 − Σ share²)
    times x/(1+x). Exact for two equal miners and for very many; within two per cent of itself for others, up to x=1."""
    return math.fsum(share * (1.0 - share) for share in shares) * x / (1.0 + x)


def block_interval(shares: Sequence[float], between_finds: float, delay: float) -> float:
    """The mean interval between the blocks of the chain (s), of which stale finds are none: T/(1 − the share of those),
    which is about T·(1 + x(1 − Σ share²))."""
    return between_finds / (1.0 - stale_rate(shares, delay / between_finds))


def interval_between_finds(shares: Sequence[float], between_blocks: float, delay: float) -> float:
    """What `block_interval` undoes: the mean interval between finds (s), where retargeting holds that between the
    blocks of the chain."""
    lag = between_blocks - delay
    return (lag + math.sqrt(lag * lag + 4.0 * between_blocks * delay / equal_miners(shares))) / 2.0


def forked_heights(shares: Sequence[float], x: float) -> float:
    """The share of heights at which more than one block is found, when each block reaches all others after one delay;
    `x` as above.

    Of M equal miners each of the M−1 others finds a rival with the same chance, and together they find as many a height
    as there are stale blocks a canonical one, x(M−1)/(M+x): so 1 − (M/(M+x))^(M−1). That is less than the chance that a
    find has a rival within the delay, since who has not heard of a height yet cannot fork the next. Exact for two equal
    miners and for very many; within three per cent of itself for others, up to x=½."""
    m = equal_miners(shares)
    return 1.0 - math.pow(m / (m + x), m - 1.0)


def rival_share(shares: Sequence[float], x: float) -> float:
    """The share of finds after which another miner finds a block within one delay: exact, since finds are Poisson."""
    return math.fsum(share * -math.expm1(-x * (1.0 - share)) for share in shares)


def retarget_bias(blocks: int, minus_one: bool = False, variance: float = 1.0) -> float:
    """Mean interval over the one wanted, when the difficulty is set anew every so many blocks by how long they took:
    wanted intervals times the mean of 1 over a gamma variable, which has as many degrees as intervals were timed, N, or
    with `minus_one` N−1. So N/(N−1), or N/(N−2); the limit of four times at once cuts it for periods below five.
    Intervals that vary less than exponential ones, with a `variance` below 1 over their mean squared, bias less."""
    timed = blocks - 1 if minus_one else blocks
    return blocks / (timed - variance) if timed > variance else math.inf


def retargeted_intervals(
    shares: Sequence[float], interval: float, delay: float, blocks: int, minus_one: bool = False
) -> tuple[float, float]:
    """The mean intervals between the blocks of the chain, and between finds (s), where the difficulty is set anew every
    so many blocks: retargeting holds that between blocks, of which only the search varies, and not the delay."""
    between_blocks, between_finds, variance = interval, interval, 1.0
    for _ in range(8):
        between_blocks = interval * retarget_bias(blocks, minus_one, variance)
        between_finds = interval_between_finds(shares, between_blocks, delay)
        variance = (between_finds / between_blocks) ** 2
    return between_blocks, between_finds


@lru_cache(maxsize=256)
def double_spend(share: float, confirmations: int, premined: int = 1) -> float:
    """The chance that a double spend succeeds, by an attacker that has `premined` blocks when it pays and in the end
    needs a longer branch: with one I_{4pq}(z, ½), Grunspan & Pérez-Marco 2018, as Rosenfeld's sum.

    While z confirmations come it finds k blocks, by the negative binomial law; then it is z + 1 − premined − k behind
    what it needs, and comes up with (q/p) to that power."""
    q, z = share, confirmations
    p = 1.0 - q
    if q >= p:
        return 1.0
    needed = z + 1 - premined
    lost = 0.0
    for k in range(needed):
        # The binomial in logarithms: it outgrows a float for large z.
        ways = math.lgamma(k + z) - math.lgamma(k + 1) - math.lgamma(z) + z * math.log(p) + k * math.log(q)
        lost += math.exp(ways) - math.exp(ways + (needed - k) * (math.log(q) - math.log(p)))
    return max(0.0, 1.0 - lost)


def nakamoto(share: float, confirmations: int) -> float:
    """Nakamoto 2008, section 11: the same by his approximation, which takes the attacker's progress for Poisson."""
    q, z = share, confirmations
    p = 1.0 - q
    if q >= p:
        return 1.0
    mean = z * q / p
    kept = math.fsum(
        math.exp(k * math.log(mean) - mean - math.lgamma(k + 1)) * (1.0 - (q / p) ** (z - k)) for k in range(z + 1)
    )
    return 1.0 - kept


def selfish_revenue(share: float, gamma: float) -> float:
    """A selfish miner's share of the canonical blocks: Eyal & Sirer 2014, equation 8, for a share below one half. With
    more its lead has no end: it is 1 once all is published, and says nothing of what is."""
    a, g = share, gamma
    if a >= 0.5:
        return 1.0
    won = a * (1 - a) ** 2 * (4 * a + g * (1 - 2 * a)) - a**3
    return won / (1 - a * (1 + (2 - a) * a))
