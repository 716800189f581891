"""The scenario of `swarmscope watch redis`."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

import msgspec

from engine.base.errors import CommandError
from engine.base.viewdata.main_view import StageView, Words
from engine.base.viewdata.panes import AgentRow, Headline
from engine.declarations.agent import Agent
from engine.declarations.decorators import arg, command, hears, one_of
from scenarios.real_programs.blind_spots import BlindSpotReporting
from scenarios.real_programs.observed import Arrived, Participant, participant
from scenarios.real_programs.redis_streams import counters, views
from scenarios.real_programs.redis_streams.agents import (
    PRODUCER,
    SERVER,
    PendingEntry,
    Server,
    StreamInfo,
    Worker,
    server_of,
)
from scenarios.real_programs.redis_streams.guide import GUIDE
from scenarios.real_programs.redis_streams.messages import KINDS, Ack, Add, Deliver, Redeliver
from scenarios.real_programs.redis_streams.metrics import RedisMetrics
from scenarios.real_programs.redis_streams.notes import (
    Connected,
    Disconnected,
    Nacked,
    OutcomeUnknown,
    Reclaimed,
    Redelivered,
    Released,
    RemovedUnread,
    StreamDeleted,
    Stuck,
    TrimmedPending,
    WorkerExited,
)
from scenarios.real_programs.redis_streams.params import RedisParams
from scenarios.real_programs.redis_streams.run import RedisRun

MAX_TRACED_EVENTS = 9  # of one pending entry
MAX_REMOVAL_FINDINGS = 5  # of one group; a capped stream can lose entries in every poll

_STREAM = arg("word", "the stream's key")
_GROUP = arg("word", "the consumer group")
_ENTRY = arg("word", "the entry's id")


class WatchRedis(BlindSpotReporting, RedisMetrics):
    """The streams, consumer groups and pending entries of a real Redis server."""

    name = "watch-redis"
    title = "Redis Streams"
    guide = GUIDE
    sources = ("Redis, the documentation of streams and consumer groups, redis.io",)
    Params = RedisParams
    external_commands = RedisMetrics.external_commands | {
        "connected",
        "disconnected",
        "stream",
        "deleted",
        "added",
        "delivered",
        "acked",
        "released",
        "trimmed",
        "removed",
        "unknown",
        "exits",
        "unseen",
    }
    anomaly_types = (RemovedUnread, Stuck, TrimmedPending)
    columns = views.COLUMNS
    message_kinds = KINDS

    def population(self) -> Sequence[tuple[str, str]]:
        workers = [(name, "worker") for name in self.params.worker_names]
        return [*workers, (SERVER, "server"), (PRODUCER, "producer")]

    def create(self, name: str, role: str) -> Agent:
        if role == "server":
            return Server(self.params)
        return Worker() if role == "worker" else Participant()

    # What the server reports

    @command("connected")
    def connected(self, sim: RedisRun) -> None:
        """Record that the server answers."""
        server = server_of(sim)
        server.is_connected = True
        sim.note(server.id, Connected(self.params.server))

    @command('disconnected "connection refused"', reason=arg("text", "the error"))
    def disconnected(self, sim: RedisRun, reason: str) -> None:
        """Record that the server has stopped answering."""
        server = server_of(sim)
        server.is_connected = False
        sim.note(server.id, Disconnected(reason))

    @command('stream tasks {"length":3,"groups":{}}', stream=_STREAM, info=arg("text", "its counts, as JSON"))
    def stream(self, sim: RedisRun, stream: str, info: str) -> None:
        """Record the length of a stream, and the lag and the consumers of its groups."""
        try:
            decoded = msgspec.json.decode(info, type=StreamInfo)
        except msgspec.DecodeError as error:
            raise CommandError(f"invalid counts of a stream: {error}") from None
        server = server_of(sim)
        server.streams[stream] = decoded
        self._drop_pending_of_deleted_groups(server)

    @command("deleted tasks", stream=_STREAM)
    def deleted(self, sim: RedisRun, stream: str) -> None:
        """Record that a stream no longer exists."""
        server = server_of(sim)
        server.streams.pop(stream, None)
        self._drop_pending_of_deleted_groups(server)
        sim.note(server.id, StreamDeleted(stream))

    @command('added tasks 1-0 {"job":"7"}', stream=_STREAM, entry=_ENTRY, fields=arg("text", "an excerpt"))
    def added(self, sim: RedisRun, stream: str, entry: str, fields: str) -> None:
        """Record a new entry."""
        server = server_of(sim)
        server.add_entry(stream, entry, fields)
        sim.agents[sim.ids[PRODUCER]].ctx.send(server.id, Add(stream, entry, fields))

    @command(
        "delivered tasks workers 1-0 w1 1 20ms",
        stream=_STREAM,
        group=_GROUP,
        entry=_ENTRY,
        consumer=arg("word", "the entry's owner; empty after XNACK"),
        deliveries=arg("int", "its delivery count"),
        idle=arg("duration", "the time since the delivery"),
    )
    def delivered(
        self, sim: RedisRun, stream: str, group: str, entry: str, consumer: str, deliveries: int, idle: int
    ) -> None:
        """Record that an entry is pending, has been delivered again, or has lost its owner."""
        server, key = server_of(sim), (stream, group, entry)
        is_worker = consumer in self.params.worker_names
        agent = participant(sim, consumer, "worker" if is_worker else "consumer").id if consumer else server.id
        previous, known = server.pending.get(key), server.find_entry(stream, entry)
        fields, events = (previous.fields, previous.events) if previous else (known.fields, (known.event,))
        sim.set_command_cause(events[-1])
        pending = PendingEntry(consumer, agent, deliveries, sim.now - idle, fields, events)
        server.add_pending(key, pending)
        last_owner = previous.consumer or previous.released_by if previous else ""
        if not consumer:
            pending.released_by = last_owner
            sim.note(server.id, Nacked(stream, entry))
            return
        if previous is None and deliveries <= 1:
            server.ctx.send(agent, Deliver(stream, entry, group))
            return
        server.ctx.send(agent, Redeliver(stream, entry, group, deliveries))
        if last_owner not in ("", consumer):
            sim.note(agent, Reclaimed(stream, entry, last_owner))
        else:
            sim.note(agent, Redelivered(stream, entry, deliveries))

    @command("acked tasks workers 1-0", stream=_STREAM, group=_GROUP, entry=_ENTRY)
    def acked(self, sim: RedisRun, stream: str, group: str, entry: str) -> None:
        """Record that a delivered entry is no longer pending."""
        server = server_of(sim)
        pending = server.remove_pending((stream, group, entry))
        if pending and pending.consumer:
            sender, cause = sim.agents[pending.agent], pending.events[-1]
        else:  # no poll has seen the consumer that acknowledged it
            sender, cause = participant(sim, group, "group"), server.find_entry(stream, entry).event
        sim.set_command_cause(cause)
        counters.ACKNOWLEDGED.add(sim)
        counters.ACKNOWLEDGED_BY.per(sender.id).add(sim)
        sender.ctx.send(server.id, Ack(stream, entry, group))

    @command("released tasks workers 1-0", stream=_STREAM, group=_GROUP, entry=_ENTRY)
    def released(self, sim: RedisRun, stream: str, group: str, entry: str) -> None:
        """Record that an entry is no longer pending, after it or its consumer was deleted."""
        server = server_of(sim)
        if pending := server.remove_pending((stream, group, entry)):
            sim.set_command_cause(pending.events[-1])
            sim.note(server.id, Released(stream, entry, pending.consumer))

    @command(
        "removed tasks workers 8 seen",
        stream=_STREAM,
        group=_GROUP,
        count=arg("int", "the number of entries"),
        order=arg("word", "how it is known that they were not read", "seen", "inferred", "destroyed"),
    )
    def removed(self, sim: RedisRun, stream: str, group: str, count: int, order: str) -> None:
        """Record that entries were trimmed or deleted before a group read them, or the group was destroyed."""
        counters.REMOVED_UNREAD.add(sim, count)
        if counters.REMOVALS_FROM.per(f"{stream} for {group}").add(sim) <= MAX_REMOVAL_FINDINGS:
            sim.note(server_of(sim).id, RemovedUnread(stream, group, count, order == "inferred", order == "destroyed"))

    @command("unknown tasks workers 8", stream=_STREAM, group=_GROUP, count=arg("int", "the number of entries"))
    def unknown(self, sim: RedisRun, stream: str, group: str, count: int) -> None:
        """Record that a group is done with entries, and that polling cannot tell whether it acknowledged them."""
        counters.OUTCOME_UNKNOWN.add(sim, count)
        if counters.UNKNOWN_OUTCOMES_IN.per(f"{stream} for {group}").add(sim) <= MAX_REMOVAL_FINDINGS:
            sim.note(server_of(sim).id, OutcomeUnknown(stream, group, count))

    @command("trimmed tasks workers 5", stream=_STREAM, group=_GROUP, count=arg("int", "the number of entries"))
    def trimmed(self, sim: RedisRun, stream: str, group: str, count: int) -> None:
        """Record that pending entries were trimmed, and have left the pending list."""
        if counters.TRIMS_OF.per(f"{stream} for {group}").add(sim) <= MAX_REMOVAL_FINDINGS:
            sim.note(server_of(sim).id, TrimmedPending(stream, group, count))

    @command('exits w1 "exited with status 1"', worker=arg("agent", "the worker"), how=arg("text", "how it ended"))
    def exits(self, sim: RedisRun, worker: int, how: str) -> None:
        """Record that a worker's process ended by itself."""
        sim.note(one_of(Worker, sim, worker).id, WorkerExited(how))
        sim.lifecycle.crash(worker)

    @hears(Arrived)
    def remember_arrival(self, sim: RedisRun, noted: Any) -> None:
        """Remember the event as the cause of the next step of its entry."""
        server, message = server_of(sim), noted.data.message
        if isinstance(message, Add):
            server.find_entry(message.stream, message.id).event = noted.index
        elif pending := server.pending.get((message.stream, message.group, message.id)):
            pending.events = (*pending.events, noted.index)[-MAX_TRACED_EVENTS:]

    @staticmethod
    def _drop_pending_of_deleted_groups(server: Server) -> None:
        groups = {(stream, group) for stream, info in server.streams.items() for group in info.groups}
        for key in [key for key in server.pending if key[:2] not in groups]:
            server.remove_pending(key)

    # Results and views

    def result_tables(self, sim: RedisRun) -> Mapping[str, Sequence[Mapping[str, Any]]]:
        return views.result_tables(sim)

    def result_rows(self, sim: RedisRun) -> Mapping[str, Sequence[Sequence[str]]]:
        return views.result_rows(sim)

    def agent_row(self, sim: RedisRun, agent: Agent) -> AgentRow:
        return views.agent_row(sim, agent)

    def stage(self, sim: RedisRun) -> StageView:
        return views.main_view(sim)

    def detail(self, sim: RedisRun, key: str) -> Words | None:
        return views.detail(sim, key)

    def headlines(self, sim: RedisRun) -> Iterable[Headline]:
        return [*super().headlines(sim), *views.headlines(sim)]
