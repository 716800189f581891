"""Messaging patterns: request/response, acknowledged delivery, time to live, flooding and pub/sub.

These messages travel in an `Envelope`. This module sends acks, matches replies and forwards floods, before or instead
of calling the receiver's handler.
"""

from __future__ import annotations

from collections.abc import Mapping
from fnmatch import fnmatchcase
from typing import TYPE_CHECKING, Any, Literal

from msgspec import Struct
from msgspec.structs import replace

from engine.base.errors import CommunicationError
from engine.declarations.envelope import Envelope
from engine.runtime.events import KIND, TARGET, Event, Kind

if TYPE_CHECKING:
    from engine.runtime.context import Context
    from engine.simulation import Simulation

DEDUPLICATION_WINDOW = 1024  # correlation ids of acknowledged messages and floods that an agent remembers


class IncomingRequest(Struct, frozen=True):
    """A handle for replying to a request: its sender and correlation id."""

    sender: int
    correlation: int


class UnansweredRequest(Struct, frozen=True):
    """A request or an acknowledged message that has not been answered yet."""

    purpose: Literal["request", "acked"]
    to: int
    body: Any
    timeout: int
    retries: int
    backoff: float


class Retry(Struct, frozen=True):
    """The name of the retry timer of a request or an acknowledged message."""

    correlation: int


class RequestState:
    """An agent's unanswered requests and deduplication window. A crash clears both."""

    __slots__ = ("last_correlation", "seen", "waiting")

    def __init__(self) -> None:
        self.last_correlation = 0  # survives a crash, or old replies would answer new requests
        self.waiting: dict[int, UnansweredRequest] = {}
        self.seen: dict[tuple[int, int], None] = {}  # in order of arrival, so that the oldest is forgotten first

    def record_if_new(self, origin: int, correlation: int) -> bool:
        """Record the message `correlation` from `origin`. Return False if it is a duplicate."""
        key = (origin, correlation)
        if key in self.seen:
            return False
        self.seen[key] = None
        if len(self.seen) > DEDUPLICATION_WINDOW:
            del self.seen[next(iter(self.seen))]
        return True

    def clear(self) -> None:
        """Clear everything except the last correlation id."""
        self.waiting.clear()
        self.seen.clear()

    def state(self) -> tuple[Any, ...]:
        """Return the requests and the deduplication window for a checkpoint."""
        return self.last_correlation, self.waiting, list(self.seen)

    def load(self, state: tuple[Any, ...]) -> None:
        """Restore the requests and the deduplication window from a checkpoint."""
        self.last_correlation, self.waiting, seen = state
        self.seen = dict.fromkeys(seen)


class Messaging:
    """Implements the messaging patterns for one run, and holds its subscriptions."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self.topics: dict[str, dict[int, dict[str, Any]]] = {}  # topic or pattern → agent → required field values

    def _send(self, ctx: Context, to: int, envelope: Envelope) -> int:
        return self._sim.network.send(ctx, to, envelope, Kind.ENVELOPE)

    def send_expiring(self, ctx: Context, to: int, message: Any, lifetime: int) -> int:
        """Send a message that is dropped if it arrives more than `lifetime` µs from now."""
        return self._send(ctx, to, Envelope("expiring", message, expires=self._sim.now + lifetime))

    def flood(self, ctx: Context, message: Any, hops: int) -> None:
        """Start a flood over the topology."""
        ctx.requests.last_correlation += 1
        correlation = ctx.requests.last_correlation
        ctx.requests.record_if_new(ctx.id, correlation)
        envelope = Envelope("flood", message, correlation, origin=ctx.id, hops=hops - 1)
        for to in ctx.neighbours:
            self._send(ctx, to, envelope)

    def send_with_retries(
        self,
        ctx: Context,
        purpose: Literal["request", "acked"],
        to: int,
        message: Any,
        timeout: int,
        retries: int,
        backoff: float,
    ) -> int:
        """Send a request or an acknowledged message, start its retry timer and return its correlation id."""
        if timeout < 1 or retries < 0 or backoff < 1:
            raise CommunicationError("a request needs a timeout of at least 1us, no fewer than 0 retries, backoff ≥ 1")
        requests = ctx.requests
        requests.last_correlation += 1
        requests.waiting[requests.last_correlation] = UnansweredRequest(purpose, to, message, timeout, retries, backoff)
        self._send(ctx, to, Envelope(purpose, message, requests.last_correlation))
        ctx.set_timer(Retry(requests.last_correlation), timeout)
        return requests.last_correlation

    def retry(self, ctx: Context, correlation: int) -> None:
        """Resend the unanswered message `correlation` after a timeout, or give up if no retries are left."""
        waiting = ctx.requests.waiting.pop(correlation, None)
        if waiting is None:
            return
        if waiting.retries:
            longer = round(waiting.timeout * waiting.backoff)
            ctx.requests.waiting[correlation] = replace(waiting, timeout=longer, retries=waiting.retries - 1)
            self._send(ctx, waiting.to, Envelope(waiting.purpose, waiting.body, correlation))
            ctx.set_timer(Retry(correlation), longer)
            return
        agent = self._sim.agent(ctx.id)
        give_up = agent.on_no_reply if waiting.purpose == "request" else agent.on_unacknowledged
        give_up(correlation, waiting.to, waiting.body)

    def reply(self, ctx: Context, request: IncomingRequest, message: Any) -> None:
        """Answer a request."""
        self._send(ctx, request.sender, Envelope("reply", message, request.correlation))

    def subscribe(self, agent: int, topic: str, where: Mapping[str, Any] | None) -> None:
        """Subscribe `agent` to `topic`, for messages whose fields match `where`."""
        if not topic:
            raise CommunicationError("a topic needs a name")
        self.topics.setdefault(topic, {})[agent] = dict(where or {})

    def unsubscribe(self, agent: int, topic: str) -> None:
        """Remove the subscription of `agent` to `topic`."""
        self.topics.get(topic, {}).pop(agent, None)

    def unsubscribe_all(self, agent: int) -> None:
        """Remove all subscriptions of `agent`."""
        for subscribers in self.topics.values():
            subscribers.pop(agent, None)

    def publish(self, ctx: Context, topic: str, message: Any) -> int:
        """Send `message` to each matching subscriber, in id order. Return the number of receivers."""
        receivers = sorted(
            {
                agent
                for pattern, subscribers in self.topics.items()
                if pattern == topic or fnmatchcase(topic, pattern)
                for agent, where in subscribers.items()
                if agent != ctx.id and all(_read_field(message, key) == value for key, value in where.items())
            }
        )
        for agent in receivers:
            self._send(ctx, agent, Envelope("topic", message, topic=topic))
        return len(receivers)

    def deliver(self, event: Event, envelope: Envelope) -> bool:
        """Deliver an envelope to its running target. Return False if it has expired."""
        target, source = event[TARGET:KIND]
        sim = self._sim
        agent = sim.agent(target)
        ctx = agent.ctx
        body = envelope.body
        match envelope.purpose:
            case "expiring":
                if sim.now > envelope.expires:
                    return False
                agent.on_message(source, body)
            case "request":
                agent.on_request(source, body, IncomingRequest(source, envelope.correlation))
            case "reply":
                waiting = ctx.requests.waiting.get(envelope.correlation)
                if waiting is not None and waiting.to == source and waiting.purpose == "request":
                    del ctx.requests.waiting[envelope.correlation]
                    ctx.cancel_timer(Retry(envelope.correlation))
                    agent.on_reply(envelope.correlation, source, body)
            case "acked":
                self._send(ctx, source, Envelope("ack", None, envelope.correlation))
                if ctx.requests.record_if_new(source, envelope.correlation):
                    agent.on_message(source, body)
            case "ack":
                waiting = ctx.requests.waiting.get(envelope.correlation)
                if waiting is not None and waiting.to == source and waiting.purpose == "acked":
                    del ctx.requests.waiting[envelope.correlation]
                    ctx.cancel_timer(Retry(envelope.correlation))
                    agent.on_acknowledged(envelope.correlation, source, waiting.body)
            case "topic":
                agent.on_topic(envelope.topic, source, body)
            case "flood":
                if ctx.requests.record_if_new(envelope.origin, envelope.correlation):
                    if envelope.hops > 0:
                        onward = replace(envelope, hops=envelope.hops - 1)
                        for to in ctx.neighbours:
                            if to not in (source, envelope.origin):
                                self._send(ctx, to, onward)
                    agent.on_message(envelope.origin, body)
        return True

    def state(self) -> dict[str, Any]:
        """Return the subscriptions for a checkpoint."""
        return self.topics

    def load(self, state: dict[str, Any]) -> None:
        """Restore the subscriptions from a checkpoint."""
        self.topics = state


def _read_field(message: Any, name: str) -> Any:
    if isinstance(message, Mapping):
        return message.get(name)
    return getattr(message, name, None)
