"""What the published models say of gossip on a complete network, for the figures and curves beside the measured ones.

Synchronous rounds: Demers et al. 1987, Pittel 1987, Karp et al. 2000. Continuous time: the SI epidemic, whose mean time
until all know is that of a pure birth chain. Rumours: Demers et al. 1987, section 1.4.

`loss` is the share of messages that are lost; an answer arrives only if the question did. With `partner` "any" an agent
draws among all n, itself included, and a call to itself passes nothing on. While the network is cut, agents draw among
all n as before, and their calls to another side are in vain.
"""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Iterator
from functools import lru_cache
from itertools import count, islice
from typing import NamedTuple

Points = tuple[tuple[float, ...], tuple[float, ...]]


class Split(NamedTuple):
    """A partition, from one time to another, counted from when the first agent knew (in seconds, or in rounds), and how
    many agents each side has, that of the first agent before the others."""

    start: float
    end: float
    sides: tuple[int, ...]


EXACT_CALLS = 192  # calls a round up to which the early rounds are followed exactly
EXACT_AGENTS = 48  # and informed agents
NEGLIGIBLE = 1e-7
STEPS_PER_GROWTH = 40  # steps of the integration in the time in which the informed grow e-fold
MOST_STEPS = 100_000
POINTS = 240  # of a curve


def drawn_among(n: int, partner: str) -> int:
    """Among how many each of `n` agents draws its partner."""
    return n if partner == "any" else n - 1


class Rounds:
    """One informed agent of `n` at the start; in each round every agent calls `fanout` others, and what counts is who
    knew when the round began."""

    def __init__(self, n: int, mode: str, fanout: int = 1, loss: float = 0.0, partner: str = "other") -> None:
        self.n = n
        self.fanout = fanout
        among = drawn_among(n, partner)
        self._pushed = (1.0 - loss) / among if mode != "pull" else 0.0  # chance that a call informs a given agent
        self._pulled = (1.0 - loss) ** 2 / among if mode != "push" else 0.0
        self._seen: dict[int, list[float]] = {}

    def left_out(self, informed: float) -> float:
        """The chance to stay uninformed in a round."""
        return self._not_told(informed) * self._not_answered(informed)

    def _not_told(self, informed: float) -> float:
        return float((1.0 - self._pushed) ** (self.fanout * informed))

    def _not_answered(self, informed: float) -> float:
        return float(max(0.0, 1.0 - self._pulled * informed) ** self.fanout)

    def shares(self, split: Split | None = None) -> Iterator[float]:
        """The expected share informed after 0, 1, 2 … rounds, by mean field."""
        sides = (self.n,) if split is None else split.sides
        informed = [1.0, *[0.0] * (len(sides) - 1)]
        for number in count():
            everywhere = math.fsum(informed)
            yield everywhere / self.n
            apart = split is not None and split.start <= number < split.end
            informed = [
                size - (size - knowing) * self.left_out(knowing if apart else everywhere)
                for size, knowing in zip(sides, informed, strict=True)
            ]

    def mean(self) -> float:
        """The mean number of rounds until all know. While few know, chance rules, and each state is followed exactly;
        afterwards the numbers are large, and each of those left hears or not by itself."""
        exact = max(1, min(EXACT_AGENTS, EXACT_CALLS // self.fanout))
        rounds = 0.0
        states = {1: 1.0}
        while states:
            following: dict[int, float] = {}
            for informed, chance in states.items():
                if informed > exact:
                    rounds += chance * self._from(informed)
                elif informed < self.n and chance > NEGLIGIBLE:
                    rounds += chance
                    if informed not in self._seen:
                        self._seen[informed] = self._newly_informed(informed)
                    for new, share in enumerate(self._seen[informed]):
                        following[informed + new] = following.get(informed + new, 0.0) + chance * share
            states = following
        return rounds

    def _from(self, informed: float) -> float:
        left = self.n - informed
        stays = 1.0  # the chance of one agent to be uninformed still
        rounds = 0.0
        while left * stays > NEGLIGIBLE:
            rounds += 1.0 - (1.0 - stays) ** left
            stays *= self.left_out(self.n - left * stays)
        return rounds

    def _newly_informed(self, informed: int) -> list[float]:
        """The distribution of how many hear in a round: some are told, each once or more (balls in bins); and each of
        the others may have asked somebody who knows."""
        left = self.n - informed
        told = [1.0]
        for _ in range(self.fanout * informed if self._pushed else 0):
            told.append(0.0)
            for hit in range(len(told) - 1, -1, -1):
                before = told[hit - 1] * max(0, left - hit + 1) * self._pushed if hit else 0.0
                told[hit] = told[hit] * (1.0 - max(0, left - hit) * self._pushed) + before
        if not self._pulled:
            return told[: left + 1]
        answered = 1.0 - self._not_answered(informed)
        new: list[float] = []
        for hit, chance in enumerate(told[: left + 1]):
            if chance > NEGLIGIBLE:
                shares = _binomial(left - hit, answered)
                new.extend([0.0] * (hit + len(shares) - len(new)))
                for more, share in enumerate(shares, hit):
                    new[more] += chance * share
        return new


@lru_cache(maxsize=4096)
def _binomial(n: int, p: float) -> tuple[float, ...]:
    """The binomial distribution from 0 up to where it is negligible; `p` < 1 unless all are certain."""
    if p >= 1.0:
        return (*(0.0,) * n, 1.0)
    term = math.exp(n * math.log1p(-p))
    terms = [term]
    for k in range(1, n + 1):
        term *= (n - k + 1) / k * p / (1.0 - p)
        if term < NEGLIGIBLE and k > n * p:
            break
        terms.append(term)
    return tuple(terms)


@lru_cache(maxsize=64)
def mean_rounds_to_all(n: int, mode: str, fanout: int = 1, loss: float = 0.0, partner: str = "other") -> float:
    """Mean number of synchronous rounds until all of `n` ≥ 2 know, to about a tenth; infinite if every message is
    lost."""
    return Rounds(n, mode, fanout, loss, partner).mean() if loss < 1.0 else math.inf


@lru_cache(maxsize=64)
def rounds_curve(
    n: int, mode: str, fanout: int, loss: float, rounds: int, partner: str = "other", split: Split | None = None
) -> tuple[float, ...]:
    """Expected share informed after 0 to `rounds` − 1 rounds."""
    return tuple(islice(Rounds(n, mode, fanout, loss, partner).shares(split), rounds))


def growth(mode: str, rate: float, loss: float = 0.0) -> float:
    """How many calls a second of an agent that makes `rate`, or of those that call it, can pass on what it knows."""
    arrives = 1.0 - loss
    told, answered = rate * arrives, rate * arrives * arrives
    return {"push": told, "pull": answered}.get(mode, told + answered)


def mean_time_to_all(n: int, mode: str, rate: float, loss: float = 0.0, partner: str = "other") -> float:
    """Exact mean time in seconds until all of `n` ≥ 2 know, calls Poisson at `rate`, no delays: 2(n−1)/n · H(n−1) for
    push or pull at rate 1, and 2 · H(n−1) where an agent may draw itself; infinite if every message is lost."""
    speed = growth(mode, rate, loss)
    harmonic = math.fsum(1.0 / i for i in range(1, n))
    return 2.0 * drawn_among(n, partner) / n * harmonic / speed if speed else math.inf


@lru_cache(maxsize=64)
def spreading(
    n: int,
    mode: str,
    rate: float,
    loss: float = 0.0,
    delay: float = 0.0,
    *,
    fanout: int = 1,
    partner: str = "other",
    regular: bool = False,
    split: Split | None = None,
) -> Points:
    """Times in seconds, and the expected share informed then (mean field), when each agent makes `rate` calls a second,
    `fanout` of them at a time, and each message takes `delay` seconds; from one informed agent of `n` ≥ 2. The times
    are those of a Poisson process, or `regular`: one interval apart, beginning anywhere in it.

    A call passes on what was known when the news was sent, one delay ago, whether it was told or asked for; without
    delay, with Poisson calls one at a time, this is the logistic curve. Who is told depends on the others' calls, which
    come evenly at either timing; but who asks at regular times never waits for longer than an interval, and who has
    heard by asking has just had its turn, and tells nobody for nearly a whole one. Ends when less than a hundredth
    of an agent is left.
    """
    among = drawn_among(n, partner)
    speed = growth(mode, rate, loss) * n / among
    if not speed:
        return (0.0,), (1.0 / n,)
    step = 1.0 / (STEPS_PER_GROWTH * speed)
    lag = 0
    if delay > 0.0:
        lag = max(1, min(STEPS_PER_GROWTH, round(delay / step)))
        step = delay / lag if delay > step / 2 else step
    calls = _Calls(
        told=step * rate * (1.0 - loss) * n / among if mode != "pull" else 0.0,
        answers=(1.0 - loss) ** 2 * n / among if mode != "push" else 0.0,
        fanout=fanout,
        turn=fanout / rate / step,
        regular=regular,
        lag=lag,
    )
    split = Split(0.0, 0.0, (n,)) if split is None else split
    sides = [_Side(size / n, 0.0 if number else 1.0 / n, calls) for number, size in enumerate(split.sides)]
    begins, ends = split.start / step, split.end / step + lag  # what was on its way when it began is cut off
    shares = [1.0 / n]
    while shares[-1] < 1.0 - 0.01 / n and len(shares) < MOST_STEPS:
        at = len(shares) - 1
        groups = [[side] for side in sides] if begins <= at < ends else [sides]
        if len(groups) > 1 and all(side.known[-1] == 0.0 or side.left < 0.01 / n for side in sides):
            if math.isinf(ends):
                break
            for side in sides:
                side.known += [side.known[-1]] * math.ceil(ends - at)
            shares += shares[-1:] * math.ceil(ends - at)
            continue
        for group in groups:
            known = math.fsum([side.known[at - lag] for side in group]) if at >= lag else 0.0
            # The next value for the middle of the step, as far as it is known.
            if lag and at + 1 >= lag:
                ahead = math.fsum([side.known[at - lag + 1] for side in group])
            else:
                ahead = known + known * (math.fsum([side.size for side in group]) - known) * speed * step
            reached = (known + ahead) / 2.0
            resting = math.fsum([side.resting[0] for side in group])
            for side in group:
                side.go_on(reached, max(0.0, reached - resting))
        shares.append(math.fsum([side.known[-1] for side in sides]))
    stride = max(1, len(shares) // POINTS)
    # A small side can take so long that all the rest would lie within one stride.
    steep = [at for at in range(1, len(shares)) if int(POINTS * shares[at]) > int(POINTS * shares[at - 1])]
    places = sorted({*range(0, len(shares) - 1, stride), *steep, len(shares) - 1})
    return tuple([at * step for at in places]), tuple([min(1.0, shares[at]) for at in places])


class _Calls(NamedTuple):
    """What agents do in a step of the integration."""

    told: float  # how many calls tell an agent, if all know
    answers: float  # the chance of a call to be of use to who asks, if all know
    fanout: int
    turn: float  # steps between the times at which an agent calls
    regular: bool
    lag: int  # steps that a message takes


class _Side:
    """Agents that reach one another, as shares of all."""

    def __init__(self, size: float, known: float, calls: _Calls) -> None:
        self.size = size
        self.known = [known]  # after each step
        # By how many fewer know of those whose turn it is than of all, in each step whose calls are still on their way.
        self.resting = deque([0.0] * (calls.lag + 1), calls.lag + 1)
        self._calls = calls
        self._untold, self._in_vain = 1.0 - known / size, 1.0
        phases = round(calls.turn) if calls.regular and calls.answers else 0
        # Of the agents with their turn in each step of an interval, how many have asked in vain; none where their turns
        # are not known that finely, so that an agent asks at any time.
        self._asking = [1.0] * (phases if phases >= 4 else 0)

    @property
    def left(self) -> float:
        """How many do not know."""
        return self.size - self.known[-1]

    def go_on(self, reached: float, telling: float) -> None:
        """A step in which so many know of those who answer, and so many of those whose calls arrive."""
        calls, asking = self._calls, self._asking
        learns = calls.answers * reached
        if calls.fanout > 1:
            learns = 1.0 - max(0.0, 1.0 - learns) ** calls.fanout
        if asking:
            turn = (len(self.known) - 1) % len(asking)
            before = asking[turn]
            asking[turn] = after = before * max(0.0, 1.0 - learns)
            self._in_vain -= (before - after) / len(asking)
            callers = asking[(turn + 1 + 2 * calls.lag) % len(asking)]  # their answers come two delays later
            self.resting.append(self.size * self._untold * (callers - self._in_vain))
        else:
            self._in_vain *= math.exp(-learns / calls.turn)
        self._untold *= math.exp(-calls.told * telling)
        self.known.append(self.size * (1.0 - max(0.0, self._untold * self._in_vain)))


def rumour_residue(updates_per_agent: float) -> float:
    """Residue of rumour mongering by push: e to the power of minus the traffic."""
    return math.exp(-updates_per_agent)
