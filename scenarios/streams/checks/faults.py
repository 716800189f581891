"""Faulty consumers and brokers, and the invariants that each can violate."""

from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour, world_of
from scenarios.streams.protocol.consumer import Consumer
from scenarios.streams.protocol.messages import Heartbeat, Produce
from scenarios.streams.queries.cluster import config_of

STALL_POLL_INTERVALS = 3


@will("stall on each record", detail="it needs three times max_poll_interval, and keeps sending heartbeats")
class Stalls(Misbehaviour):
    def working(self, agent: Agent, name: Any, delay: int) -> int:
        return STALL_POLL_INTERVALS * config_of(world_of(agent)).max_poll_interval


@will("commit unprocessed records", when="it lags", detail="it commits the offsets that it has fetched")
class CommitsEarly(Misbehaviour):
    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        if not (isinstance(agent, Consumer) and isinstance(message, Heartbeat)):
            return message
        return message.but(offsets={name: owned.fetch_position for name, owned in agent.partitions.items()})


@will("ack before replication", when="it leads", detail="it treats acks=all as acks=1")
class AcksEarly(Misbehaviour):
    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        return message.but(acks="1") if isinstance(message, Produce) and message.acks == "all" else message


MISBEHAVIOURS: tuple[Misbehaviour, ...] = (
    Stalls(role="consumer", breaks=()),
    CommitsEarly(role="consumer", breaks=("no-skipped-records",), shows_with="process_time=200ms"),
    AcksEarly(role="broker", breaks=("no-acknowledged-loss",), shows_with="partition crash"),
)
