"""The parameter changes that Paxos recommends."""

from collections.abc import Iterator

from engine.analysis.findings import Observations, Recommendation
from engine.base.plural import plural
from engine.declarations.scenario import LazyMetrics
from scenarios.paxos.queries.run import PaxosRun

MIN_PREEMPTED = 8
MAX_PREEMPTED_PER_DECISION = 0.5


def recommend(sim: PaxosRun, observed: Observations) -> Iterator[Recommendation]:
    """Recommend a stable leader if proposers often preempt each other."""
    if sim.params.variant != "basic":
        return
    metrics = LazyMetrics(sim)
    preempted, decided = metrics["preempted"], metrics["decided"]
    if preempted >= max(MIN_PREEMPTED, MAX_PREEMPTED_PER_DECISION * decided):
        yield Recommendation(
            "variant",
            "multi",
            "preempted",
            f"Proposers compete: {preempted} ballots were preempted while {plural(decided, 'value')} got chosen",
            {"preempted": preempted, "decided": decided},
        )
