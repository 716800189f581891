"""The views of the knowledge scenario: the graph, the details of a fact and the agent rows."""

from heapq import nlargest
from typing import NamedTuple

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.plural import abbreviate_list, plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import FactGraph, FactStatus, GraphFact, MessageKind, StageView, Words
from engine.base.viewdata.panes import AgentRow, Column
from engine.declarations.agent import Agent
from engine.views.memoize import memoize
from engine.views.messages.traffic import spacetime
from engine.views.rows import row_of
from scenarios.knowledge.commentary.stories import Absence, Recovery
from scenarios.knowledge.protocol.beliefs import trust_in
from scenarios.knowledge.protocol.facts import DEPENDS_ON, NEEDS, Fact, Statement, fact_text
from scenarios.knowledge.protocol.peer import Peer
from scenarios.knowledge.protocol.questions import impact
from scenarios.knowledge.protocol.reasoner import Proof
from scenarios.knowledge.queries.cluster import (
    casualties,
    census,
    frozen_agents,
    groups,
    knowledge_key,
    latest_versions,
    matches,
    query_results,
    stopped_agents,
)
from scenarios.knowledge.queries.run import KnowledgeRun

MAIN_VIEW_HEIGHT = 12, 17  # the newest inference; the graph
MAX_LANES = 12  # agents in the sequence diagram
MAX_SHOWN = 150  # the newest stated facts, and as many inferred ones; their premises are added
MAX_SUMMARY_LINES = 40
NEW_FOR = SECOND  # an inference is highlighted until another is this much newer
QUERY_SHOWN_FOR = 20 * SECOND

COLUMNS = (
    Column("impact", "dependents", align="right", width=6, help="tasks and parts that would fail with this agent"),
    Column(
        "facts",
        "facts",
        align="right",
        width=5,
        help="facts in the agent's graph, stated and inferred",
        is_pinned=True,
    ),
    Column("trust", "trust", align="right", width=5, help="the trust that all agents have in this one"),
)

MESSAGE_KINDS = (MessageKind("deltas", "■", "good"), MessageKind("digest", "·", "dim", quiet=True))

KEY_EVENTS = {"overruled": "contradiction", "answered": "query"}


class _Origin(NamedTuple):
    """Where a fact comes from. An inferred fact is as recent as its newest premise, and as sure as its weakest."""

    time: int
    confidence: float
    claim: Statement | None = None
    proof: Proof | None = None
    is_retracted: bool = False  # whether an agent has dropped the claim, or one that the proof depends on


def main_view(sim: KnowledgeRun) -> StageView:
    """Return the main view: the newest inference of the running agents. With room, it has the graph and messages."""
    known = census(sim)
    title = f"{plural(len(known.stated), 'fact')} stated, {len(known.inferred):,} inferred"
    running = sum([len(group.members) for group in groups(sim)])
    graph = FactGraph(title, _marked_facts(sim), running, _latest_query(sim) or _tasks(sim))
    return StageView(
        "What the agents infer from their shared facts",
        (replace(graph, is_brief=True),),
        height=MAIN_VIEW_HEIGHT,
        zoomed_parts=(graph, spacetime(sim, sim.present()[:MAX_LANES])),
        zoomed_title="Knowledge graph",
        wide_parts=(graph,),
    )


def _marked_facts(sim: KnowledgeRun) -> tuple[GraphFact, ...]:
    """Return the facts, with marks on those about stopped agents, on the failing chain and on the story's subject."""
    facts, stopped, story = _fact_views(sim), set(stopped_agents(sim)), sim.fault_log.stories.current
    subject = story.skill if isinstance(story, Absence | Recovery) else None
    subject = story.chain or subject if isinstance(story, Absence) and not story.is_over else subject
    if not stopped and subject is None:
        return facts
    failed = {*stopped, *casualties(sim)}

    def mark(fact: GraphFact) -> GraphFact:
        is_down, is_followed = fact.subject in stopped, (fact.subject, fact.relation, fact.object) == subject
        is_unmet = fact.relation == NEEDS and not matches(sim).get(fact.subject)
        is_failing = fact.subject in failed and (is_unmet or (fact.relation == DEPENDS_ON and fact.object in failed))
        is_marked = is_down or is_followed or is_failing
        return replace(fact, is_down=is_down, is_followed=is_followed, is_failing=is_failing) if is_marked else fact

    return tuple(map(mark, facts))


@memoize(knowledge_key)
def _origins(sim: KnowledgeRun) -> dict[Fact, _Origin]:
    """Return the origin of every fact that a running agent has. An inferred one has the first agent's proof."""
    known = census(sim)
    claims = {fact: loser for fact, (loser, _) in known.contradictions.items() if fact not in known.inferred}
    claims |= known.stated
    origins = {
        fact: _Origin(claim.true_time, claim.confidence, claim, is_retracted=_is_dropped(sim, claim))
        for fact, claim in claims.items()
    }
    for peer, _ in groups(sim):
        for fact, proof in peer.graph.proofs.items():
            if proof and fact not in origins:
                premises = [origins[premise] for premise in proof.premises if premise in origins]
                time = max([premise.time for premise in premises], default=0)
                confidence = min([premise.confidence for premise in premises], default=0.0)
                is_retracted = any(premise.is_retracted for premise in premises) and any(
                    fact not in group.peer.graph.proofs for group in groups(sim)
                )
                origins[fact] = _Origin(time, confidence, proof=proof, is_retracted=is_retracted)
    return origins


def _is_dropped(sim: KnowledgeRun, claim: Statement) -> bool:
    """Return whether a running agent has received `claim`, but does not accept its fact."""
    return any(
        peer.replica.versions.get(claim.source, 0) >= claim.version and claim.fact not in peer.graph.proofs
        for peer, _ in groups(sim)
    )


@memoize(knowledge_key)
def _fact_views(sim: KnowledgeRun) -> tuple[GraphFact, ...]:
    """Return the newest facts with all their premises, newest first."""
    origins = _origins(sim)

    def recency(fact: Fact) -> int:
        return origins[fact].time

    inferred = nlargest(MAX_SHOWN, sorted([fact for fact in origins if origins[fact].proof]), key=recency)
    stated = nlargest(MAX_SHOWN, sorted([fact for fact in origins if origins[fact].claim]), key=recency)
    facts = [*inferred, *stated]
    included = set(facts)
    for fact in facts:  # grows by the premises
        proof = origins[fact].proof
        for premise in proof.premises if proof else ():
            if premise not in included and premise in origins:
                included.add(premise)
                facts.append(premise)
    new_since = recency(inferred[0]) - NEW_FOR if inferred else 0
    return tuple([_fact_view(sim, fact, origins[fact], new_since) for fact in sorted(facts, key=recency, reverse=True)])


def _fact_view(sim: KnowledgeRun, fact: Fact, origin: _Origin, new_since: int) -> GraphFact:
    holders = tuple([agent for peer, members in groups(sim) if fact in peer.graph.proofs for agent in members])
    status: FactStatus
    if origin.proof:
        status = "new" if origin.time > new_since and not origin.is_retracted else "inferred"
        premises = tuple([fact_text(premise) for premise in origin.proof.premises])
        return GraphFact(
            *fact,
            status,
            origin.proof.rule,
            origin.confidence,
            premises,
            holders,
            origin.time,
            is_retracted=origin.is_retracted,
        )
    assert origin.claim is not None
    source = origin.claim.source
    status = "overruled" if fact in census(sim).contradictions else "stated"
    return GraphFact(*fact, status, sim.names[source], origin.confidence, (), holders, origin.time, source)


def _latest_query(sim: KnowledgeRun) -> Words | None:
    """Return the answers to the latest query, if it is recent."""
    results = query_results(sim)
    if not results or sim.now - results[-1].time > QUERY_SHOWN_FOR:
        return None
    result = results[-1]
    lines: list[tuple[str, Tone]] = [(answer, "good") for answer in result.answers[:MAX_SUMMARY_LINES]]
    title = f"{sim.names[result.agent]}: {result.question} ({len(result.answers):,})"
    return Words(title, tuple(lines) or (("no answers", "dim"),))


def _tasks(sim: KnowledgeRun) -> Words | None:
    """Return each task with its providers, or with the reason why it cannot be done, and what else fails."""
    names = list(dict.fromkeys([*matches(sim), *casualties(sim)]))[:MAX_SUMMARY_LINES]
    return Words("Tasks", tuple([_task_line(sim, name) for name in names])) if matches(sim) else None


def _task_line(sim: KnowledgeRun, task: str) -> tuple[str, Tone]:
    able = matches(sim).get(task, [])
    if task in matches(sim) and not able:
        return f"✗ {task}: no provider", "bad"
    if task in casualties(sim):
        failed = {*stopped_agents(sim), *casualties(sim)} - {task}
        if blockers := sorted(failed.intersection(groups(sim)[0].peer.graph.objects(task, DEPENDS_ON))):
            return f"✗ {task}: blocked by {abbreviate_list(blockers)}", "bad"
    frozen = frozen_agents(sim)
    if available := [name for name in able if name not in frozen]:
        return f"✓ {task}: {abbreviate_list(available)}", "good"
    return f"◐ {task}: waits for frozen {abbreviate_list(able)}", "warn"


def detail(sim: KnowledgeRun, key: str) -> Words | None:
    """Return the details of the selected fact: its origin, its confidence and who has it."""
    view = next((fact for fact in _fact_views(sim) if fact.key == key), None)
    if view is None:
        return None
    lines: list[tuple[str, Tone]] = []
    if view.premises:
        lines.append((f"inferred by the {view.origin} rule from", "dim"))
        lines += [(premise, "plain") for premise in view.premises]
        lines.append((f"confidence {view.confidence:g}", "dim"))
    else:
        lines.append((f"stated by {_weighed(sim, view.agent, view.confidence)}", "plain"))
    if contradiction := census(sim).contradictions.get((view.subject, view.relation, view.object)):
        winner = contradiction.winner
        text = f"overruled by {fact_text(winner.fact)}, stated by {_weighed(sim, winner.source, winner.confidence)}"
        lines.append((text, "warn"))
    holders = abbreviate_list([sim.names[agent] for agent in sorted(view.holders)], 6)
    lines.append((f"accepted by {holders or 'no running agent'}", "plain"))
    return Words(view.text, tuple(lines))


def _weighed(sim: KnowledgeRun, source: int, confidence: float) -> str:
    return f"{sim.names[source]} (trust {trust_in(source, sim.params.trust_values()):g}, confidence {confidence:g})"


@memoize(knowledge_key)
def _impact_sizes(sim: KnowledgeRun) -> dict[int, int]:
    """Return a cache for how much would fail with each agent. `agent_row` fills it for the visible rows."""
    return {}


def agent_row(sim: KnowledgeRun, agent: Agent) -> AgentRow:
    """Return the row of `agent` in the Agents pane."""
    assert isinstance(agent, Peer)
    sizes = _impact_sizes(sim)
    if agent.id not in sizes:
        sizes[agent.id] = len(impact(agent.graph, [agent.name]))
    is_behind = agent.replica.is_behind(latest_versions(sim))
    trust = trust_in(agent.id, agent.beliefs.trust)
    cells = {"impact": sizes[agent.id] or "", "facts": len(agent.graph.proofs), "trust": f"{trust:g}"}
    return row_of(sim, agent, "behind" if is_behind else "current", cells, tone="warn" if is_behind else "good")
