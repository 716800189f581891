"""The stories of a task that fails with its only provider, and of that provider's graph after a restart."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.plural import abbreviate_list, plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, fitting_brief, fitting_text, stage, violation_stop
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change
from scenarios.knowledge.protocol.facts import CAN, NEEDS, Fact, fact_text
from scenarios.knowledge.protocol.peer import Peer
from scenarios.knowledge.protocol.questions import impact
from scenarios.knowledge.queries.cluster import disagreement, groups, matches
from scenarios.knowledge.queries.run import KnowledgeRun

MISSED_STATEMENTS = 3  # so that the outage lasts long enough for the graphs to differ visibly


def choose(sim: KnowledgeRun, trigger: Change) -> Story | None:
    """Return a story if the only fault is the crash of a task's only provider, or if that has just ended."""
    active, previous = sim.fault_log.spans.active(), trigger.previous
    if isinstance(previous, LostProvider) and not active and not trigger.started:
        return Recovery(sim, previous) if sim.lifecycle.is_up(previous.agent) else None
    if len(active) != 1 or trigger.started_of(FaultKind.CRASH) != active or sim.params.dataset != "workshop":
        return None
    agent = active[0].target
    for peer, _ in groups(sim)[:1]:
        for task in impact(peer.graph, [sim.names[agent]]):
            skills = [(sim.names[agent], CAN, skill) for skill in peer.graph.objects(task, NEEDS)]
            if len(skills) == 1 and skills[0] in peer.graph.proofs and not matches(sim)[task]:
                return LostProvider(sim, agent, task, skills[0])
    return None


def is_graph_shared(sim: KnowledgeRun) -> bool:
    """Return whether all running agents have the same statements."""
    return not disagreement(sim)


def _count_missed(sim: KnowledgeRun, agent: int) -> int:
    """Return the number of statements that `agent` lacks of the running agent that is furthest ahead."""
    versions = one_of(Peer, sim, agent).replica.versions
    return max([len(peer.replica.newer_than(versions)) for peer, _ in groups(sim)], default=0)


class LostProvider(Story):
    """Follows the task that only the crashed agent can do, and what depends on that task."""

    usual_plan = ("dependents", "missed_statements")

    def __init__(self, sim: KnowledgeRun, agent: int, task: str, skill: Fact) -> None:
        super().__init__(sim)
        self.agent, self.name, self.task, self.skill = agent, sim.names[agent], task, skill
        if not sim.params.rate:
            self.omit("missed_statements")

    def open(self, sim: KnowledgeRun) -> StoryStop:
        need = f"The task {self.task} needs “{self.skill[2]}”, and no other agent has that skill."
        proof = groups(sim)[0].peer.graph.proofs[self.skill]
        premises = " and ".join([f"“{fact_text(premise)}”" for premise in proof.premises]) if proof else ""
        reason = f" The graph infers “{fact_text(self.skill)}” from {premises}." if proof else ""
        brief = f"{self.name} crashed. Only it can {self.skill[2]}, so {self.task} has no provider."
        return StoryStop(
            fitting_text(f"{self.name} crashed. {need}{reason}", f"{self.name} crashed. {need}", brief),
            fitting_brief(brief, f"{self.name} crashed, and a task has no provider."),
        )

    @stage("Show what else fails", "No agent was running")
    def dependents(self, sim: KnowledgeRun) -> StoryStop:
        failing = impact(groups(sim)[0].peer.graph, [self.name])
        if self.task not in failing:
            return StoryStop("The graph has found another provider.", is_ending=True)
        others = abbreviate_list([name for name in failing if name != self.task]) or "nothing else"
        brief = f"What depends on {self.task} fails too: {others}."
        return StoryStop(
            fitting_text(f"{brief} That follows from the depends-on facts in the graph.", brief),
            fitting_brief(brief, "What depends on that task fails too."),
        )

    @stage("Wait for new statements", "The others did not share several new statements")
    def missed_statements(self, sim: KnowledgeRun) -> StoryStop | None:
        if disagreement(sim) or (missed := _count_missed(sim, self.agent)) < MISSED_STATEMENTS:
            return None
        statements = plural(missed, "new statement")
        kept = f", including “{fact_text(self.skill)}”" if self.skill in groups(sim)[0].peer.graph.proofs else ""
        return StoryStop(
            f"Each running agent has its own copy of the graph{kept}, and gossip continues. "
            f"{self.name} has missed {statements}.",
            f"The others keep the graph; {self.name} has missed {statements}.",
        )


class Recovery(Story):
    """Follows the same agent from its restart until all agents have the same graph."""

    def __init__(self, sim: KnowledgeRun, lost: LostProvider) -> None:
        super().__init__(sim)
        self.agent, self.name, self.task, self.skill = lost.agent, lost.name, lost.task, lost.skill
        self.outage = sim.now - lost.start

    def open(self, sim: KnowledgeRun) -> StoryStop:
        proofs = one_of(Peer, sim, self.agent).graph.proofs
        inferred = plural(sum([proof is not None for proof in proofs.values()]), "fact")
        brief = f"{self.name} restarted, and inferred {inferred} again"
        is_provider = self.name in matches(sim).get(self.task, ())
        return StoryStop(
            f"{brief} from the statements on its disk." + (f" It provides {self.task} again." if is_provider else ""),
            fitting_brief(f"{brief}; {self.task} has a provider." if is_provider else f"{brief}.", f"{brief}."),
        )

    @stage("Wait for the gossip", "The agents did not have the same statements")
    def agreement(self, sim: KnowledgeRun) -> StoryStop | None:
        if disagreement(sim):
            return None
        peers, outage = sim.alive(Peer), format_span(self.outage)
        facts = plural(len(peers[0].graph.proofs), "fact")
        cost = f"The task {self.task} was without {self.name} for {outage}."
        return violation_stop(sim, cost) or StoryStop(
            f"{self.name} is up to date: all {len(peers):,} agents have the same statements, and so the same {facts}. "
            f"{cost}",
            fitting_brief(
                f"All {len(peers):,} graphs agree; {self.task} was without {self.name} for {outage}.",
                f"All {len(peers):,} graphs agree.",
            ),
            tone="good",
        )
