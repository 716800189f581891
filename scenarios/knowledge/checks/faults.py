"""The Byzantine behaviours of the knowledge scenario."""

from typing import Any

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour, report_action
from scenarios.knowledge.protocol.facts import FUNCTIONAL, TYPE
from scenarios.knowledge.protocol.messages import Deltas
from scenarios.knowledge.protocol.peer import Peer

FALSE_OBJECT = "bogus"


@will(
    "assert false facts with full confidence", detail="it gives every subject of a functional relation a false object"
)
class Contradict(Misbehaviour):
    def begins(self, agent: Agent) -> None:
        self.on_wake(agent)

    def on_wake(self, agent: Agent) -> None:
        assert isinstance(agent, Peer)
        for relation in list(agent.graph.subjects(TYPE, FUNCTIONAL)):
            for subject, _, _ in agent.graph.facts_with(relation):
                if (subject, relation, FALSE_OBJECT) not in agent.beliefs.claims:
                    report_action(agent)
                    agent.assert_fact((subject, relation, FALSE_OBJECT))
        self.wake(agent, SECOND)


@will("keep statements to itself", detail="it still receives them")
class Withhold(Misbehaviour):
    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return None if isinstance(message, Deltas) else message


MISBEHAVIOURS = (Contradict(breaks=()), Withhold(breaks=("replicas-converge",)))
