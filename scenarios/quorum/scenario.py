"""The quorum scenario: the list of its parts, and its agents, end condition and commands."""

from collections.abc import Mapping
from typing import Any, ClassVar

from engine.base.duration import SECOND
from engine.base.errors import CommandError, abbreviate
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role, arg, command, one_of
from engine.declarations.partitions import ProposedPartition, first_half, running_agents
from scenarios.catalog import introduction_of
from scenarios.common.outcomes import with_failures
from scenarios.quorum.checks import theory
from scenarios.quorum.checks.faults import MISBEHAVIOURS, IntermittentNode
from scenarios.quorum.checks.invariants import QuorumInvariants
from scenarios.quorum.commentary import stories
from scenarios.quorum.commentary.guide import GUIDE
from scenarios.quorum.commentary.tutorials import EXPERIMENTS
from scenarios.quorum.protocol.client import MAX_FALLBACK_ROUNDS, Call, Client
from scenarios.quorum.protocol.node import MAINTENANCE_INTERVAL, Node
from scenarios.quorum.protocol.params import QuorumParams
from scenarios.quorum.protocol.spec import PROTOCOL
from scenarios.quorum.queries import counters
from scenarios.quorum.queries.cluster import divergent_keys
from scenarios.quorum.queries.run import QuorumRun
from scenarios.quorum.screen import labels, results, views

MAX_KEY_LENGTH = 64
MAX_VALUE_LENGTH = 256
FINITE_HORIZON = 86_400.0  # seconds; a run with finite load ends by itself, so this only has to admit late commands
SETTLING_CYCLES = 4  # the times that each node compares with every peer before a run ends with divergent replicas


class QuorumStore(QuorumInvariants):
    """The parts of `quorum`. `scenarios/catalog.py` has its description."""

    name, title, family, question, description = introduction_of("quorum")
    sources = (
        "G. DeCandia et al., Dynamo: Amazon's Highly Available Key-value Store, SOSP 2007",
        "P. Bailis et al., Probabilistically Bounded Staleness for Practical Partial Quorums, PVLDB 5(8), 2012",
        "D. Karger et al., Consistent Hashing and Random Trees, STOC 1997",
    )
    presets: ClassVar[Mapping[str, Mapping[str, Any]]] = {
        "demo": {"operations": 0},
        "staleness": {
            "r": 1,
            "w": 1,
            "fanout": "quorum",
            "read_repair": False,
            "anti_entropy": 0.0,
            "clients": 1,
            "keys": 1,
            "operations": 2000,
            "rate": 20.0,
        },
    }
    horizon = 120.0
    default_speed = 0.5
    preview_at = 6.0

    # protocol/
    Params = QuorumParams
    roles = (Role("n{}", Node, count="nodes", digits=0), Role("c{}", Client, count="clients", digits=0))
    numbered_per_role = True
    protocol_spec = PROTOCOL
    phases = "read", "read-reply", "write", "write-ack"

    # checks/ (the base classes have the metrics and invariants)
    rate_window = 5.0
    misbehaviours = MISBEHAVIOURS
    unsafe = ("leave", "join")  # Quorums of the old and the new ring need not overlap.
    hunt_variations = ("fanout", "r=2,3", "w=2,3", "tokens=1,4", "keys=1,2")
    hunt_params: ClassVar[Mapping[str, Any]] = {
        "nodes": 4,
        "clients": 3,
        "keys": 1,
        "operations": 5,
        "rate": 10.0,
        "delete_share": 0.3,
        "timeout": 0.4,
        "anti_entropy": 1.0,
    }
    theories = staticmethod(theory.theories)

    # commentary/
    guide = GUIDE
    experiments = EXPERIMENTS
    stories = stories.STORIES

    # screen/
    stage = staticmethod(views.main_view)
    detail = staticmethod(views.detail)
    agent_row = staticmethod(views.agent_row)
    node_style = staticmethod(views.node_style)
    headlines = staticmethod(views.headlines)
    result_tables = staticmethod(results.result_tables)
    result_rows = staticmethod(results.result_rows)
    columns = labels.COLUMNS
    message_kinds = labels.MESSAGE_KINDS
    key_event_labels = labels.KEY_EVENTS

    def __init__(self, params: QuorumParams | None = None) -> None:
        super().__init__(params)
        self.params.validate()
        if not self.is_endless:
            self.horizon = FINITE_HORIZON

    # Agents

    def create(self, name: str, role: str) -> Agent:
        if role == "node" and self.params.uptime < 1:
            return IntermittentNode(self.params)
        return super().create(name, role)

    # The end of a run

    @property
    def is_endless(self) -> bool:
        return bool(self.params.rate) and not self.params.operations

    def finished(self, sim: QuorumRun) -> str:
        if self.is_endless:
            return ""
        clients = [agent for agent in sim.agents[self.params.nodes :] if isinstance(agent, Client)]
        if any(sim.is_up(client.id) and (client.has_work or client.requests) for client in clients):
            return ""
        if not divergent_keys(sim):
            if not any(sim.is_up(agent.id) for agent in sim.agents if agent.role == "node"):
                return self._with_outcomes(sim, "the operations have ended, and no replica is running")
            return self._with_outcomes(sim, "the operations have ended and the running replicas agree")
        if sim.now > counters.ACTIVE_AT.value(sim, 0) + self._settling_time():
            return self._with_outcomes(sim, "the operations have ended, but some replicas still disagree")
        return ""

    def _with_outcomes(self, sim: QuorumRun, sentence: str) -> str:
        """Add the number of operations with each outcome to `sentence`, unless all of them succeeded."""
        clients = [agent for agent in sim.agents if isinstance(agent, Client)]
        unstarted = sum([self.params.operations - client.generated for client in clients if client.has_load_left])
        succeeded, timed_out = self.reads(sim) + self.writes(sim), self.unavailable(sim)
        interrupted = sim.operations.count - succeeded - timed_out
        failures = {"timed out": timed_out, "interrupted": interrupted, "never started": unstarted}
        return with_failures(sentence, failures, {"succeeded": succeeded})

    def _settling_time(self) -> int:
        """Return the µs after which handoff and anti-entropy have had enough attempts to repair a replica."""
        params = self.params
        max_peers = min(params.nodes, 2 * params.n * params.tokens)
        cycle = max_peers * params.anti_entropy + (1 + MAX_FALLBACK_ROUNDS) * params.timeout
        return SETTLING_CYCLES * (round(cycle * SECOND) + MAINTENANCE_INTERVAL)

    # Commands

    def default_partition(self, sim: QuorumRun) -> ProposedPartition:
        """Cut off one client with fewer than half of the nodes."""
        nodes, clients = running_agents(sim, "node"), running_agents(sim, "client")
        return ProposedPartition([*first_half(nodes), *clients[:1]], "one client reaches only a part of the ring")

    @command(
        "put c1 k1 milk",
        client=arg("agent", "the client that writes"),
        key=arg("word", "any key"),
        value=arg("text", "the new value"),
    )
    def put(self, sim: QuorumRun, client: int, key: str, value: str) -> None:
        """make a client write a value"""
        _check_text("value", value, MAX_VALUE_LENGTH)
        _submit(sim, client, Call("put", key, value))

    @command("get c2 k1", client=arg("agent", "the client that reads"), key=arg("word", "any key"))
    def get(self, sim: QuorumRun, client: int, key: str) -> None:
        """make a client read a key"""
        _submit(sim, client, Call("get", key))

    @command("delete c1 k1", client=arg("agent", "the client that deletes"), key=arg("word", "any key"))
    def delete(self, sim: QuorumRun, client: int, key: str) -> None:
        """make a client delete a key, by writing a tombstone"""
        _submit(sim, client, Call("delete", key))


def _check_text(what: str, text: str, max_length: int) -> None:
    """Raise CommandError unless `text` is a valid key or value."""
    if not 0 < len(text) <= max_length:
        raise CommandError(f"the {what} has {len(text):,} characters; use 1 to {max_length}")
    if not text.isprintable():
        raise CommandError(f"the {what} {abbreviate(text)!r} has an unprintable character; remove it")


def _submit(sim: QuorumRun, agent: int, call: Call) -> None:
    """Pass `call` to the client that a command names. Raise CommandError if it is not a running client."""
    _check_text("key", call.key, MAX_KEY_LENGTH)
    client = one_of(Client, sim, agent)
    sim.lifecycle.require_up(agent)
    sim.guarded(agent, lambda: client.submit(call))
