"""The stories of an agent that misses gossip, of any task that fails with it, and of its graph when it is back."""

from __future__ import annotations

import math
from collections.abc import Collection

from engine.base.duration import SECOND, format_span
from engine.base.plural import abbreviate_list, plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import (
    Effect,
    Stories,
    Story,
    StoryStop,
    fitting_brief,
    fitting_text,
    stage,
    violation_stop,
)
from engine.runtime.stories.change import FaultOrRepair
from scenarios.common.silence import describe_absence, side_of
from scenarios.knowledge.commentary.obstacles import obstacles
from scenarios.knowledge.protocol.facts import CAN, DEPENDS_ON, NEEDS, Fact, fact_text
from scenarios.knowledge.protocol.peer import Peer
from scenarios.knowledge.protocol.questions import impact
from scenarios.knowledge.queries.cluster import disagreement, groups, matches
from scenarios.knowledge.queries.run import KnowledgeRun

MAX_CANDIDATES = 8  # of the agents of one fault, among which the story looks for a task's only provider
MISSED_STATEMENTS = 3  # so that the outage lasts long enough for the graphs to differ visibly
NEXT_ROUND = StoryStop(
    "Gossip needs no retries: in each round, two agents compare versions, and send whatever is still missing.",
    "A later gossip round sends whatever is still missing.",
)


def is_graph_shared(sim: KnowledgeRun) -> bool:
    """Return whether all running agents have the same statements."""
    return not disagreement(sim)


def _running(sim: KnowledgeRun) -> list[int]:
    return [peer.id for peer in sim.alive(Peer) if sim.lifecycle.is_up(peer.id)]


def _agree(sim: KnowledgeRun, agents: Collection[int]) -> bool:
    return any(set(agents) <= set(group.members) for group in groups(sim))


def _count_missed(sim: KnowledgeRun, agent: int, others: Collection[int]) -> int:
    """Return the number of statements that `agent` lacks of the one of the `others` that is furthest ahead."""
    versions = one_of(Peer, sim, agent).replica.versions
    return max([len(one_of(Peer, sim, other).replica.newer_than(versions)) for other in others])


def _lost_task(sim: KnowledgeRun, name: str) -> tuple[str, Fact | None]:
    """Return a task that has no provider without the agent `name`, and the skill that it needs."""
    graph = groups(sim)[0].peer.graph
    for task in impact(graph, [name]) if sim.params.dataset == "workshop" else ():
        skills = [(name, CAN, skill) for skill in graph.objects(task, NEEDS)]
        if len(skills) == 1 and skills[0] in graph.proofs and not matches(sim)[task]:
            return task, skills[0]
    return "", None


def _explain(sim: KnowledgeRun, fact: Fact | None) -> str:
    """Return a space and a sentence on the premises of an inferred `fact`, other than those about its relation."""
    if fact is None or not (proof := groups(sim)[0].peer.graph.proofs.get(fact)):
        return ""
    path = [f"“{fact_text(premise)}”" for premise in proof.premises if premise[0] != fact[1]]
    return f" The graph infers “{fact_text(fact)}” from {' and '.join(path)}."


class Absence(Story):
    """Follows an agent that cannot gossip with the `others`, and any task that has stopped with it."""

    usual_plan = ("dependents", "missed_statements")

    def __init__(self, sim: KnowledgeRun, agent: int, others: Collection[int]) -> None:
        super().__init__(sim)
        self.agent, self.name, self.others = agent, sim.names[agent], others
        self.task, self.skill = _lost_task(sim, self.name)
        self.chain: Fact | None = None  # an inferred dependency on the task
        if not self.task:
            self.omit("dependents")
        if len(others) < 2 or not sim.params.rate or sim.now >= (sim.params.duration or math.inf) * SECOND:
            self.omit("missed_statements")

    @classmethod
    def at_change(cls, sim: KnowledgeRun, change: FaultOrRepair) -> Story | None:
        running, stories = _running(sim), []
        for agent in (change.agents or running)[:MAX_CANDIDATES]:
            unreached = set(running) - side_of(sim, agent, running)
            if any(change.separates(agent, other) for other in unreached):
                stories.append(cls(sim, agent, side_of(sim, min(unreached), running)))
        return max(stories, key=lambda story: bool(story.task), default=None)

    def open(self, sim: KnowledgeRun) -> StoryStop:
        absence = describe_absence(sim, [self.agent], min(self.others))
        if self.skill is None:
            rule = f"Each agent has its own copy of the graph, so none waits for {self.name}."
            return StoryStop(f"{self.change.cause}. {rule}", self.change.brief)
        need = f"The task {self.task} needs “{self.skill[2]}”, and no other agent has that skill."
        brief = f"{absence}. Only it can {self.skill[2]}, so {self.task} has no provider."
        return StoryStop(
            fitting_text(f"{absence}. {need}{_explain(sim, self.skill)}", f"{absence}. {need}", brief),
            fitting_brief(brief, f"{absence}, and a task has no provider."),
        )

    @stage("Show what else fails", "No agent was running")
    def dependents(self, sim: KnowledgeRun) -> StoryStop:
        failing = impact(groups(sim)[0].peer.graph, [self.name])
        if self.task not in failing:
            return StoryStop("The graph has found another provider.", is_ending=True)
        others = abbreviate_list([name for name in failing if name != self.task]) or "nothing else"
        brief = f"What depends on {self.task} fails too: {others}."
        self.chain = next((fact for name in failing if _explain(sim, fact := (name, DEPENDS_ON, self.task))), None)
        return StoryStop(
            fitting_text(f"{brief}{_explain(sim, self.chain)}", brief),
            fitting_brief(brief, "What depends on that task fails too."),
        )

    @stage("Wait for new statements", "The others did not share several new statements")
    def missed_statements(self, sim: KnowledgeRun) -> StoryStop | None:
        if not _agree(sim, self.others) or (missed := _count_missed(sim, self.agent, self.others)) < MISSED_STATEMENTS:
            return None
        statements, graph = plural(missed, "new statement"), one_of(Peer, sim, min(self.others)).graph
        kept = f", including “{fact_text(self.skill)}”" if self.skill and self.skill in graph.proofs else ""
        harm = f" The task {self.task} still fails." if self.task and not matches(sim).get(self.task) else ""
        return StoryStop(
            f"Each running agent has its own copy of the graph{kept}, and gossip continues. "
            f"{self.name} has missed {statements}.{harm}",
            fitting_brief(
                f"The others keep the graph; {self.name} has missed {statements}.{harm}",
                f"{self.name} has missed {statements}.{harm}",
            ),
        )


class Recovery(Story):
    """Follows an agent from its return until all running agents have the same graph."""

    def __init__(self, sim: KnowledgeRun, agent: int, absence: Absence | None) -> None:
        super().__init__(sim)
        self.agent, self.name = agent, sim.names[agent]
        self.task, self.skill = (absence.task, absence.skill) if absence else ("", None)
        self.outage = sim.now - absence.start if absence else 0

    @classmethod
    def at_change(cls, sim: KnowledgeRun, change: FaultOrRepair) -> Story | None:
        running, absence = _running(sim), change.previous if isinstance(change.previous, Absence) else None
        for agent in [*([absence.agent] if absence else []), *(change.agents or running)]:
            if agent in running and any(change.reconnects(agent, other) for other in running if other != agent):
                is_whole = len(side_of(sim, agent, running)) == len(running)
                return cls(sim, agent, absence if absence and absence.agent == agent else None) if is_whole else None
        return None

    def open(self, sim: KnowledgeRun) -> StoryStop:
        if not self.change.has_restarted(sim, self.agent):
            rule = f"In each gossip round, {self.name} compares versions with a neighbour, and each gets what it lacks."
            return StoryStop(f"{self.change.cause}. {rule}", self.change.brief)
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
        if not _agree(sim, running := _running(sim)):
            return None
        facts = plural(len(one_of(Peer, sim, self.agent).graph.proofs), "fact")
        delay, outage = format_span(sim.now + 1 - self.start), format_span(self.outage)
        brief = f"{self.task} was without {self.name} for {outage}" if self.task else f"gossip took {delay}"
        cost = f"The task {brief}." if self.task else f"Gossip took {delay}."
        agents = f"{len(running):,} {'running ' if len(running) < len(sim.present()) else ''}agents"
        return violation_stop(sim, cost) or StoryStop(
            f"{self.name} is up to date: all {agents} have the same statements, and so the same {facts}. {cost}",
            fitting_brief(f"All {len(running):,} graphs agree; {brief}.", f"All {len(running):,} graphs agree."),
            tone="good",
        )


STORIES = Stories(
    (Absence, Recovery),
    rules=dict.fromkeys((Effect.LOSS, Effect.DELAY), lambda sim, change: NEXT_ROUND),
    obstacles=obstacles,
)
