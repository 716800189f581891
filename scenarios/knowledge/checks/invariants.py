"""The invariants of the knowledge scenario."""

from collections.abc import Iterator
from itertools import pairwise
from typing import Any

from engine.base.bounded import Recent
from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, one_of, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import LONGEST_EXPONENTIAL, Work
from engine.runtime.trace.trace import Noted
from engine.views.memoize import memoize
from scenarios.common.version_vectors import count_missing
from scenarios.knowledge.protocol import notes
from scenarios.knowledge.protocol.facts import FUNCTIONAL, TYPE, Fact, fact_text
from scenarios.knowledge.protocol.peer import Peer
from scenarios.knowledge.queries.cluster import disagreement, knowledge_key
from scenarios.knowledge.queries.run import KnowledgeRun

REMEMBERED_DIGESTS = 32  # for each, the first agent that had it


def measure_work(sim: KnowledgeRun) -> Work:
    """Count the statements that agents have received from others, and those that running agents still lack."""
    peers = [agent for agent in sim.agents if isinstance(agent, Peer)]
    done = sum([count for peer in peers for source, count in peer.replica.versions.items() if source != peer.id])
    waiting = count_missing([peer.replica.versions for peer in sim.alive(Peer)])
    gap = LONGEST_EXPONENTIAL * sim.params.interval
    return Work("statement", "received", done, waiting, gap, is_broadcast=True)


class KnowledgeInvariants(Scenario):
    """The guarantees of the replicated graph."""

    @safety(notes.Revised)
    def inferences_supported(self, sim: KnowledgeRun, noted: Noted[notes.Revised], memory: dict[Any, Any]) -> str:
        """The premises of every inferred fact are in the agent's graph, and were there before it."""
        if not noted.data.has_removed:
            return ""
        peer = one_of(Peer, sim, noted.agent)
        earlier: set[Fact] = set()
        for fact, proof in peer.graph.proofs.items():
            if proof and not earlier.issuperset(proof.premises):
                missing = next(premise for premise in proof.premises if premise not in earlier)
                return f"{peer.name} infers {fact_text(fact)} without its premise {fact_text(missing)}"
            earlier.add(fact)
        return ""

    @safety(notes.Revised)
    def replicas_agree(self, sim: KnowledgeRun, noted: Noted[notes.Revised], memory: dict[Any, Any]) -> str:
        """Agents that have received the same statements have the same facts."""
        peer = one_of(Peer, sim, noted.agent)
        if not memory:
            memory["first"] = Recent(REMEMBERED_DIGESTS)
        digest = tuple(sorted(peer.replica.versions.items()))
        other = one_of(Peer, sim, memory["first"].get(digest, peer.id))
        if other is peer or other.replica.versions != peer.replica.versions:
            memory["first"].put(digest, peer.id)
            return ""
        if peer.graph.proofs.keys() == other.graph.proofs.keys():
            return ""
        fact = min(peer.graph.proofs.keys() ^ other.graph.proofs.keys())
        return f"{peer.name} and {other.name} have the same statements, but only one of them has {fact_text(fact)}"

    @safety(notes.Revised)
    def trusted_source_wins(self, sim: KnowledgeRun, noted: Noted[notes.Revised], memory: dict[Any, Any]) -> str:
        """Of contradicting facts, an agent accepts exactly one, and no other has more weight."""
        peer = one_of(Peer, sim, noted.agent)
        beliefs, graph = peer.beliefs, peer.graph
        for relation in graph.subjects(TYPE, FUNCTIONAL):
            if (relation, TYPE, FUNCTIONAL) not in beliefs.claims:
                continue
            for subject, rivals in beliefs.by_relation.get(relation, {}).items():
                if len(rivals) < 2:
                    continue
                accepted = [fact for fact in rivals if graph.is_stated(fact)]
                if len(accepted) != 1:
                    return f"{peer.name} accepts {plural(len(accepted), 'object')} for {subject} {relation}"
                weights = {fact: beliefs.weight(beliefs.claims[fact]) for fact in rivals}
                if weights[accepted[0]] < max(weights.values()):
                    return f"{peer.name} accepts {fact_text(accepted[0])}, although a rival has more weight"
        return ""

    @safety(notes.Revised)
    def statements_take_effect(self, sim: KnowledgeRun, noted: Noted[notes.Revised], memory: dict[Any, Any]) -> str:
        """An agent's own assertion or retraction takes effect in its graph at once, unless a rival overrules it."""
        peer = one_of(Peer, sim, noted.agent)
        version = peer.replica.versions.get(peer.id, 0)
        if version == memory.get(peer.id, 0):
            return ""
        memory[peer.id] = version
        statement = next(reversed(peer.replica.by_source[peer.id].values()))
        is_held = peer.graph.is_stated(statement.fact) or statement.fact in peer.beliefs.overruled
        if is_held != statement.is_retraction:
            return ""
        return f"{peer.name} {'retracts' if is_held else 'asserts'} {fact_text(statement.fact)} without effect"

    @durability
    def state_is_durable(self, sim: KnowledgeRun, agent: Agent) -> Iterator[str]:
        """An agent keeps its statements in a crash, and infers the same facts from them again."""
        assert isinstance(agent, Peer)
        yield from [f"statement {one.version} of {sim.name_of(one.source)}" for one in agent.replica]
        yield from [f"the fact {fact_text(fact)}" for fact in agent.graph.proofs]

    @liveness(work=measure_work)
    def replicas_converge(self, sim: KnowledgeRun) -> str:
        """All running agents eventually have the same statements and the same facts."""
        return disagreement(sim) or _different_facts(sim)


@memoize(knowledge_key)
def _different_facts(sim: KnowledgeRun) -> str:
    for peer, other in pairwise(sim.alive(Peer)):
        if peer.graph.proofs.keys() != other.graph.proofs.keys():
            return f"{peer.name} and {other.name} have different facts"
    return ""
