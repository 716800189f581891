"""Cultures: statistical models of an electorate. Each yields an endless sequence of rankings."""

from collections import deque
from collections.abc import Iterator, Sequence

from engine.base.streams import Stream
from scenarios.voting.protocol.choice.profiles import Ranking, strict_ranking


def impartial(candidates: Sequence[str], rng: Stream) -> Iterator[Ranking]:
    """Yield uniformly random rankings."""
    while True:
        yield strict_ranking(rng.sample(candidates, len(candidates)))


def spatial(candidates: Sequence[str], rng: Stream) -> Iterator[Ranking]:
    """Yield rankings by distance, for candidates and voters at random points in a square (Enelow & Hinich 1984)."""
    positions = {name: (rng.uniform(), rng.uniform()) for name in candidates}
    while True:
        x, y = rng.uniform(), rng.uniform()
        distance = {name: (x - a) * (x - a) + (y - b) * (y - b) for name, (a, b) in positions.items()}
        yield strict_ranking(sorted(candidates, key=distance.__getitem__))


def single_peaked(candidates: Sequence[str], rng: Stream) -> Iterator[Ranking]:
    """Yield rankings that fall off on both sides of a favourite, with `candidates` as the axis (Black 1948).

    Each is built from the last place up, by taking either end of the remaining axis. This makes all single-peaked
    rankings equally likely (Walsh 2015).
    """
    while True:
        axis = deque(candidates)
        yield strict_ranking(reversed([axis.pop() if rng.below(2) else axis.popleft() for _ in candidates]))


def mallows(candidates: Sequence[str], rng: Stream, dispersion: float) -> Iterator[Ranking]:
    """Yield rankings near the order of `candidates` (Mallows 1957).

    Each swapped pair multiplies the probability of a ranking by `dispersion`, 0 to 1. Rankings are sampled by repeated
    insertion (Doignon, Pekeč & Regenwetter 2004).
    """
    while True:
        order: list[str] = []
        for name in candidates:
            swaps = rng.below(len(order) + 1)
            while not all(rng.chance(dispersion) for _ in range(swaps)):  # accepted with probability dispersion^swaps
                swaps = rng.below(len(order) + 1)
            order.insert(len(order) - swaps, name)
        yield strict_ranking(order)


def draw_rankings(culture: str, candidates: Sequence[str], rng: Stream, dispersion: float) -> Iterator[Ranking]:
    """Yield the rankings of the culture with this name. The name is not checked until the first ranking is drawn."""
    if culture == "mallows":
        yield from mallows(candidates, rng, dispersion)
    else:
        generators = {"impartial": impartial, "spatial": spatial, "single-peaked": single_peaked}
        yield from generators[culture](candidates, rng)
