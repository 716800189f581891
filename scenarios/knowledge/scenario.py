"""The knowledge scenario: the list of its parts, and its initial facts, end condition and commands."""

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from msgspec.structs import replace

from engine.base.commands.selection import suggest
from engine.base.duration import seconds
from engine.base.errors import CommandError, abbreviate
from engine.base.plural import abbreviate_list
from engine.declarations.decorators import Role, arg, command, one_of
from engine.declarations.partitions import ProposedPartition, split_by_role
from engine.runtime.events import TIME
from scenarios.catalog import introduction_of
from scenarios.knowledge import screen
from scenarios.knowledge.checks import theory
from scenarios.knowledge.checks.faults import MISBEHAVIOURS
from scenarios.knowledge.checks.invariants import KnowledgeInvariants
from scenarios.knowledge.checks.metrics import KnowledgeMetrics
from scenarios.knowledge.commentary import headlines, stories
from scenarios.knowledge.commentary.guide import GUIDE
from scenarios.knowledge.commentary.tutorials import EXPERIMENTS
from scenarios.knowledge.protocol import notes, questions
from scenarios.knowledge.protocol.datasets import initial_facts
from scenarios.knowledge.protocol.facts import Fact, fact_text
from scenarios.knowledge.protocol.params import KnowledgeParams
from scenarios.knowledge.protocol.peer import Peer
from scenarios.knowledge.protocol.spec import PROTOCOL
from scenarios.knowledge.queries.cluster import disagreement
from scenarios.knowledge.queries.run import KnowledgeRun

# After the last generated fact, a run waits for late commands, or for a partition to heal, for the longer of:
SETTLING_AGENT_SECONDS = 24_000.0  # divided among the agents, so that a large run that never converges ends as soon
SETTLING_EXCHANGES = 200

_FACT_ARGUMENTS = {
    "subject": arg("word", "what the fact is about"),
    "relation": arg("word", "such as type, subclass, inverse, can, needs or depends-on"),
    "object": arg("word", "the other end of the relation"),
}


class Knowledge(KnowledgeMetrics, KnowledgeInvariants):
    """The parts of `knowledge`. `scenarios/catalog.py` has its description."""

    name, title, family, question, description = introduction_of("knowledge")
    sources = (
        "W3C, OWL 2 Web Ontology Language Profiles (the OWL 2 RL rules), 2012",
        "A. Gupta, I. Mumick and V. Subrahmanian, Maintaining Views Incrementally, SIGMOD 1993",
        "R. van Renesse, D. Dumitriu, V. Gough and C. Thomas, Efficient Reconciliation and Flow Control for "
        "Anti-Entropy Protocols, LADIS 2008",
    )
    presets: ClassVar[Mapping[str, Mapping[str, Any]]] = {
        "demo": {"duration": 0.0},
        "chain": {"dataset": "chain", "rate": 0.0},
    }

    # protocol/
    Params = KnowledgeParams
    protocol_spec = PROTOCOL
    phases = "digest", "deltas"
    roles = (Role("a{}", Peer, digits=0),)

    # checks/ (the base classes have the metrics, result tables and invariants)
    misbehaviours = MISBEHAVIOURS
    hunt_params: ClassVar[Mapping[str, Any]] = {"agents": 3, "rate": 4.0, "duration": 3.0, "interval": 0.5}
    hunt_variations = ("joins", "agents=2,4", "trust=1")
    theories = staticmethod(theory.theories)

    # commentary/
    guide = GUIDE
    experiments = EXPERIMENTS
    headlines = staticmethod(headlines.headlines)
    stories = stories.STORIES

    # screen.py
    stage = staticmethod(screen.main_view)
    detail = staticmethod(screen.detail)
    agent_row = staticmethod(screen.agent_row)
    columns = screen.COLUMNS
    message_kinds = screen.MESSAGE_KINDS
    key_event_labels = screen.KEY_EVENTS

    def __init__(self, params: KnowledgeParams | None = None) -> None:
        super().__init__(params)
        self.params.trust_values()
        self._initial_facts = initial_facts(self.params.dataset, self.params.agents)
        self._generates_until = self.params.duration if self.params.rate else 0.0
        if not self.is_endless:
            exchange_s = self.params.interval + 3 * self.params.latency
            settling_s = max(SETTLING_AGENT_SECONDS / self.params.agents, SETTLING_EXCHANGES * exchange_s)
            self.horizon = self._generates_until + settling_s

    def begin(self, sim: KnowledgeRun) -> None:
        """Load the dataset before the first event, so that commands at time 0 find it."""
        for agent, facts in self._initial_facts.items():
            one_of(Peer, sim, agent).load(facts)

    @property
    def is_endless(self) -> bool:
        return bool(self.params.rate) and not self.params.duration

    def finished(self, sim: KnowledgeRun) -> str:
        """End the run when no more facts are generated, and gossip has spread them all."""
        if self.is_endless or _last_event_seconds(sim) < self._generates_until or disagreement(sim):
            return ""
        return "all running agents have the same facts" if sim.alive() else ""

    # Commands

    def default_partition(self, sim: KnowledgeRun) -> ProposedPartition:
        return ProposedPartition(split_by_role(sim).side, "each half learns and infers different facts")

    @command(
        "assert a1 solder subclass join",
        agent=arg("agent", "the source of the fact"),
        **_FACT_ARGUMENTS,
        confidence=arg("number", "above 0 and at most 1; the default is 1"),
    )
    def assert_(
        self, sim: KnowledgeRun, agent: int, subject: str, relation: str, object: str, confidence: float = 1.0
    ) -> None:
        """Make an agent state a fact, with an optional confidence."""
        if not 0 < confidence <= 1:
            raise CommandError(f"the confidence must be above 0 and at most 1, not {confidence:g}")
        _running_peer(sim, agent).assert_fact(_fact(subject, relation, object), confidence)

    @command("retract a1 weld subclass join", agent=arg("agent", "who retracts the fact"), **_FACT_ARGUMENTS)
    def retract(self, sim: KnowledgeRun, agent: int, subject: str, relation: str, object: str) -> None:
        """Retract a stated fact from any source, and withdraw the inferences that need it."""
        peer, fact = _running_peer(sim, agent), _fact(subject, relation, object)
        peers = [other for other in sim.agents if isinstance(other, Peer)]
        if not any(fact in other.beliefs.claims for other in peers):
            raise CommandError(f"cannot retract {abbreviate(fact_text(fact))}: {_why_not_stated(peers, peer, fact)}")
        peer.retract_fact(fact)

    @command(
        "query a1 ?who can join",
        agent=arg("agent", "whose graph is searched"),
        pattern=replace(
            arg("text", "a subject, a relation and an object; ?x, ? and * match anything"), has_quoted_words=True
        ),
    )
    def query(self, sim: KnowledgeRun, agent: int, pattern: str) -> None:
        """List the facts in an agent's graph that match a pattern."""
        peer, terms = _running_peer(sim, agent), questions.parse_pattern(pattern)
        _report(sim, peer, fact_text(terms), [fact_text(fact) for fact in questions.match(peer.graph, terms)])

    @command(
        "impact a1 a3", agent=arg("agent", "whose graph is searched"), failing=arg("word", "an agent or another term")
    )
    def impact(self, sim: KnowledgeRun, agent: int, failing: str) -> None:
        """List what would fail if the second agent did, as far as the first one knows."""
        peer = _running_peer(sim, agent)
        terms = {term for fact in peer.graph.proofs for term in fact}
        if failing not in sim.ids and failing not in terms:
            raise CommandError(
                f"{peer.name} has no fact about {abbreviate(failing)!r}{suggest(failing, sorted(terms))}"
            )
        _report(sim, peer, f"impact of {failing}", questions.impact(peer.graph, [failing]))


def _last_event_seconds(sim: KnowledgeRun) -> float:
    """Return the time of the latest event. The clock itself also advances for samples, which must not end a run."""
    event = sim.trace.ring.at(sim.events) if sim.events else None
    return 0.0 if event is None else seconds(event[TIME])


def _running_peer(sim: KnowledgeRun, agent: int) -> Peer:
    sim.lifecycle.require_up(agent)
    return one_of(Peer, sim, agent)


def _fact(*terms: str) -> Fact:
    """Return the fact that a command names. Raises CommandError."""
    for term in filter(questions.is_variable, terms):
        raise CommandError(f"a fact cannot contain the variable {abbreviate(term)!r}; only query takes variables")
    return questions.normalize(terms)


def _why_not_stated(peers: Sequence[Peer], peer: Peer, fact: Fact) -> str:
    for other in peers:
        if proof := other.graph.proofs.get(fact):
            return f"it is inferred; retract a premise instead ({', '.join(map(fact_text, proof.premises))})"
    similar = suggest(fact_text(fact), [fact_text(claim) for claim in peer.beliefs.claims])
    return f"no agent asserts it{similar}"


def _report(sim: KnowledgeRun, peer: Peer, question: str, answers: Sequence[str]) -> None:
    peer.results.append(questions.QueryResult(len(sim.commands), sim.now, peer.id, question, tuple(answers)))
    sim.note(peer.id, notes.Answered(question, len(answers), abbreviate_list(answers) or "none"))
