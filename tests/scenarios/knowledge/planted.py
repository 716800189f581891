"""Planted bugs in the agents' gossip and reasoning, for `hunt` to find."""

from scenarios.knowledge.protocol.beliefs import Beliefs
from scenarios.knowledge.protocol.peer import Peer
from scenarios.knowledge.protocol.reasoner import Reasoner


class ShallowReasoner(Reasoner):
    def delete_with_dependents(self, facts):
        return {fact: self.remove(fact) for fact in facts}


class ForgetfulReasoner(Reasoner):
    def find_proof(self, fact):
        return None


class CredulousBeliefs(Beliefs):
    def rank(self, statement):
        return statement.time, statement.source


class KeepsInferences(Peer):
    """a retraction leaves the inferences that need the fact"""

    def is_planted(self):
        self.graph.__class__ = ShallowReasoner


class NeverRederives(Peer):
    """a retraction also removes inferences that have another proof"""

    def is_planted(self):
        self.graph.__class__ = ForgetfulReasoner


class BelievesTheLatest(Peer):
    """the later statement wins a contradiction, whatever its source"""

    def is_planted(self):
        self.beliefs.__class__ = CredulousBeliefs


class SkipsReasoningAfterRestart(Peer):
    """a restart does not rebuild the graph from the stored statements"""

    def on_restart(self):
        self.on_start()


class GossipsOnlyAssertions(Peer):
    """retractions are not passed on"""

    def on_deltas(self, sender, deltas):
        self.learn([statement for statement in deltas.statements if not statement.is_retraction])


FAULTY = (KeepsInferences, NeverRederives, BelievesTheLatest, SkipsReasoningAfterRestart, GossipsOnlyAssertions)
