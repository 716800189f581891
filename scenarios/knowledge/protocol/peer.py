"""The agent of the knowledge scenario. It gossips statements, and reasons on its own."""

from collections.abc import Hashable, Sequence

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.knowledge.protocol import notes
from scenarios.knowledge.protocol.beliefs import Beliefs
from scenarios.knowledge.protocol.datasets import random_fact
from scenarios.knowledge.protocol.facts import Fact, Statement, fact_text
from scenarios.knowledge.protocol.messages import Deltas, Digest
from scenarios.knowledge.protocol.params import KnowledgeParams
from scenarios.knowledge.protocol.questions import QueryResult
from scenarios.knowledge.protocol.reasoner import Change, Reasoner
from scenarios.knowledge.protocol.replica import Replica

MAX_GAP_S = 1e9  # between two generated statements, so that a tiny rate still gives a finite delay


class Peer(Agent):
    """Only statements are replicated. Each agent infers the rest itself, and does so again after a restart."""

    durable = ("replica", "results")
    display = AgentDisplay(
        Field("versions", "the highest version it has from each source", "replica.versions", "agent: _"),
        Field(
            "statements",
            "stored assertions and retractions",
            lambda agent: sum(map(len, agent.replica.by_source.values())),
        ),
        Field("assertedFacts", "facts that are stated and not retracted", "beliefs.claims", count=True),
        Field(
            "inferredFacts",
            "facts that it has derived by its rules",
            lambda agent: sum([proof is not None for proof in agent.graph.proofs.values()]),
        ),
        Field("overruled", "stated facts that lost a contradiction", "beliefs.overruled", count=True),
        timers={"gossip": "gossip round", "generate": "next statement"},
        formats={"agent": "source agent", "time": "time true_time"},
    )

    def __init__(self, params: KnowledgeParams) -> None:
        self._params = params
        self._interval = round(params.interval * SECOND)
        self.replica = Replica()
        self.beliefs = Beliefs(params.trust_values())
        self.graph = Reasoner(is_linear=params.joins == "stated")
        self.results: list[QueryResult] = []

    def on_start(self) -> None:
        self.ctx.set_timer("gossip", 1 + self.rng.below(self._interval))
        self._schedule_generation()

    def on_restart(self) -> None:
        self.reason(list(self.replica))
        self.on_start()

    def on_reseed(self) -> None:
        self._schedule_generation()

    def on_timer(self, name: Hashable) -> None:
        if name == "gossip":
            self.gossip()
        else:
            self._generate()

    # Gossip: push-pull anti-entropy

    def gossip(self) -> None:
        """Send a digest to a random neighbour."""
        if neighbours := self.ctx.neighbours:
            self.ctx.send(neighbours[self.rng.below(len(neighbours))], Digest(self.replica.versions))
        self.ctx.set_timer("gossip", self._interval)

    def on_digest(self, sender: int, digest: Digest) -> None:
        replica = self.replica
        if digest.versions == replica.versions:
            return
        if statements := replica.newer_than(digest.versions):
            self.ctx.send(sender, Deltas(statements))
        if not digest.is_reply and replica.is_behind(digest.versions):
            self.ctx.send(sender, Digest(replica.versions, is_reply=True))

    def on_deltas(self, sender: int, deltas: Deltas) -> None:
        self.learn(deltas.statements)

    # Statements

    def load(self, facts: Sequence[Fact]) -> None:
        """Assert the agent's share of the dataset, before any other statement."""
        self.ctx.note(notes.Loaded(len(facts)))
        self.learn([Statement(self.id, version, fact, 0) for version, fact in enumerate(facts, 1)])

    def assert_fact(self, fact: Fact, confidence: float = 1.0) -> None:
        """State that `fact` is true."""
        self.ctx.note(notes.Asserted(fact_text(fact), confidence))
        self._state(fact, confidence, is_retraction=False)

    def retract_fact(self, fact: Fact) -> None:
        """Cancel all assertions of `fact` so far, including those of other agents."""
        self.ctx.note(notes.Retracted(fact_text(fact)))
        self._state(fact, 1.0, is_retraction=True)

    def _state(self, fact: Fact, confidence: float, *, is_retraction: bool) -> None:
        version = self.replica.versions.get(self.id, 0) + 1
        time = max(self.ctx.now, self.beliefs.last_stated(fact) + 1)  # the clock may be behind that of another agent
        self.learn([Statement(self.id, version, fact, time, confidence, is_retraction, self.ctx.true_time)])

    def _schedule_generation(self) -> None:
        params = self._params
        if params.rate:
            delay = round(self.rng.exponential(min(MAX_GAP_S, params.agents / params.rate)) * SECOND)
            if not params.duration or self.ctx.now + delay < params.duration * SECOND:
                self.ctx.set_timer("generate", delay)

    def _generate(self) -> None:
        """Assert a random fact, or retract it if it is already asserted."""
        fact, confidence = random_fact(self.rng, self.name)
        if fact in self.beliefs.claims:
            self.retract_fact(fact)
        else:
            self.assert_fact(fact, confidence)
        self._schedule_generation()

    # Reasoning

    def learn(self, statements: Sequence[Statement]) -> None:
        """Store the new ones among `statements`, and update the graph."""
        if new := self.replica.merge(statements):
            was_overruled = set(self.beliefs.overruled)
            change = self.reason(new)
            self._note_contradictions(was_overruled)
            self._note_inferences(change, max([statement.time for statement in new]))

    def reason(self, statements: Sequence[Statement]) -> Change:
        """Update the beliefs and the graph with `statements`."""
        accepted, rejected = self.beliefs.revise(statements)
        change = self.graph.update(accepted, rejected)
        self.ctx.note(notes.Revised(change.rounds, has_removed=bool(rejected)))
        return change

    def _note_contradictions(self, was_overruled: set[Fact]) -> None:
        for fact, winning_fact in self.beliefs.overruled.items():
            if fact not in was_overruled:
                loser, winner = self.beliefs.claims[fact], self.beliefs.claims[winning_fact]
                stated_at = max(loser.time, winner.time)
                self.ctx.note_once(
                    notes.Overruled(fact_text(fact), loser.source, fact_text(winning_fact), winner.source, stated_at)
                )

    def _note_inferences(self, change: Change, stated_at: int) -> None:
        for kind, facts in ((notes.Withdrawn, change.withdrawn), (notes.Inferred, change.inferred)):
            if facts:
                self.ctx.note_once(kind(fact_text(min(facts)), len(facts) - 1, stated_at), "fact", "stated_at")
