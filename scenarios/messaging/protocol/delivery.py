"""The base class of messaging agents: delivery guarantees, batching and the connection pool.

Guaranteed Delivery, Message Expiration and Idempotent Receiver follow Hohpe & Woolf 2003, chapters 4, 5 and 10. A
sender stores a message durably until it is acked, and a receiver stores the ids that it has received.
"""

from typing import Any, ClassVar

from engine.base.bounded import Recent
from engine.base.duration import MILLISECOND, SECOND
from engine.base.portable_math import power
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from engine.declarations.messages import Message
from engine.runtime.execution.upgrades import UnreadableMessage
from engine.runtime.messaging import IncomingRequest
from scenarios.common.timers import unknown_timer
from scenarios.messaging.protocol import former_names, messages, notes
from scenarios.messaging.protocol.id_bitmap import IdBitmap
from scenarios.messaging.protocol.params import MessagingParams

BATCH_DELAY_US = 50 * MILLISECOND  # the longest that a message waits for its batch to fill
REPEATED_ACKS = 3  # earlier acks that an ack of version 2 repeats


class MessagingAgent(Agent):
    """An agent that sends and receives messages. Intermediaries override `forward`."""

    durable: ClassVar[tuple[str, ...]] = ("last_number", "unacked", "received")
    display = AgentDisplay(
        Field(
            "unacked",
            "sent messages that await an ack",
            format=lambda value, formatter: messages.format_ids([id for _, id in value], formatter),
        ),
        Field("lastSequence", "the number of the last message it created", "last_number"),
        Field("receivedIds", "ids stored to recognize duplicates", "received.count"),
        Field("batched", "messages that wait for their batch", lambda agent: sum(map(len, agent.batches.values()))),
        Field("deadLetters", "messages that it has given up on", "dead_letters"),
        timers={
            "retransmit": lambda name, formatter: f"ack timeout of {messages.format_id(name[2], formatter)}",
            "flush": "batch delay for {agent}",
        },
        formats={
            "agent": "to responders late_workers last_worker connecting",
            "agent, _": "id tasks",
            "agent, _: _": "answers pending_requests queue lost_tasks lines blocks",
            "agent, agent, _: _": "unacked",
            "agent, _: agent, _": "assigned",
            "agent: _": "batches connected subscribers",
            "time": "born expires polls_until",
            "duration": "ack_timeout visibility_timeout",
        },
    )

    def __init__(self, params: MessagingParams) -> None:
        self.params = params
        self.ack_timeout = round(params.timeout * SECOND)
        self.last_number = 0  # the sequence number of the last message created
        # (next hop, id) → (message, attempts so far)
        self.unacked: dict[tuple[int, messages.Id], tuple[messages.AppMessage, int]] = {}
        self.received = IdBitmap()
        self.batches: dict[int, list[messages.AppMessage]] = {}  # by next hop; they wait to fill, or for a connection
        self.connected: Recent[int, bool] = Recent(max(1, params.pool))
        self.connecting: dict[int, int] = {}  # correlation id of a connection request → peer
        self.dead_letters = 0
        self._recent_acks: dict[int, tuple[messages.Id, ...]] = {}  # version 2: the latest ids acked to each peer

    def on_start(self) -> None:
        for to, id in self.unacked:  # left from before a crash
            self.ctx.set_timer(("retransmit", to, id), self.ack_timeout)

    def on_timer(self, name: Any) -> None:
        match name:
            case "retransmit", to, id:
                self.retransmit(to, id)
            case "flush", to:
                self.flush(to)
            case _:
                raise unknown_timer(self, name)

    # Sending

    def new_message(self, to: int, text: str, topic: str = "", *, notable: bool = False) -> messages.AppMessage:
        """Create a message. The Events pane reports it if it is `notable` or this agent's first."""
        self.last_number += 1
        ttl = round(self.params.ttl * SECOND)
        return messages.Letter(
            id=(self.id, self.last_number, 0),
            to=to,
            text=text,
            born=self.ctx.true_time,
            expires=self.ctx.now + ttl if ttl else 0,
            topic=topic,
            told=notable or self.last_number == 1,
        )

    def send_copy(self, to: int, message: messages.AppMessage) -> None:
        """Send a copy of `message` directly to `to`, one of its final receivers."""
        self.ctx.note(notes.Sent(message.id, to))
        self.send(to, message.but(to=to))

    def send(self, to: int, message: messages.AppMessage, attempts: int = 0) -> None:
        """Transmit a message and, unless delivery is at most once, wait for its ack with backoff (chapter 4)."""
        if self.params.delivery != "at-most-once":
            self.unacked[to, message.id] = message, attempts + 1
            timeout = round(self.ack_timeout * power(self.params.backoff, attempts))
            self.ctx.set_timer(("retransmit", to, message.id), timeout)
        self.add_to_batch(to, message)

    def retransmit(self, to: int, id: messages.Id) -> None:
        """Handle an ack timeout: retry, unless the message has expired or has no retries left."""
        message, attempts = self.unacked.pop((to, id))
        if message.has_expired(self.ctx.now):
            self.expire(to, message)
        elif attempts > self.params.retries:
            self.connected.pop(to, None)
            self.dead_letter(to, message, attempts)
        else:
            self.ctx.note(notes.Retried(id, to))
            self.send(to, message, attempts)

    def expire(self, to: int, message: messages.AppMessage) -> None:
        """Discard an unacked message whose time to live has passed (Message Expiration, chapter 5)."""
        self.ctx.note(notes.Expired(message.id, to, message.to))

    def dead_letter(self, to: int, message: messages.AppMessage, attempts: int) -> None:
        """Give up on a message (Dead Letter Channel, chapter 4).

        A pipeline stage returns it to the original sender instead, following the end-to-end argument.
        """
        origin = message.id[0]
        is_in_pipeline = origin != self.id and message.to not in (to, messages.ANY_RECEIVER)
        if is_in_pipeline and not isinstance(message, messages.Returned):
            self.send(origin, message.convert_to(messages.Returned))
            return
        self.dead_letters += 1
        whole_id = (origin, message.id[1], 0)  # an order that lacks a part is never delivered
        self.ctx.note(notes.GivenUp(whole_id, message.to, to, attempts, times=self.dead_letters))

    def send_to_role(self, role: str, message: messages.AppMessage, key: int = 0) -> None:
        """Send a message to the agent of `role` that `key` selects. If there is none, dead-letter the message."""
        if peers := self.ctx.peers(role):
            self.send(peers[key % len(peers)], message)
        else:
            self.dead_letter(-1, message, 0)

    def add_to_batch(self, to: int, message: messages.AppMessage) -> None:
        """Add a message to the batch for `to`, and send the batch if it is full."""
        batch = self.batches.setdefault(to, [])
        if message not in batch:
            batch.append(message)
        if len(batch) >= self.params.batch:
            self.flush(to)
        elif len(batch) == 1:
            self.ctx.set_timer(("flush", to), BATCH_DELAY_US)

    def flush(self, to: int) -> None:
        """Send the batch for `to`. With a connection pool, open a connection first if there is none."""
        if self.params.pool and not self.connected.use(to):
            if to not in self.connecting.values():
                request = self.ctx.request(
                    to, messages.Connect(), timeout=self.ack_timeout, retries=self.params.retries
                )
                self.connecting[request] = to
            return
        self.ctx.cancel_timer(("flush", to))
        if batch := self.batches.pop(to, []):
            self.ctx.note(notes.Transmission(to, len(batch)))
            self.ctx.send(to, self.pack(tuple(batch)))

    def pack(self, batch: tuple[messages.AppMessage, ...]) -> Message:
        """Return the transmission for `batch` in the format of this agent's version."""
        if self.ctx.protocol_version > 1:
            return messages.Frame(batch, messages.checksum_of(batch))
        return batch[0] if len(batch) == 1 else messages.Bundle(batch)

    def on_request(self, sender: int, message: Any, request: IncomingRequest) -> None:
        """Accept a connection request."""
        self.ctx.reply(request, messages.Connect())

    def on_reply(self, correlation: int, sender: int, message: Any) -> None:
        """Add a new connection to the pool. A full pool closes its least recently used one."""
        if self.connecting.pop(correlation, None) is not None:
            self.connected.put(sender, True)
            self.ctx.note(notes.Connected(sender))
            self.flush(sender)

    def on_no_reply(self, correlation: int, to: int, message: Any) -> None:
        """Drop the batch of a failed connection. Unacked messages are retried by their own timers."""
        self.connecting.pop(correlation, None)
        self.batches.pop(to, None)

    # Receiving

    def on_bundle(self, sender: int, bundle: messages.Bundle) -> None:
        for message in bundle.letters:
            self.on_message(sender, message)

    def on_frame(self, sender: int, frame: messages.Frame) -> None:
        """Unpack a frame. One that is unreadable or corrupt gets no ack, so the sender retries its messages."""
        if self.ctx.protocol_version < 2:
            self.ctx.note(UnreadableMessage(sender, "frame"))
        elif frame.checksum == messages.checksum_of(frame.letters):
            self.on_bundle(sender, frame)

    def on_letter(self, sender: int, message: messages.AppMessage) -> None:
        """Ack a message, then deliver or forward it."""
        if not self.is_acceptable(message) or not self.has_room(message):
            return
        if self.params.delivery != "at-most-once":
            self.send_ack(sender, message.id)
        if self.record_and_deduplicate(message) and message.to != self.id:
            self.forward(message)

    def send_ack(self, to: int, id: messages.Id) -> None:
        """Ack a message. Version 2 repeats its previous acks, so that a lost ack rarely causes a retry."""
        if self.ctx.protocol_version < 2:
            self.ctx.send(to, messages.Receipt(id))
            return
        earlier = self._recent_acks.get(to, ())
        self._recent_acks[to] = (*earlier, id)[-REPEATED_ACKS:]
        self.ctx.send(to, messages.ReceiptV2(id, earlier))

    def is_acceptable(self, message: messages.AppMessage) -> bool:
        """Return whether a message is valid and has not expired. Other messages are dropped without an ack."""
        if not message.is_valid(self.ctx.true_time, self.ctx.agents_so_far):
            return False
        if not message.has_expired(self.ctx.now):
            return True
        if self.params.delivery == "at-most-once":
            self.ctx.note(notes.Expired(message.id, self.id, message.to))
        return False

    def has_room(self, message: messages.AppMessage) -> bool:
        """Return whether the agent can store `message`. If not, it sends no ack, which gives back-pressure."""
        return True

    def record_and_deduplicate(self, message: messages.AppMessage) -> bool:
        """Record a message's id and return whether to process it (Idempotent Receiver, chapter 10).

        Intermediaries forward each message only once, whatever the delivery guarantee.
        """
        is_new = self.received.add(message.id)
        if message.to != self.id:
            return is_new
        should_process = is_new or self.params.delivery == "at-least-once"
        if is_new:
            self.ctx.note(notes.Delivered(message, self.id, message.id[0]))
        else:
            self.ctx.note(notes.Duplicate(message.id, self.id, should_process))
        return should_process

    def forward(self, message: messages.AppMessage) -> None:
        """Pass on a message that is addressed to another agent."""

    def on_receipt(self, sender: int, receipt: messages.Receipt) -> None:
        self.mark_acked(sender, receipt.id)

    def on_receipt_v2(self, sender: int, receipt: messages.ReceiptV2) -> None:
        self.on_receipt(sender, receipt)
        if self.ctx.protocol_version > 1:
            for id in receipt.earlier:
                self.mark_acked(sender, id)

    def mark_acked(self, to: int, id: messages.Id) -> None:
        """Stop retrying a message."""
        if self.unacked.pop((to, id), None) is not None:
            self.ctx.cancel_timer(("retransmit", to, id))

    renamed_attributes = former_names.MESSAGING_AGENT
