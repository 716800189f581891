"""The views of the messaging scenario: agent rows, the main view and the status line."""

from collections import Counter
from collections.abc import Iterable, Iterator

from engine.base.plural import abbreviate_list, plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import (
    MainViewPart,
    Matrix,
    MatrixCell,
    Pool,
    PoolWorker,
    StageView,
    Words,
    at_least,
)
from engine.base.viewdata.panes import AgentRow, Headline
from engine.declarations.agent import Agent
from engine.declarations.stories import obstacle_of
from engine.views.rows import row_of
from engine.views.stopped import running, stopped_label
from scenarios.messaging.protocol import messages
from scenarios.messaging.protocol.broker import QUEUE_CAPACITY, Broker
from scenarios.messaging.protocol.delivery import MessagingAgent
from scenarios.messaging.protocol.endpoint import Endpoint
from scenarios.messaging.protocol.pipeline import Aggregator
from scenarios.messaging.queries import counters
from scenarios.messaging.queries.run import MessagingRun
from scenarios.messaging.queries.traffic import Traffic
from scenarios.messaging.screen import journeys

MAIN_VIEW_HEIGHT = at_least(12)  # four deliveries
MAX_COLUMNS = 16  # messages in the delivery matrix
LEGEND = (
    MatrixCell("·", "not addressed", "dim"),
    MatrixCell("✎", "sender", "accent"),
    MatrixCell("○", "in flight", "plain"),
    MatrixCell("■", "delivered", "good"),
    MatrixCell("▣", "duplicate", "warn"),
    MatrixCell("✕", "given up", "bad"),
)
NOT_ADDRESSED, SENDER, IN_FLIGHT, DELIVERED, DUPLICATE, GIVEN_UP = range(len(LEGEND))
CELL_OF_NOTE = {
    "sent": IN_FLIGHT,
    "delivered": DELIVERED,
    "duplicate": DUPLICATE,
    "expired": GIVEN_UP,
    "given-up": GIVEN_UP,
}
UNACKED_RANK = 50  # ranks order the candidates for the status line
BACKLOG_RANK = 45
PROGRESS_RANK = 15  # below the headlines about recent key events and partitions
STUCK_ATTEMPTS = 3  # a message with this many attempts counts as stuck
MIN_STUCK_MESSAGES = 3  # for the status line
BACKLOG_PER_WORKER = 3  # a longer queue is reported in the status line


def agent_row(sim: MessagingRun, agent: Agent) -> AgentRow:
    """Return the agent's row in the Agents pane."""
    assert isinstance(agent, MessagingAgent)
    pending = len(agent.unacked)
    state = category = ""
    tone: Tone = "plain"
    if isinstance(agent, Broker):
        pending += len(agent.queue) + len(agent.assigned)
        if agent.queue:
            state, category = f"{len(agent.queue)} queued", "queued"
    elif isinstance(agent, Endpoint) and agent.tasks:
        state = "busy"
        tone = "accent"
    elif pending:
        state = "waiting"
    if agent.dead_letters:
        tone = "warn"
    cells = {
        "begun": agent.last_number,
        "open": pending or "",
        "had": len(agent.received),
        "dead": agent.dead_letters or "",
    }
    return row_of(sim, agent, state, cells, tone=tone, category=category)


def node_style(sim: MessagingRun, agent: Agent) -> tuple[Tone, str]:
    """Mark the agents that only forward messages with the first letter of their role."""
    return ("plain", "") if isinstance(agent, Endpoint) else ("accent", agent.role[0].upper())


def main_view(sim: MessagingRun, selected: str = "") -> StageView:
    """Return the view of recent messages, followed by the parts that show the run's pattern and optimizations."""
    traffic = journeys.recent_traffic(sim)
    hop = journeys.find_hop(sim, traffic, selected) if selected else None
    parts: list[MainViewPart] = [journeys.journeys_view(sim, traffic, hop)]
    match sim.params.pattern:
        case "queue":
            parts.append(worker_pool(sim))
        case "pubsub" | "broadcast":
            parts.append(delivery_matrix(sim, traffic))
        case "request" if sim.params.cache:
            parts.append(_caches(sim))
        case "direct" if sim.params.steps:
            parts.append(_translations(sim, traffic))
    if sim.params.pool:
        parts.append(_connection_pools(sim))
    view = StageView("Message delivery", tuple(parts), height=MAIN_VIEW_HEIGHT)
    return view.following(f"message {sim.names[hop[2][0]]}#{hop[2][1]}") if hop else view


def _plain_list(title: str, lines: Iterable[str]) -> Words:
    return Words(title, tuple([(line, "plain") for line in lines]) or (("none", "dim"),))


def _caches(sim: MessagingRun) -> Words:
    """List the topics whose responses each running endpoint has in its cache."""
    lines = [f"{agent.name}: {', '.join(sorted(agent.cache)) or 'empty'}" for agent in running(sim, Endpoint)]
    return _plain_list("Cached responses", lines)


def _connection_pools(sim: MessagingRun) -> Words:
    """List the peers to which each running agent has an open connection."""
    lines = [
        f"{agent.name} → {abbreviate_list([sim.names[peer] for peer in sorted(agent.connected)])}"
        for agent in running(sim, MessagingAgent)
        if agent.connected
    ]
    return _plain_list(f"Open connections, at most {sim.params.pool} in each pool", lines)


def _translations(sim: MessagingRun, traffic: Traffic) -> Words:
    """List the latest line that each translator has received and passed on."""
    received = {(target, id): message for (_, target, id), message in traffic.messages.items()}
    latest = {}
    for (source, target, id), message in traffic.messages.items():
        original = received.get((source, id))
        if original is not None and isinstance(sim.agents[target], Aggregator):
            latest[source] = (
                f"“{original.text}” is routed to {sim.names[source]}, which translates it into “{message.text}”"
            )
    return _plain_list("Latest translations", [latest[translator] for translator in sorted(latest)])


def _present[A: Agent](sim: MessagingRun, kind: type[A]) -> list[A]:
    """Return the agents of the class `kind` that have not left. One that is down keeps its durable state."""
    return [agent for agent in map(sim.agent, sim.present()) if isinstance(agent, kind)]


def worker_pool(sim: MessagingRun) -> Pool:
    """Return the length of the brokers' queues and the tasks at each worker."""
    brokers = _present(sim, Broker)
    tiles = []
    for worker in _present(sim, Endpoint):
        fill, text = len(worker.tasks) / sim.params.prefetch, plural(len(worker.tasks), "task")
        if stopped := stopped_label(sim, worker.id):
            fill, text = 0.0, stopped.text
        tiles.append(PoolWorker(worker.id, worker.name, sim.health(worker.id), fill, text))
    queued = sum(len(broker.queue) for broker in brokers)
    return Pool("Workers", tuple(tiles), queued, QUEUE_CAPACITY * max(1, len(brokers)), len(tiles), None)


def detail(sim: MessagingRun, key: str) -> Words | None:
    """List the tasks of the worker, or the transmissions of the message, that `key` names."""
    if key not in sim.ids:
        return journeys.detail(sim, key)
    worker = sim.agents[sim.ids[key]]
    if not sim.is_up(worker.id):
        return None
    lines: list[tuple[str, Tone]] = [
        (f"{sim.names[task.id[0]]}'s task {task.id[1]}, from {sim.names[broker]}", "plain")
        for broker, task in (worker.tasks if isinstance(worker, Endpoint) else ())
    ]
    return Words(key, tuple(lines or [("no tasks", "dim")]))


def delivery_matrix(sim: MessagingRun, traffic: Traffic) -> Matrix:
    """Return the state of each of the newest messages at each endpoint.

    A row has the endpoint's subscriptions. A column has the last part of the message's topic, or else its number.
    """
    topics = {message.id: message.topic for message in traffic.messages.values()}
    states: dict[messages.Id, dict[int, int]] = {}
    for note in reversed(sim.trace.notes):
        cell = CELL_OF_NOTE.get(note.kind)
        if cell is None:
            continue
        id = note.data.id
        if id not in states and len(states) == MAX_COLUMNS:
            break
        if cell == DELIVERED:
            topics[id] = note.data.message.topic
        by_receiver = states.setdefault(id, {})
        if cell == GIVEN_UP:
            by_receiver.setdefault(note.data.to, GIVEN_UP)
        else:
            by_receiver[note.data.to] = max(cell, by_receiver.get(note.data.to, NOT_ADDRESSED))
    columns = {id: {id[0]: SENDER, **states[id]} for id in reversed(states)}
    endpoints = _present(sim, Endpoint)
    return Matrix(
        title="Subscribers and topics" if sim.params.pattern == "pubsub" else "Deliveries by agent",
        rows=tuple([f"{agent.name} {', '.join(agent.subscriptions)}".rstrip() for agent in endpoints]),
        columns=tuple([topics.get(id, "").rpartition("/")[2] or str(id[1]) for id in columns]),
        cells=tuple(
            [bytes([column.get(agent.id, NOT_ADDRESSED) for column in columns.values()]) for agent in endpoints]
        ),
        legend=LEGEND,
        row_ids=tuple([agent.id for agent in endpoints]),
    )


def headlines(sim: MessagingRun) -> Iterator[Headline]:
    """Yield status lines about messages that are retried without success, a long queue, and a steady load."""
    stuck = Counter(
        to
        for agent in running(sim, MessagingAgent)
        for (to, _), (_, attempts) in agent.unacked.items()
        if attempts >= STUCK_ATTEMPTS
    )
    if stuck.total() >= MIN_STUCK_MESSAGES and not obstacle_of(sim):
        yield _stuck_headline(sim, stuck)
    queued = sum([len(broker.queue) for broker in _present(sim, Broker)])
    workers = len(running(sim, Endpoint))
    if queued > BACKLOG_PER_WORKER * max(1, workers):
        yield Headline((f"{queued:,} tasks queued for {plural(workers, 'worker')}",), "warn", BACKLOG_RANK)
    if sim.params.rate and (sent := counters.SENT.value(sim)):
        delivered, retries = counters.DELIVERED.value(sim), counters.RETRIES.value(sim)
        duplicates = counters.DUPLICATES.value(sim)
        brief = f"{delivered:,} of {plural(sent, 'message')} delivered"
        full = f"{brief} · {plural(retries, 'retry')}, {plural(duplicates, 'duplicate')}"
        texts = (full, brief)
        if hits := counters.CACHE_HITS.value(sim):
            cached = f"{plural(hits, 'request')} answered from the cache"
            texts = (f"{full} · {cached}", cached)
        yield Headline(texts, "accent", PROGRESS_RANK)


def _stuck_headline(sim: MessagingRun, stuck: Counter[int]) -> Headline:
    """Describe the stuck messages, which `stuck` counts by receiver. Name the receiver if it has most of them."""
    shortest = f"{stuck.total():,} messages tried {STUCK_ATTEMPTS}+ times"
    brief = f"{stuck.total():,} messages unacked after {STUCK_ATTEMPTS} or more attempts"
    receiver, count = min(stuck.items(), key=lambda item: (-item[1], item[0]))
    target = ""
    if 2 * count > stuck.total():
        share = "all" if len(stuck) == 1 else f"{count:,}"
        target = f", {share} to {sim.name_of(receiver)}"
    dead_letters = counters.DEAD_LETTERS.value(sim)
    dead = f"; {plural(dead_letters, 'dead letter')}" if dead_letters else ""
    texts = dict.fromkeys((f"{brief}{target}{dead}", f"{brief}{target}", brief, shortest))
    return Headline(tuple(texts), "warn", UNACKED_RANK)
