"""The stories of an agent that misses gossip, of any task that fails with it, and of its graph when it is back."""

import math
from collections.abc import Collection

from engine.base.duration import SECOND
from engine.base.plural import abbreviate_list, plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import (
    Effect,
    Stories,
    Story,
    StoryStop,
    stage,
    violation_stop,
)
from engine.runtime.stories.change import FaultOrRepair
from scenarios.common.silence import side_of
from scenarios.common.stops import fitting_stop
from scenarios.knowledge.commentary.headlines import obstacles
from scenarios.knowledge.protocol.facts import CAN, DEPENDS_ON, NEEDS, Fact, fact_text
from scenarios.knowledge.protocol.peer import Peer
from scenarios.knowledge.protocol.questions import impact
from scenarios.knowledge.queries.cluster import disagreement, groups, matches
from scenarios.knowledge.queries.run import KnowledgeRun

MAX_CANDIDATES = 8  # of the agents of one fault, among which the story looks for a task's only provider
MISSED_STATEMENTS = 3  # so that the outage lasts long enough for the graphs to differ visibly
NEXT_ROUND = StoryStop(
    "Gossip needs no retries: in each round, two agents compare versions, and send whatever is missing.",
    "A later gossip round sends whatever is missing.",
)


def is_graph_shared(sim: KnowledgeRun) -> bool:
    """Return whether all running agents have the same statements."""
    return not disagreement(sim)


def _running(sim: KnowledgeRun) -> list[int]:
    return [peer.id for peer in sim.alive(Peer) if sim.is_up(peer.id)]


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
    """Return the premises of an inferred `fact` in quotes, other than those about its relation."""
    if fact is None or not (proof := groups(sim)[0].peer.graph.proofs.get(fact)):
        return ""
    path = [f"“{fact_text(premise)}”" for premise in proof.premises if premise[0] != fact[1]]
    return " and ".join(path)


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
        cause = self.change.cause
        if self.skill is None:
            rule = "Each agent has its own copy of the graph, so none waits"
            return fitting_stop(f"{cause}. {rule} for {self.name}.", f"{rule}.")
        fact = f"only {self.name} could {self.skill[2]}"
        loss = f"{cause}. The task {self.task} lost its provider, because {fact}"
        return fitting_stop(
            f"{loss}, as inferred from {premises}." if (premises := _explain(sim, self.skill)) else f"{loss}.",
            f"{loss}.",
            f"{cause}. Only it could {self.skill[2]}, so {self.task} lost its provider.",
            f"{self.task} lost its provider, as {fact}.",
        )

    @stage("Show what else fails", "No agent was running")
    def dependents(self, sim: KnowledgeRun) -> StoryStop:
        failing = impact(groups(sim)[0].peer.graph, [self.name])
        if self.task not in failing:
            return StoryStop("The graph found another provider.", is_ending=True)
        others = abbreviate_list([name for name in failing if name != self.task]) or "nothing else"
        brief = f"What depended on {self.task} failed too: {others}."
        self.chain = next((fact for name in failing if _explain(sim, fact := (name, DEPENDS_ON, self.task))), None)
        proof = f" The graph inferred “{fact_text(self.chain)}” from {_explain(sim, self.chain)}." if self.chain else ""
        return fitting_stop(brief + proof, brief, "What depended on that task failed too.")

    @stage("Wait for new statements", "The others did not share several new statements")
    def missed_statements(self, sim: KnowledgeRun) -> StoryStop | None:
        if not _agree(sim, self.others) or (missed := _count_missed(sim, self.agent, self.others)) < MISSED_STATEMENTS:
            return None
        fact = f"{self.name} had missed {plural(missed, 'new statement')}"
        return fitting_stop(
            f"{fact}. The others gossiped on without it, because each agent has its own copy of the graph.",
            f"{fact}, as the others gossiped on.",
            f"{fact}.",
        )


class Recovery(Story):
    """Follows an agent from its return until all running agents have the same graph."""

    def __init__(self, sim: KnowledgeRun, agent: int, absence: Absence | None) -> None:
        super().__init__(sim)
        self.agent, self.name = agent, sim.names[agent]
        self.task, self.skill = (absence.task, absence.skill) if absence else ("", None)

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
            return fitting_stop(f"{self.change.cause}. {rule}", f"Each gossip round sends {self.name} what it lacks.")
        proofs = one_of(Peer, sim, self.agent).graph.proofs
        inferred = plural(sum([proof is not None for proof in proofs.values()]), "fact")
        fact = f"{self.name} restarted, and inferred {inferred} again"
        provision = f" That gave {self.task} its provider back." if self.name in matches(sim).get(self.task, ()) else ""
        return fitting_stop(f"{fact} from the statements on its disk.{provision}", f"{fact} from its disk.")

    @stage("Wait for the gossip", "The agents did not have the same statements")
    def agreement(self, sim: KnowledgeRun) -> StoryStop | None:
        if not _agree(sim, running := _running(sim)):
            return None
        facts = plural(len(one_of(Peer, sim, self.agent).graph.proofs), "fact")
        agents = f"{len(running):,} {'running ' if len(running) < len(sim.present()) else ''}agents"
        return violation_stop(sim) or fitting_stop(
            f"Gossip brought {self.name} up to date: all {agents} had the same statements, and so the same {facts}.",
            f"All {len(running):,} graphs agreed, as they had the same statements.",
            tone="good",
        )


STORIES = Stories(
    (Absence, Recovery),
    rules=dict.fromkeys((Effect.LOSS, Effect.DELAY), lambda sim, change: NEXT_ROUND),
    obstacles=obstacles,
)
