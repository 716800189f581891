"""The identification problem: sensors post noisy observations, and a fuser combines them by Bayes' rule.

Each sensor posts one noisy observation, and the fuser posts the posterior. The solution is the most probable
hypothesis, or the first of several. If a sensor stays silent, the board concludes without it.

With `-p problem=identification -p evidence=A,A,A`, three sensors agree, and the posterior is 64/65. Two against one
give 0.8.
"""

from collections.abc import Iterable
from fractions import Fraction

from engine.declarations.display import AgentDisplay, Field
from scenarios.blackboard.protocol import messages as m
from scenarios.blackboard.protocol.board import Board
from scenarios.blackboard.protocol.entries import Claim, Entries, Entry, Proposal, hypothesis_name, support_numbers
from scenarios.blackboard.protocol.params import BlackboardParams
from scenarios.blackboard.protocol.source import Source

SENSOR_RATING = 50
FUSER_RATING = 80  # above the sensors, so that the board always shows the current belief


def posterior(observed: Iterable[int], hypotheses: int, accuracy: float) -> tuple[float, ...]:
    """Return the probability of each of the equally likely hypotheses, given independent observations.

    A wrong observation names each of the other hypotheses with the same probability.
    """
    right = Fraction(str(accuracy))
    likelihood_ratio = right / ((1 - right) / (hypotheses - 1))
    observations = list(observed)
    weights = [likelihood_ratio ** observations.count(hypothesis) for hypothesis in range(hypotheses)]
    total = sum(weights)
    return tuple([float(weight / total) for weight in weights])


def observations_in(entries: Entries) -> list[Entry]:
    """Return the observations among `entries`."""
    return [entry for entry in entries.values() if entry.kind == "observation"]


def latest_posterior(entries: Entries) -> Entry | None:
    """Return the newest posterior among `entries`, if there is one."""
    posteriors = [entry for entry in entries.values() if entry.kind == "posterior"]
    return posteriors[-1] if posteriors else None


def has_unfused_observations(entries: Entries) -> bool:
    """Return whether there is an observation that the newest posterior does not take into account."""
    latest = latest_posterior(entries)
    return len(observations_in(entries)) > (len(latest.support) if latest else 0)


class IdentificationBoard(Board):
    """A board whose solution is the most probable hypothesis."""

    def new_problem(self, number: int) -> m.Problem:
        return m.Problem(number, truth=self.rng.below(self._params.hypotheses))

    def solution(self) -> str:
        latest = latest_posterior(self.contents.entries)
        return (
            "" if latest is None or has_unfused_observations(self.contents.entries) else hypothesis_name(latest.value)
        )


class Sensor(Source):
    """Observes each problem once. It always reports `fixed_reading`, if that is given."""

    durable = ("observed", "reading")
    display = AgentDisplay(
        Field(
            "reading",
            "the hypothesis that it has observed",
            format=lambda value, _: hypothesis_name(value),
            when=lambda agent: agent.observed,
        ),
        *Source.display.fields,
    )

    def __init__(self, params: BlackboardParams, fixed_reading: int | None = None) -> None:
        super().__init__(params)
        self._fixed_reading = fixed_reading
        self.observed = 0  # the latest problem that it has observed
        self.reading = 0

    def apply(self, record: m.BoardRecord) -> None:
        super().apply(record)
        if isinstance(record, m.Problem) and record.number > self.observed:
            self.observed = record.number
            self.reading = self.observe(record.truth) if self._fixed_reading is None else self._fixed_reading

    def observe(self, truth: int) -> int:
        """Return `truth` with probability `accuracy`, and otherwise a random other hypothesis."""
        hypotheses = self._params.hypotheses
        if self.rng.chance(self._params.accuracy):
            return truth
        return (truth + self.rng.between(1, hypotheses - 1)) % hypotheses

    def rate(self) -> int:
        has_reported = any(entry.author == self.id for entry in observations_in(self.replica.entries))
        return 0 if has_reported else SENSOR_RATING

    def propose(self) -> Proposal | None:
        return Proposal((Claim("observation", self.reading),)) if self.rate() else None


class Fuser(Source):
    """Posts the posterior of all observations on the board. At equal probabilities, it names the first hypothesis."""

    def rate(self) -> int:
        return FUSER_RATING if has_unfused_observations(self.replica.entries) else 0

    def propose(self) -> Proposal | None:
        if not self.rate():
            return None
        observations = observations_in(self.replica.entries)
        observed = [entry.value for entry in observations]
        probabilities = posterior(observed, self._params.hypotheses, self._params.accuracy)
        best = probabilities.index(max(probabilities))
        return Proposal((Claim("posterior", best, support=support_numbers(observations), probabilities=probabilities),))
