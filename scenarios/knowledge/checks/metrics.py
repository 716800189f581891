"""The metrics and result tables of the knowledge scenario."""

from collections.abc import Mapping, Sequence
from typing import Any

from engine.base.duration import seconds
from engine.declarations.decorators import Row, hears, metric
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.knowledge.protocol import notes
from scenarios.knowledge.protocol.facts import fact_text
from scenarios.knowledge.protocol.params import KnowledgeParams
from scenarios.knowledge.queries import counters
from scenarios.knowledge.queries.cluster import census, groups, matches, query_results
from scenarios.knowledge.queries.run import KnowledgeRun


class KnowledgeMetrics(Scenario):
    """The size of the shared graph, and what agents find in it."""

    params: KnowledgeParams

    @hears(notes.Revised)
    def observe_revision(self, sim: KnowledgeRun, noted: Noted[notes.Revised]) -> None:
        counters.REVISIONS.add(sim)
        if noted.data.rounds > counters.MOST_ROUNDS.value(sim, 0):
            counters.MOST_ROUNDS.set(sim, noted.data.rounds)

    @metric(row=Row("stated facts"))
    def facts(self, sim: KnowledgeRun) -> int:
        """Distinct stated facts that running agents accept: neither retracted nor overruled."""
        return len(census(sim).stated)

    @metric(theory="for chains of subclass facts", row=Row("inferred facts", short_label="inferred"))
    def inferred(self, sim: KnowledgeRun) -> int:
        """Distinct facts that running agents have derived, without stated and reflexive ones."""
        return len(census(sim).inferred)

    @metric(row=Row("overruled facts", short_label="overruled"))
    def contradictions(self, sim: KnowledgeRun) -> int:
        """Stated facts that are currently overruled by one with more weight."""
        return len(census(sim).contradictions)

    @metric(row=Row("matched tasks"))
    def matched(self, sim: KnowledgeRun) -> int:
        """Tasks with a provider that can do all that they need, and is not down."""
        return sum([bool(able) for able in matches(sim).values()])

    @metric(is_share=True, row=Row("agreement"))
    def agreement(self, sim: KnowledgeRun) -> float | None:
        """Largest share of the running agents that have the same statements."""
        sizes = [len(group.members) for group in groups(sim)]
        return max(sizes) / sum(sizes) if sizes else None

    @metric(theory="for a chain that arrives at once", cumulative=True, row=Row("rounds"))
    def rounds(self, sim: KnowledgeRun) -> int:
        """Most rounds of forward chaining that one update has needed."""
        return int(counters.MOST_ROUNDS.value(sim, 0))

    def result_tables(self, sim: KnowledgeRun) -> Mapping[str, Sequence[Mapping[str, Any]]]:
        """Return the answers to the queries, the providers of each task, and the facts that are overruled.

        `run --json` lists these tables. `run` prints every query with its answers, and the first three records of the
        other tables.

        Keys:
            queries: Records with `query`, `agent`, `time`, `count` and `answers`.
            tasks: Records with `task` and `providers`.
            overruled: Records with `fact`, `source`, `winner` and `winning_source`.
        """
        queries = [
            {
                "query": result.question,
                "agent": sim.names[result.agent],
                "time": seconds(result.time),
                "count": len(result.answers),
                "answers": list(result.answers),
            }
            for result in query_results(sim)
        ]
        overruled = [
            {
                "fact": fact_text(fact),
                "source": sim.names[loser.source],
                "winner": fact_text(winner.fact),
                "winning_source": sim.names[winner.source],
            }
            for fact, (loser, winner) in sorted(census(sim).contradictions.items())
        ]
        tasks = [{"task": task, "providers": able} for task, able in matches(sim).items()]
        return {"queries": queries, "tasks": tasks, "overruled": overruled}

    def result_rows(self, sim: KnowledgeRun) -> Mapping[str, Sequence[Sequence[str]]]:
        """Return every query with all of its answers, one per row."""
        rows: list[tuple[str, ...]] = []
        for result in query_results(sim):
            first, *others = result.answers or ("no answers",)
            rows.append((f"{seconds(result.time):.3f}s", sim.names[result.agent], result.question, first))
            rows += [("", "", "", answer) for answer in others]
        return {"queries": [("when", "agent", "query", "answers"), *rows] if rows else []}
