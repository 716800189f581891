"""The views of the streams scenario: the partitions, the consumers over time, and the agent rows."""

from collections import Counter
from collections.abc import Mapping

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import (
    Lifelines,
    LifeState,
    MessageKind,
    Partitions,
    PartitionStrip,
    StageView,
    StripReplica,
    Words,
)
from engine.base.viewdata.panes import AgentRow, Column
from engine.declarations.agent import Agent
from engine.views.parts.lifelines import lifelines
from engine.views.rows import row_of
from engine.views.stopped import stopped_label
from scenarios.streams.commentary.headlines import group_status
from scenarios.streams.commentary.stories import Takeover
from scenarios.streams.protocol.broker import Broker
from scenarios.streams.protocol.consumer import Consumer
from scenarios.streams.protocol.controller import Controller
from scenarios.streams.protocol.coordinator import Coordinator
from scenarios.streams.protocol.log import PartitionLog
from scenarios.streams.protocol.orchestrator import Orchestrator
from scenarios.streams.protocol.schema_registry import FIRST_VERSION, Registry
from scenarios.streams.queries import cluster, counters
from scenarios.streams.queries.run import StreamsRun
from scenarios.streams.queries.tally import tally_of

MAX_SHOWN_PARTITIONS = 200
MAX_SHOWN_CONSUMERS = 24
MAX_SHOWN_RECORDS = 4
HEADER_ROWS = 2
MOVE_SHOWN_FOR = 3 * SECOND
TIMELINE_WINDOW = 20 * SECOND

MESSAGE_KINDS = (
    MessageKind("produce", "■", "accent", arrow="orchestrator > broker"),
    MessageKind("produce-response", "□", "good", priority=4),
    MessageKind("fetch", "·", "dim", quiet=True, arrow="consumer > broker", priority=1),
    MessageKind("fetch-response", "▸", "blue"),
    MessageKind("produce", priority=3),
    MessageKind("heartbeat", "·", "dim", quiet=True, priority=2),
    MessageKind("join-group", "△", "warn", recovery=True),
    MessageKind("assignment", "▼", "warn", priority=3, recovery=True),
    MessageKind("broker-heartbeat", "·", "dim", quiet=True, priority=3),
    MessageKind("rebalance-in-progress", "◇", "warn", arrow=False),
    MessageKind("metadata", "▣", "violet", arrow=False),
    MessageKind("metadata-request", "·", "dim", quiet=True, arrow=False),
)
CONSUMER_STATES = (
    LifeState("▅", "busy", "accent"),
    LifeState("▁", "idle", "dim"),
    LifeState("░", "rebalancing", "warn"),
    LifeState("▽", "evicted", "bad"),
    LifeState("✕", "down", "bad", once=True),
    LifeState("◐", "frozen", "warn", once=True),
)
BUSY, IDLE, REBALANCING, EVICTED, DOWN, FROZEN = range(1, 1 + len(CONSUMER_STATES))

COLUMNS = (
    Column(
        "partitions",
        "partitions",
        align="right",
        width=5,
        help="partitions that a broker leads or a consumer holds",
        is_activity=True,
    ),
    Column(
        "lag",
        "lag",
        align="right",
        width=5,
        help="uncommitted records in the consumer's partitions",
        is_pinned=True,
        is_activity=True,
    ),
    Column(
        "schema",
        "schema",
        align="right",
        width=6,
        help="version of the schema that it writes, reads or last registered",
    ),
)


# Agents


def consumer_state(sim: StreamsRun, consumer: Consumer) -> int:
    """Return the consumer's state as a position in `CONSUMER_STATES`, counted from 1."""
    if not sim.lifecycle.is_alive(consumer.id):
        return DOWN
    if cluster.coordinator(sim).group.retired.get(consumer.id) == consumer.member_epoch or consumer.phase == "left":
        return EVICTED
    if consumer.task is not None:
        return BUSY
    is_paused = consumer.phase == "revoking" or (consumer.phase == "joining" and not consumer.partitions)
    return REBALANCING if is_paused else IDLE


def states(sim: StreamsRun) -> bytes:
    """Return each agent's state for the timeline, or 0 if it is not a consumer."""
    result = bytearray(len(sim.agents))
    for consumer in cluster.consumers(sim):
        result[consumer.id] = FROZEN if sim.lifecycle.is_frozen(consumer.id) else consumer_state(sim, consumer)
    return bytes(result)


def agent_row(sim: StreamsRun, agent: Agent) -> AgentRow:
    """Build the row of an agent in the Agents pane."""
    tone, _ = node_style(sim, agent)
    match agent:
        case Consumer():
            state = CONSUMER_STATES[consumer_state(sim, agent) - 1].meaning
            lag = sum([cluster.lag_of(sim, partition) for partition in agent.partitions]) if agent.partitions else ""
            cells = {"partitions": len(agent.partitions), "lag": lag, "schema": f"v{agent.reader_version}"}
            return row_of(sim, agent, state, cells, tone=tone)
        case Broker():
            state = "live" if agent.id in cluster.controller(sim).metadata.live_brokers else "fenced"
            return row_of(sim, agent, state, {"partitions": len(agent.leaders)}, tone=tone)
        case Orchestrator():
            return row_of(sim, agent, "done" if agent.is_done else "producing", {"schema": f"v{agent.schema.version}"})
        case Coordinator():
            state = "rebalancing" if agent.group.is_rebalancing else "stable" if agent.group.members else "empty"
            return row_of(sim, agent, state, tone=tone)
        case Registry():
            return row_of(sim, agent, "active", {"schema": f"v{agent.latest}"})
    assert isinstance(agent, Controller)
    return row_of(sim, agent, "active")


def node_style(sim: StreamsRun, agent: Agent) -> tuple[Tone, str]:
    """Return the tone and label of an agent in the network view."""
    match agent:
        case Consumer():
            return CONSUMER_STATES[consumer_state(sim, agent) - 1].tone, ""
        case Broker() if agent.id not in cluster.controller(sim).metadata.live_brokers:
            return "warn", ""
        case Coordinator() if agent.group.is_rebalancing:
            return "warn", ""
    return "plain", ""


# The main view


def main_view(sim: StreamsRun) -> StageView:
    """Build the main view: the owner and the lag of each partition. With room, it has the timeline and offsets."""
    log, timeline = partitions(sim), _timeline(sim)
    brief = replace(log, outputs=(), is_brief=True)
    return StageView(
        "Each partition is a log with one reader",
        (brief,),
        height=HEADER_ROWS + len(log.strips),
        zoomed_parts=(log, timeline),
        zoomed_title=f"Partitions, {sim.params.assignor} assignor",
        wide_parts=(brief, replace(timeline, spaced_lines=len(timeline.lines))),
    )


def partitions(sim: StreamsRun) -> Partitions:
    """Build a strip for each partition of the input topics, followed by the results and the dead letters."""
    config = cluster.config_of(sim)
    owners = cluster.owners(sim)
    shown = config.input_partitions[:MAX_SHOWN_PARTITIONS]
    outputs = list(config.partition_index)[len(config.input_partitions) :]
    return Partitions(
        "Partitions",
        tuple([_input_strip(sim, partition, owners) for partition in shown]),
        tuple([_output_strip(sim, partition) for partition in outputs]),
        *group_status(sim),
        others=len(config.input_partitions) - len(shown),
    )


def _input_strip(sim: StreamsRun, partition: str, owners: Mapping[str, Consumer]) -> PartitionStrip:
    log = cluster.leader_log(sim, partition)
    committed = cluster.first_uncommitted(sim, partition, log)
    strip = _strip(sim, partition, log, committed)
    if isinstance(story := sim.fault_log.stories.current, Takeover) and story.partition == partition:
        strip = replace(strip, is_marked=True)
    owner = owners.get(partition)
    if owner is None:
        return strip
    owned = owner.partitions[partition]
    processed = owned.fetch_position.offset - len(owned.tasks)
    processed = max(committed, min(processed, log.end.offset))
    strip = replace(
        strip, processed=processed, owner=owner.id, owner_name=owner.name, owner_health=sim.health(owner.id)
    )
    change = tally_of(sim).owner_changes.get(partition)
    if change is not None and change.previous_owner != owner.id and sim.now - change.time < MOVE_SHOWN_FOR:
        return replace(strip, previous_owner=sim.names[change.previous_owner])
    return strip


def _output_strip(sim: StreamsRun, partition: str) -> PartitionStrip:
    log = cluster.leader_log(sim, partition)
    orchestrator = cluster.orchestrator(sim)
    position = orchestrator.result_positions.get(partition)
    if position is None:
        return _strip(sim, partition, log, log.start.offset)
    read = max(log.start.offset, min(position.offset, log.end.offset))
    return replace(_strip(sim, partition, log, read), owner_name=orchestrator.name)


def _strip(sim: StreamsRun, partition: str, log: PartitionLog, committed: int) -> PartitionStrip:
    """Build the strip of a partition as if it had no owner."""
    state = cluster.controller(sim).metadata.partitions[partition]
    replicas = [
        StripReplica(
            sim.names[one],
            one == state.leader,
            one in state.isr,
            sim.lifecycle.is_down(one),
            sim.lifecycle.is_frozen(one),
        )
        for one in sorted(state.replicas)
    ]
    return PartitionStrip(
        name=partition,
        start=log.start.offset,
        committed=committed,
        processed=committed,
        high_watermark=log.high_watermark,
        end=log.end.offset,
        replicas=tuple(replicas),
        lost=counters.LOST_IN.per(partition).value(sim),
    )


def _timeline(sim: StreamsRun) -> Lifelines:
    consumers = cluster.consumers(sim)[-MAX_SHOWN_CONSUMERS:]
    has_versions = cluster.registry(sim).latest > FIRST_VERSION
    counts = Counter([owner.id for owner in cluster.owners(sim).values()])
    notes: dict[int, tuple[str, Tone]] = {}
    for consumer in consumers:
        schema = f", schema v{consumer.reader_version}" if has_versions else ""
        text = plural(counts[consumer.id], "partition") + schema
        notes[consumer.id] = stopped_label(sim, consumer.id) or (text, "dim")
    return lifelines(sim, "Consumers", CONSUMER_STATES, list(notes), TIMELINE_WINDOW, notes)


def _reader_line(sim: StreamsRun, name: str) -> tuple[str, Tone]:
    if not name:
        return "no consumer reads it", "warn"
    if stopped := stopped_label(sim, sim.ids[name]):
        return f"assigned to {name}, which is {stopped.text}", stopped.tone
    return f"read by {name}", "plain"


def detail(sim: StreamsRun, key: str) -> Words | None:
    """Describe a selected partition, such as `partition t0-3`: its offsets, its replicas and its newest records."""
    config = cluster.config_of(sim)
    kind, _, partition = key.partition(" ")
    if kind != "partition" or partition not in config.partition_index:
        return None
    is_input = config.is_input(partition)
    strip = _input_strip(sim, partition, cluster.owners(sim)) if is_input else _output_strip(sim, partition)
    lines: list[tuple[str, Tone]] = [
        _reader_line(sim, strip.owner_name),
        (f"start {strip.start:,}, high watermark {strip.high_watermark:,}, end {strip.end:,}", "plain"),
        (f"committed {strip.committed:,}, lag {strip.end - strip.committed:,}", "plain"),
    ]
    if strip.lost:
        lines.append((f"{plural(strip.lost, 'acknowledged record')} lost", "bad"))
    state = cluster.controller(sim).metadata.partitions[partition]
    for replica in state.replicas:
        role = "in sync" if replica in state.isr else "out of sync"
        if replica == state.leader:
            role = f"leader in epoch {state.leader_epoch}"
        if stopped := stopped_label(sim, replica):
            role = f"{stopped.text}, listed as {role}"
        end = cluster.replica_log(sim, replica, partition).end.offset
        lines.append((f"{sim.names[replica]}: {role}, end {end:,}", "good" if replica in state.isr else "warn"))
    for offset, record in cluster.leader_log(sim, partition).records(strip.end - MAX_SHOWN_RECORDS, strip.end):
        poison = ", poison" if record.is_poison else ""
        lines.append((f"offset {offset:,}: {record.key}, schema v{record.schema_version}{poison}", "dim"))
    return Words(key, tuple(lines))
