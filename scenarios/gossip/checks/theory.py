"""The published models of gossip on a complete graph.

Synchronous rounds follow Demers et al. 1987, Pittel 1987 and Karp et al. 2000. Continuous time follows the SI epidemic,
whose mean time to full coverage is that of a pure birth chain. Rumours follow Demers et al., §1.4.

`loss` is the probability that a message is lost; a pull needs both its request and its reply to arrive. With
`partner="any"`, an agent selects among all n agents, and selecting itself spreads nothing. During a partition agents
still select among all n, and contacts with another side fail.
"""

import math
from collections import deque
from collections.abc import Iterator
from functools import lru_cache
from itertools import count, islice
from typing import NamedTuple

Points = tuple[tuple[float, ...], tuple[float, ...]]


class PartitionPeriod(NamedTuple):
    """A partition. Times are in seconds or rounds since publication; `sides` has the sizes, the publisher's first."""

    start: float
    end: float
    sides: tuple[int, ...]


MAX_EXACT_CONTACTS = 192  # rounds are computed exactly up to this many contacts per round
MAX_EXACT_INFORMED = 48  # and up to this many informed agents
NEGLIGIBLE = 1e-7
STEPS_PER_GROWTH = 40  # integration steps per e-fold growth of the informed share
MAX_STEPS = 100_000
POINTS = 240  # per curve


def candidate_count(n: int, partner: str) -> int:
    """Return the number of candidates from which each of `n` agents selects its peer."""
    return n if partner == "any" else n - 1


class RoundModel:
    """The model of synchronous rounds, starting from one informed agent of `n`.

    In each round every agent contacts `fanout` peers, and only agents informed before the round spread the update.
    """

    def __init__(self, n: int, mode: str, fanout: int = 1, loss: float = 0.0, partner: str = "other") -> None:
        self.n = n
        self.fanout = fanout
        among = candidate_count(n, partner)
        self._pushed = (1.0 - loss) / among if mode != "pull" else 0.0  # probability that a push informs a given agent
        self._pulled = (1.0 - loss) ** 2 / among if mode != "push" else 0.0
        self._transitions: dict[int, list[float]] = {}

    def miss_probability(self, informed: float) -> float:
        """Return the probability that an agent stays uninformed in a round that starts with `informed` agents."""
        return self._missed_by_push(informed) * self._missed_by_pull(informed)

    def _missed_by_push(self, informed: float) -> float:
        return float((1.0 - self._pushed) ** (self.fanout * informed))

    def _missed_by_pull(self, informed: float) -> float:
        return float(max(0.0, 1.0 - self._pulled * informed) ** self.fanout)

    def informed_shares(self, split: PartitionPeriod | None = None) -> Iterator[float]:
        """Yield the expected informed share after 0, 1, 2, … rounds (mean-field approximation)."""
        sides = (self.n,) if split is None else split.sides
        informed = [1.0, *[0.0] * (len(sides) - 1)]
        for number in count():
            total = math.fsum(informed)
            yield total / self.n
            is_partitioned = split is not None and split.start <= number < split.end
            informed = [
                size - (size - side_informed) * self.miss_probability(side_informed if is_partitioned else total)
                for size, side_informed in zip(sides, informed, strict=True)
            ]

    def mean_rounds(self) -> float:
        """Return the mean number of rounds until all agents are informed.

        The early, highly random rounds use the exact Markov chain. Later rounds treat the remaining agents as
        independent.
        """
        exact = max(1, min(MAX_EXACT_INFORMED, MAX_EXACT_CONTACTS // self.fanout))
        rounds = 0.0
        states = {1: 1.0}
        while states:
            following: dict[int, float] = {}
            for informed, chance in states.items():
                if informed > exact:
                    rounds += chance * self._remaining_rounds(informed)
                elif informed < self.n and chance > NEGLIGIBLE:
                    rounds += chance
                    if informed not in self._transitions:
                        self._transitions[informed] = self._newly_informed(informed)
                    for new, share in enumerate(self._transitions[informed]):
                        following[informed + new] = following.get(informed + new, 0.0) + chance * share
            states = following
        return rounds

    def _remaining_rounds(self, informed: float) -> float:
        """Return the mean number of further rounds from `informed` agents, treating the others as independent."""
        left = self.n - informed
        stays = 1.0  # the probability that a given agent is still uninformed
        rounds = 0.0
        while left * stays > NEGLIGIBLE:
            rounds += 1.0 - (1.0 - stays) ** left
            stays *= self.miss_probability(self.n - left * stays)
        return rounds

    def _newly_informed(self, informed: int) -> list[float]:
        """Return the distribution of the number of agents that a round informs.

        Pushes are balls thrown into bins, and each agent that they miss may pull from an informed peer.
        """
        left = self.n - informed
        pushed = [1.0]
        for _ in range(self.fanout * informed if self._pushed else 0):
            pushed.append(0.0)
            for hit in range(len(pushed) - 1, -1, -1):
                before = pushed[hit - 1] * max(0, left - hit + 1) * self._pushed if hit else 0.0
                pushed[hit] = pushed[hit] * (1.0 - max(0, left - hit) * self._pushed) + before
        if not self._pulled:
            return pushed[: left + 1]
        answered = 1.0 - self._missed_by_pull(informed)
        new: list[float] = []
        for hit, chance in enumerate(pushed[: left + 1]):
            if chance > NEGLIGIBLE:
                shares = _binomial(left - hit, answered)
                new.extend([0.0] * (hit + len(shares) - len(new)))
                for more, share in enumerate(shares, hit):
                    new[more] += chance * share
        return new


@lru_cache(maxsize=4096)
def _binomial(n: int, p: float) -> tuple[float, ...]:
    """Return the binomial probabilities from 0 successes up to where they become negligible."""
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
    """Return the mean rounds until all of `n` ≥ 2 agents are informed, to about 0.1; infinite at total loss."""
    return RoundModel(n, mode, fanout, loss, partner).mean_rounds() if loss < 1.0 else math.inf


@lru_cache(maxsize=64)
def rounds_curve(
    n: int,
    mode: str,
    fanout: int,
    loss: float,
    rounds: int,
    partner: str = "other",
    split: PartitionPeriod | None = None,
) -> tuple[float, ...]:
    """Return the expected informed share after 0 to `rounds` − 1 rounds."""
    return tuple(islice(RoundModel(n, mode, fanout, loss, partner).informed_shares(split), rounds))


def growth_rate(mode: str, rate: float, loss: float = 0.0) -> float:
    """Return the successful contacts per second through which an informed agent can spread the update."""
    arrives = 1.0 - loss
    pushed = rate * arrives
    answered = rate * arrives * arrives
    return {"push": pushed, "pull": answered}.get(mode, pushed + answered)


def mean_time_to_all(n: int, mode: str, rate: float, loss: float = 0.0, partner: str = "other") -> float:
    """Return the exact mean time in seconds until all of `n` ≥ 2 agents are informed; infinite at total loss.

    It assumes Poisson exchanges at `rate` and zero latency. At rate 1, push or pull takes 2(n−1)/n · H(n−1), or 2 ·
    H(n−1) if an agent may select itself.
    """
    speed = growth_rate(mode, rate, loss)
    harmonic = math.fsum(1.0 / i for i in range(1, n))
    return 2.0 * candidate_count(n, partner) / n * harmonic / speed if speed else math.inf


@lru_cache(maxsize=64)
def spread_curve(
    n: int,
    mode: str,
    rate: float,
    loss: float = 0.0,
    delay: float = 0.0,
    *,
    fanout: int = 1,
    partner: str = "other",
    regular: bool = False,
    split: PartitionPeriod | None = None,
) -> Points:
    """Return times in seconds and the expected informed share at each (mean field), from one informed agent of `n` ≥ 2.

    Each agent makes `rate` contacts per second, `fanout` at a time, and each message takes `delay` seconds. Exchanges
    are Poisson or, if `regular`, periodic with a random offset.

    A message carries the sender's state of one delay earlier. With no delay and single Poisson contacts, the result is
    the logistic curve. Pushes arrive evenly under either timing. With periodic timing, an agent pulls at least once per
    interval, and one that was informed by a pull does not push for almost a whole interval. The curve ends when less
    than 0.01 agents remain uninformed.
    """
    among = candidate_count(n, partner)
    speed = growth_rate(mode, rate, loss) * n / among
    if not speed:
        return (0.0,), (1.0 / n,)
    step = 1.0 / (STEPS_PER_GROWTH * speed)
    lag = 0
    if delay > 0.0:
        lag = max(1, min(STEPS_PER_GROWTH, round(delay / step)))
        step = delay / lag if delay > step / 2 else step
    contacts = _ContactRates(
        pushes=step * rate * (1.0 - loss) * n / among if mode != "pull" else 0.0,
        answers=(1.0 - loss) ** 2 * n / among if mode != "push" else 0.0,
        fanout=fanout,
        period=fanout / rate / step,
        regular=regular,
        lag=lag,
    )
    split = PartitionPeriod(0.0, 0.0, (n,)) if split is None else split
    sides = [_Side(size / n, 0.0 if number else 1.0 / n, contacts) for number, size in enumerate(split.sides)]
    begins = split.start / step
    ends = split.end / step + lag  # messages in flight at its start are dropped
    shares = [1.0 / n]
    while shares[-1] < 1.0 - 0.01 / n and len(shares) < MAX_STEPS:
        at = len(shares) - 1
        groups = [[side] for side in sides] if begins <= at < ends else [sides]
        if len(groups) > 1 and all(side.known[-1] == 0.0 or side.uninformed_share < 0.01 / n for side in sides):
            if math.isinf(ends):
                break
            for side in sides:
                side.known += [side.known[-1]] * math.ceil(ends - at)
            shares += shares[-1:] * math.ceil(ends - at)
            continue
        for group in groups:
            known = math.fsum([side.known[at - lag] for side in group]) if at >= lag else 0.0
            # Estimate the share at the next step, to evaluate the rates at the midpoint.
            if lag and at + 1 >= lag:
                ahead = math.fsum([side.known[at - lag + 1] for side in group])
            else:
                ahead = known + known * (math.fsum([side.size for side in group]) - known) * speed * step
            reached = (known + ahead) / 2.0
            resting = math.fsum([side.resting[0] for side in group])
            for side in group:
                side.integrate_step(reached, max(0.0, reached - resting))
        shares.append(math.fsum([side.known[-1] for side in sides]))
    stride = max(1, len(shares) // POINTS)
    # A small side can take so long that the steep part would fall within one stride.
    steep = [at for at in range(1, len(shares)) if int(POINTS * shares[at]) > int(POINTS * shares[at - 1])]
    indices = sorted({*range(0, len(shares) - 1, stride), *steep, len(shares) - 1})
    return tuple([at * step for at in indices]), tuple([min(1.0, shares[at]) for at in indices])


class _ContactRates(NamedTuple):
    """The contact rates per integration step."""

    pushes: float  # pushes that an agent receives, if all agents are informed
    answers: float  # probability that a pull succeeds, if all agents are informed
    fanout: int
    period: float  # steps between an agent's exchanges
    regular: bool
    lag: int  # steps that a message takes


class _Side:
    """The agents on one side of a partition. All quantities are shares of the whole population."""

    def __init__(self, size: float, known: float, contacts: _ContactRates) -> None:
        self.size = size
        self.known = [known]  # after each step
        # For each step with messages in flight: how far the informed share of the agents that are due to exchange lags
        # behind that of all agents.
        self.resting = deque([0.0] * (contacts.lag + 1), contacts.lag + 1)
        self._contacts = contacts
        self._missed_by_push = 1.0 - known / size
        self._missed_by_pull = 1.0
        phases = round(contacts.period) if contacts.regular and contacts.answers else 0
        # For each phase of the interval, the share of its agents whose pulls have all failed. Empty if the steps are
        # too coarse to resolve phases; pulls are then treated as evenly spread.
        self._pull_phases = [1.0] * (phases if phases >= 4 else 0)

    @property
    def uninformed_share(self) -> float:
        """The uninformed share."""
        return self.size - self.known[-1]

    def integrate_step(self, reached: float, pushing: float) -> None:
        """Integrate one step, given the informed shares of agents that reply (`reached`) and that push (`pushing`)."""
        contacts = self._contacts
        pull_phases = self._pull_phases
        learns = contacts.answers * reached
        if contacts.fanout > 1:
            learns = 1.0 - max(0.0, 1.0 - learns) ** contacts.fanout
        if pull_phases:
            turn = (len(self.known) - 1) % len(pull_phases)
            before = pull_phases[turn]
            pull_phases[turn] = after = before * max(0.0, 1.0 - learns)
            self._missed_by_pull -= (before - after) / len(pull_phases)
            callers = pull_phases[(turn + 1 + 2 * contacts.lag) % len(pull_phases)]  # replies arrive two delays later
            self.resting.append(self.size * self._missed_by_push * (callers - self._missed_by_pull))
        else:
            self._missed_by_pull *= math.exp(-learns / contacts.period)
        self._missed_by_push *= math.exp(-contacts.pushes * pushing)
        self.known.append(self.size * (1.0 - max(0.0, self._missed_by_push * self._missed_by_pull)))


def rumour_residue(updates_per_agent: float) -> float:
    """Return the residue of rumour mongering by push, e^−traffic (§1.4)."""
    return math.exp(-updates_per_agent)
