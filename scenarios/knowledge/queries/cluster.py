"""Combines the graphs of the running agents, for metrics and views. Agents must not use this module."""

from itertools import pairwise
from typing import NamedTuple

from engine.views.memoize import memoize
from scenarios.knowledge.protocol.facts import Fact, Statement
from scenarios.knowledge.protocol.peer import Peer
from scenarios.knowledge.protocol.questions import QueryResult, impact, providers
from scenarios.knowledge.queries import counters
from scenarios.knowledge.queries.run import KnowledgeRun


class Group(NamedTuple):
    """Running agents that have the same statements, and so the same facts as their first member, `peer`."""

    peer: Peer
    members: list[int]


class Contradiction(NamedTuple):
    """Two assertions that cannot both be true."""

    loser: Statement
    winner: Statement


class Census(NamedTuple):
    """The distinct facts of all running agents. A fact that one of them has as stated does not count as inferred."""

    stated: dict[Fact, Statement]
    inferred: set[Fact]
    contradictions: dict[Fact, Contradiction]  # by the fact that lost


def knowledge_key(sim: KnowledgeRun) -> tuple[object, ...]:
    """Return a key that changes when a graph changes, or an agent stops or starts."""
    return sim.restores, counters.REVISIONS.value(sim), len(sim.commands), len(sim.agents), sim.failure_count


@memoize(knowledge_key)
def groups(sim: KnowledgeRun) -> list[Group]:
    """Return the running agents, grouped by the statements that they have."""
    by_versions: dict[frozenset[tuple[int, int]], Group] = {}
    for peer in sim.alive(Peer):
        by_versions.setdefault(frozenset(peer.replica.versions.items()), Group(peer, [])).members.append(peer.id)
    return list(by_versions.values())


@memoize(knowledge_key)
def disagreement(sim: KnowledgeRun) -> str:
    """Name two running agents that have different statements, or return an empty string if there are none."""
    running = (peer for peer in sim.agents if isinstance(peer, Peer) and sim.lifecycle.is_alive(peer.id))
    for peer, other in pairwise(running):
        if peer.replica.versions != other.replica.versions:
            return f"{peer.name} and {other.name} have different statements"
    return ""


@memoize(knowledge_key)
def census(sim: KnowledgeRun) -> Census:
    """Return the facts that any running agent has."""
    result = Census({}, set(), {})
    for peer, _ in groups(sim):
        claims = peer.beliefs.claims
        for fact, proof in peer.graph.proofs.items():
            if proof is None:
                result.stated.setdefault(fact, claims[fact])
            else:
                result.inferred.add(fact)
        for loser, winner in peer.beliefs.overruled.items():
            result.contradictions.setdefault(loser, Contradiction(claims[loser], claims[winner]))
    result.inferred.difference_update(result.stated)
    return result


@memoize(knowledge_key)
def stopped_agents(sim: KnowledgeRun) -> list[str]:
    """Return the names of the agents that are down or have left."""
    return [name for agent, name in enumerate(sim.names) if not sim.lifecycle.is_alive(agent)]


@memoize(knowledge_key)
def matches(sim: KnowledgeRun) -> dict[str, list[str]]:
    """Return each task with the providers that a running agent can find for it, except those that have stopped."""
    found: dict[str, set[str]] = {}
    for peer, _ in groups(sim):
        for task, able in providers(peer.graph).items():
            found.setdefault(task, set()).update(able)
    return {task: sorted(found[task].difference(stopped_agents(sim))) for task in sorted(found)}


@memoize(knowledge_key)
def query_results(sim: KnowledgeRun) -> list[QueryResult]:
    """Return the answers of all agents, in the order of the questions."""
    results = [result for agent in sim.agents if isinstance(agent, Peer) for result in agent.results]
    return sorted(results, key=lambda result: result.number)


@memoize(knowledge_key)
def frozen_agents(sim: KnowledgeRun) -> list[str]:
    return [sim.names[agent] for agent in sim.present() if sim.lifecycle.is_frozen(agent)]


@memoize(knowledge_key)
def latest_versions(sim: KnowledgeRun) -> dict[int, int]:
    """Return the highest version of each source that a running agent has."""
    latest: dict[int, int] = {}
    for peer, _ in groups(sim):
        for source, version in peer.replica.versions.items():
            latest[source] = max(version, latest.get(source, 0))
    return latest


@memoize(knowledge_key)
def casualties(sim: KnowledgeRun) -> list[str]:
    """Return what fails with the agents that have stopped, according to the first running agent."""
    stopped = stopped_agents(sim)
    return impact(groups(sim)[0].peer.graph, stopped) if stopped and groups(sim) else []
