"""The streams scenario: the list of its parts, and its agents, end condition and commands.

- `orchestrator` produces commands to the input topics `t0`, `t1` and so on, and reads the results. A key goes to
  partition `(murmur2(key) & 0x7fffffff) mod partitions`.
- `b-1`, `b-2` and so on are the brokers.
- `controller` fences brokers that miss their heartbeats, and elects leaders.
- `coordinator` runs the consumer group and stores its committed offsets.
- `registry` accepts or rejects new schemas, by Avro's rules of schema resolution.
- `c-01`, `c-02` and so on are the consumers. `join` adds one whose name sorts last.
"""

import re
from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from engine.base.commands.selection import suggest
from engine.base.duration import seconds
from engine.base.errors import CommandError, abbreviate
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role, Title, arg, command
from engine.declarations.partitions import ProposedPartition
from scenarios.catalog import introduction_of
from scenarios.common.outcomes import with_failures
from scenarios.streams import screen
from scenarios.streams.checks import theory
from scenarios.streams.checks.faults import MISBEHAVIOURS
from scenarios.streams.checks.invariants import StreamsInvariants
from scenarios.streams.checks.metrics import StreamsMetrics
from scenarios.streams.commentary import headlines, stories
from scenarios.streams.commentary.guide import GUIDE
from scenarios.streams.commentary.tutorials import EXPERIMENTS
from scenarios.streams.protocol import notes
from scenarios.streams.protocol.avro import SchemaError
from scenarios.streams.protocol.broker import Broker
from scenarios.streams.protocol.config import Config
from scenarios.streams.protocol.consumer import Consumer
from scenarios.streams.protocol.controller import Controller
from scenarios.streams.protocol.coordinator import Coordinator
from scenarios.streams.protocol.log import PartitionLog
from scenarios.streams.protocol.orchestrator import Orchestrator
from scenarios.streams.protocol.params import StreamsParams
from scenarios.streams.protocol.records import Position
from scenarios.streams.protocol.schema_input import CHANGE_SYNTAX, evolve
from scenarios.streams.protocol.schema_registry import Registry
from scenarios.streams.protocol.spec import PROTOCOL
from scenarios.streams.queries import cluster
from scenarios.streams.queries.run import StreamsRun

CONSUMERS = Role("c-{}", Consumer, count="consumers", digits=2)
MAX_KEY_CHARS = 200


class Streams(StreamsMetrics, StreamsInvariants):
    """The parts of `streams`. `scenarios/catalog.py` has its description."""

    name, title, family, question, description = introduction_of("streams")
    sources = (
        "J. Kreps, N. Narkhede, J. Rao, Kafka: a Distributed Messaging System for Log Processing, NetDB 2011",
        "Apache Kafka documentation, and KIP-54, KIP-62, KIP-98, KIP-101, KIP-320 and KIP-429",
        "Apache Avro specification, Schema Resolution",
    )
    presets: ClassVar[Mapping[str, Mapping[str, Any]]] = {
        "demo": {"assignor": "cooperative-sticky", "rate": 8.0, "process_time": 0.25, "retention": 100},
        "unequal": {"partition_counts": "1,2,3", "subscriptions": "t0;t0,t1;t0,t1,t2"},
    }
    default_speed = 0.5
    preview_at = 8.0

    # protocol/
    Params = StreamsParams
    params: StreamsParams
    protocol_spec = PROTOCOL
    phases = "produce", "fetch-response", "produce-response"
    numbered_per_role = True
    # Consumers come last, so that those that join have adjacent ids, and therefore distinct colours.
    size_params = ("consumers", "brokers")
    roles = (
        Role("coordinator", Coordinator, count=1),
        Role("orchestrator", Orchestrator, count=1),
        Role("b-{}", Broker, count="brokers"),
        Role("controller", Controller, count=1),
        Role("registry", Registry, count=1),
        CONSUMERS,
    )

    # checks/ (the base classes have the metrics and invariants)
    titles = (Title("leader", "the broker that leads partition t0-0", cluster.leads_first_partition),)
    misbehaviours = MISBEHAVIOURS
    hunt_params: ClassVar[Mapping[str, Any]] = {
        "brokers": 2,
        "consumers": 2,
        "partitions": 2,
        "assignor": "cooperative-sticky",
        "rate": 4.0,
        "records": 16,
        "process_time": 0.2,
        "session_timeout": 1.5,
    }
    hunt_variations = ("assignor", "idempotent", "brokers=2,3", "topics=1,2", "retention=2,500")
    theories = staticmethod(theory.theories)

    # commentary/
    guide = GUIDE
    experiments = EXPERIMENTS
    headlines = staticmethod(headlines.headlines)
    stories = stories.STORIES

    # screen.py
    stage = staticmethod(screen.main_view)
    detail = staticmethod(screen.detail)
    states = staticmethod(screen.states)
    agent_row = staticmethod(screen.agent_row)
    node_style = staticmethod(screen.node_style)
    columns = screen.COLUMNS
    message_kinds = screen.MESSAGE_KINDS

    def __init__(self, params: StreamsParams | None = None) -> None:
        super().__init__(params)
        params = self.params
        self.config = Config(params)
        self._consumer_names = [name for name, role in self.population() if role == CONSUMERS.name]
        if params.records and params.rate:  # The horizon must not cut a finite run short.
            time_per_record = self.config.command_interval + 2 * self.config.process_time
            self.horizon += seconds(params.records * time_per_record + 10 * self.config.session_timeout)

    # Agents

    def create(self, name: str, role: str) -> Agent:
        config = self.config
        if role != CONSUMERS.name:
            return self._role_named(role).kind(config)
        listed = dict(zip(self._consumer_names, config.subscriptions, strict=False))
        return Consumer(config, listed.get(name, tuple(config.input_topics)))

    def newcomer(self, role: str) -> str:
        """Add a consumer, unless a broker is asked for."""
        return role if role == "broker" else CONSUMERS.name

    def next_name(self, role: str, number: int) -> str:
        """Name a new consumer so that it sorts last: c-99 is followed by c-x100, and c-x999 by c-xx1000."""
        name = super().next_name(role, number)
        if role != CONSUMERS.name:
            return name
        extra_digits = len(name) - len(self._consumer_names[0])
        return name.replace("-", "-" + "x" * extra_digits)

    @property
    def is_endless(self) -> bool:
        return not self.params.records

    def finished(self, sim: StreamsRun) -> str:
        if not self.params.records or not cluster.orchestrator(sim).is_done or self.all_commands_consumed(sim):
            return ""
        failures = {
            "lost": self.lost(sim) - self.lost_results(sim),
            "with a lost result": self.lost_results(sim),
            "dead-lettered": self.dead_letters(sim),
            "expired": self.expired(sim),
        }
        return with_failures("all commands are produced, and the lag is 0", failures, {"consumed": self.consumed(sim)})

    # Commands

    def default_partition(self, sim: StreamsRun) -> ProposedPartition:
        """Cut off the leader of the first partition, or else the first broker, together with the first consumer."""
        brokers = [broker for broker in sim.agents if isinstance(broker, Broker) and broker.id in sim.present()]
        brokers.sort(key=lambda broker: not cluster.leads_first_partition(sim, broker))
        side = [agent.id for agent in (*brokers[:1], *cluster.consumers(sim)[:1])]
        return ProposedPartition(side, "a leader and a consumer are cut off")

    @command("produce foobar", key=arg("word", "the command's key"), topic=arg("word", "an input topic; default t0"))
    def produce(self, sim: StreamsRun, key: str, topic: str = "t0") -> None:
        """produce one command, in the partition that its key hashes to"""
        self._produce(sim, key, topic, is_poison=False)

    @command("poison", key=arg("word", "the command's key"), topic=arg("word", "an input topic; default t0"))
    def poison(self, sim: StreamsRun, key: str = "poison", topic: str = "t0") -> None:
        """produce a command that no consumer can process"""
        self._produce(sim, key, topic, is_poison=True)
        sim.start_fault("poison", 0)

    def _produce(self, sim: StreamsRun, key: str, topic: str, *, is_poison: bool) -> None:
        topics = self.config.input_topics
        if topic not in topics:
            raise CommandError(f"there is no input topic {abbreviate(topic)!r}{suggest(topic, topics) or '; try t0'}")
        if len(key) > MAX_KEY_CHARS:
            raise CommandError(f"the key is too long: the limit is {MAX_KEY_CHARS} characters")
        orchestrator = _require_running(sim, cluster.orchestrator(sim))
        partition = orchestrator.produce(key, topic, is_poison=is_poison)
        sim.note(orchestrator.id, notes.Produced(key, partition))

    @command(
        "seek t0 earliest",
        partitions=arg("word", "an input topic such as t0, a partition such as t0-2, or *"),
        offset=arg("word", "earliest, latest or an offset"),
    )
    def seek(self, sim: StreamsRun, partitions: str, offset: str) -> None:
        """move the group's offset, to replay or skip records"""
        coordinator = _require_running(sim, cluster.coordinator(sim))
        positions = {
            partition: _seek_position(cluster.leader_log(sim, partition), partition, offset)
            for partition in self._select_partitions(partitions)
        }
        for partition, position in positions.items():
            coordinator.seek(partition, position)
        sim.start_fault("seek", 0)

    def _select_partitions(self, name: str) -> Sequence[str]:
        config = self.config
        if name == "*":
            return config.input_partitions
        if name in config.input_topics:
            return config.input_topics[name]
        if name in config.input_partitions:
            return [name]
        raise CommandError(
            f"there is no input topic or partition {abbreviate(name)!r}; "
            f"name a topic such as t0, a partition from t0-0 to {config.input_partitions[-1]}, or *"
        )

    @command("register-schema add priority int 0", change=arg("text", f"{CHANGE_SYNTAX}, or a schema as JSON"))
    def register_schema(self, sim: StreamsRun, change: str = "") -> None:
        """propose a new schema; if the registry accepts it, the orchestrator writes with it"""
        orchestrator = _require_running(sim, cluster.orchestrator(sim))
        if orchestrator.schema.proposed:
            raise CommandError("the registry has not answered the previous proposal yet; try again later")
        if not change and not self.config.new_schema:
            raise CommandError(f"no schema is given; write {CHANGE_SYNTAX}, or set the parameter new_schema")
        try:
            orchestrator.propose_schema(evolve(orchestrator.schema.text, change) if change else self.config.new_schema)
        except SchemaError as error:
            raise CommandError(f"cannot propose the schema: {error}") from None

    @command("upgrade c-01", consumers=arg("who", "the consumers to upgrade"))
    def upgrade(self, sim: StreamsRun, consumers: Sequence[int]) -> None:
        """make consumers read with the latest registered schema"""
        selected = [agent for agent in map(sim.agent, consumers) if isinstance(agent, Consumer)]
        if not selected:
            raise CommandError("only consumers can be upgraded; name one, or write upgrade consumer for all of them")
        registry = cluster.registry(sim)
        for consumer in selected:
            consumer.upgrade(registry.latest, registry.versions[registry.latest])


def _require_running[A: Agent](sim: StreamsRun, agent: A) -> A:
    """Return `agent`. Raise CommandError if it cannot act on a command."""
    sim.lifecycle.require_up(agent.id)
    return agent


def _seek_position(log: PartitionLog, partition: str, offset: str) -> Position:
    """Return the position in `log` that `offset` names. Raise CommandError if consumers cannot read from there."""
    earliest, latest = log.start.offset, log.high_watermark
    if offset in ("earliest", "latest"):
        target = earliest if offset == "earliest" else latest
    elif re.fullmatch("[0-9]{1,18}", offset):
        target = int(offset)
    else:
        raise CommandError(f"{abbreviate(offset)!r} is not an offset; write earliest, latest or a whole number")
    if not earliest <= target <= latest:
        raise CommandError(f"offset {target} is out of range for {partition}; use one from {earliest} to {latest}")
    if target == earliest:
        return log.start
    (batch,) = log.read(target - 1, latest, 1)
    return Position(target, batch.end.epoch)
