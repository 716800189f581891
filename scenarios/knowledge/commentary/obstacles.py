"""The obstacle of the knowledge scenario: tasks that depend on a stopped agent."""

from __future__ import annotations

from collections.abc import Iterator

from engine.base.plural import abbreviate_list, plural
from engine.declarations.obstacles import Obstacle, Reach
from scenarios.knowledge.queries.cluster import casualties, stopped_agents
from scenarios.knowledge.queries.run import KnowledgeRun


def obstacles(sim: KnowledgeRun) -> Iterator[Obstacle]:
    """Yield an obstacle if the graph says that anything fails with the agents that have stopped."""

    def texts() -> tuple[str, ...]:
        stopped, failing = abbreviate_list(stopped_agents(sim)), casualties(sim)
        brief = f"{plural(len(failing), 'dependent')} {'fails' if len(failing) == 1 else 'fail'}"
        return f"Failing without {stopped}: {abbreviate_list(failing)}", f"{brief} without {stopped}", brief

    if casualties(sim):
        yield Obstacle(Reach.SOME, texts)
