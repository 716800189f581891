"""Reliable topics on top of the engine's best-effort pub/sub.

The owner of a `Topic` appends records to a log and publishes each one with its offset. A `Subscriber` applies the
records in order. It fetches what it has missed when it sees a gap, after a restart, and whenever the topic is silent.

The log holds one epoch, such as a trading period. A new epoch discards the old records, which bounds the log, so the
first record of an epoch must reset the subscriber's state.
"""

from typing import Any, NamedTuple

from msgspec import Struct

from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field, Formatter, MessageDisplay
from engine.declarations.labels import label_of
from engine.declarations.messages import Message, Wrapped
from engine.runtime.context import Context
from engine.simulation import Simulation
from scenarios.common.timers import unknown_timer


class Position(NamedTuple):
    """A place in a topic: an epoch, and the number of its records that come before. Later positions compare greater."""

    epoch: int = 0
    offset: int = 0

    def display_text(self, formatter: Formatter) -> str:
        return f"{self.epoch}:{self.offset}"


class Record(Wrapped, frozen=True):
    """A newly appended record."""

    position: Position

    display = MessageDisplay(
        "",
        Field("epochAndOffset", "the record's place in the topic, as epoch:offset", "position"),
        rule="Apply the records of the topic in order: skip a duplicate, and after a gap fetch the missing ones.",
    )


class Fetch(Message):
    """A request for the records from `position` on."""

    position: Position

    display = MessageDisplay(
        "FetchMissed",
        Field("fromOffset", "the first record that the sender lacks, as epoch:offset", "position"),
        short_label="Fetch",
        rule="Send the records of the topic from this offset on, if there are any.",
        name=("catch-up request", "catch-up"),
    )


class Backlog(Message):
    """The reply to a `Fetch`: all records from `position` on."""

    position: Position
    records: tuple[Any, ...]

    display = MessageDisplay(
        "MissedRecords",
        Field(
            "records",
            "the published records that the receiver lacks",
            format=lambda value, _: label_of(value),
            count=True,
        ),
        Field("fromOffset", "the place of the first one, as epoch:offset", "position"),
        short_label="Missed",
        rule="Apply the new records in order, as if each had been published.",
        name=("missed records", "records"),
    )


class Topic(Struct):
    """The owner's side of a topic. The owner must keep it durable, and pass each `Fetch` to `serve`."""

    name: str
    epoch: int = 0
    records: list[Any] = []

    @property
    def end(self) -> Position:
        """The position of the next record."""
        return Position(self.epoch, len(self.records))

    def begin_epoch(self, ctx: Context, record: Any) -> None:
        """Discard the log, and publish `record` as the first of the next epoch."""
        self.epoch += 1
        self.records = []
        self.append(ctx, record)

    def append(self, ctx: Context, record: Any) -> None:
        """Store `record` and publish it."""
        position = self.end
        self.records.append(record)
        ctx.publish(self.name, Record(record, position))

    def serve(self, ctx: Context, subscriber: int, fetch: Fetch) -> None:
        """Send `subscriber` the records that it lacks, if there are any."""
        offset = fetch.position.offset if fetch.position.epoch == self.epoch else 0
        if offset < len(self.records):
            ctx.send(subscriber, Backlog(Position(self.epoch, offset), tuple(self.records[offset:])))

    def display_text(self, formatter: Formatter) -> str:
        return f"epoch {self.epoch}, {plural(len(self.records), 'record')}"


class Subscriber(Agent):
    """An agent that follows the topic of the agent `owner`. `poll_interval` is in µs.

    Its position is volatile, so it replays the current epoch after a crash.
    """

    display = AgentDisplay(timers={"poll": "poll interval"})

    def __init__(self, topic: str, owner: int, poll_interval: int) -> None:
        self._topic = topic
        self._owner = owner
        self._poll_interval = poll_interval
        self.position = Position()
        self._polled_position = self.position

    def apply(self, record: Any) -> None:
        """Update the agent's state with the next record of the topic."""
        raise NotImplementedError

    def after_update(self) -> None:
        """React to the new state, once all records of a message are applied."""

    def retransmit(self) -> None:
        """Resend any message that may have been lost. This is called whenever the topic is silent for an interval."""

    def on_start(self) -> None:
        self.ctx.subscribe(self._topic)
        self.fetch()
        self.ctx.set_timer("poll", self._poll_interval)

    def on_timer(self, name: Any) -> None:
        match name:
            case "poll":
                self.poll()
            case _:
                raise unknown_timer(self, name)

    def fetch(self) -> None:
        """Ask the owner for the records after the last one that was applied."""
        self.ctx.send(self._owner, Fetch(self.position))

    def poll(self) -> None:
        """Fetch if the topic has been silent, because the loss of the latest record leaves no gap to notice."""
        if self.position == self._polled_position:
            self.fetch()
            self.retransmit()
        self._polled_position = self.position
        self.ctx.set_timer("poll", self._poll_interval)

    def on_record(self, sender: int, record: Record) -> None:
        self.receive(record.position, (record.content,))

    def on_backlog(self, sender: int, backlog: Backlog) -> None:
        self.receive(backlog.position, backlog.records)

    def receive(self, start: Position, records: tuple[Any, ...]) -> None:
        """Apply those of the consecutive `records` that are new. If some are missing before `start`, fetch instead."""
        if start.epoch < self.position.epoch:
            return
        applied = self.position.offset if start.epoch == self.position.epoch else 0
        if start.offset > applied:
            self.fetch()
        elif new_records := records[applied - start.offset :]:
            self.position = Position(start.epoch, start.offset + len(records))
            for record in new_records:
                self.apply(record)
            self.after_update()


def lagging_subscriber(sim: Simulation, topic: Topic) -> str:
    """Describe the first running subscriber that lacks a record of `topic`, or return "". For liveness invariants."""
    end = topic.end
    for agent in sim.agents:
        if isinstance(agent, Subscriber) and agent.position != end and sim.lifecycle.is_alive(agent.id):
            return f"{agent.name} has not received the latest record of the {topic.name} topic"
    return ""
