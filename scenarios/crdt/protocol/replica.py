"""A replica, and the three ways to synchronize it: by state, by delta and by operation.

Every `interval`, a replica contacts up to three of its neighbours in turn, and sends what they have not acknowledged.
This repairs losses and relays updates on any topology. `sync` selects the message:

- `state` is the whole state. Merging is commutative, associative and idempotent, so order and duplicates do not matter.
- `delta` is the join of the unacknowledged deltas, which are small states (Almeida et al. 2018).
- `op` is a list of operations, which are also broadcast at once. The receiver drops duplicates, and holds an operation
  back until it has all that its vector clock names.

A replica buffers up to 256 deltas or operations, and loses them in a crash. A neighbour that needs older ones gets the
whole state.

`bytes_sent` compares the three modes. Deltas and operations save the most when the state is large, as with `rga`.
`metadata_bytes` measures the stored state, which has the same form in every mode.
"""

from collections.abc import Hashable, Mapping
from typing import Any

from engine.base.duration import NEVER, SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from engine.protocols.clocks import VectorClock
from scenarios.crdt.protocol import messages as m
from scenarios.crdt.protocol import notes
from scenarios.crdt.protocol.buffer import MAX_BUFFERED, SendBuffer
from scenarios.crdt.protocol.clocks import Clock, ahead_of, includes
from scenarios.crdt.protocol.datatypes.base import Operation, Payload, Request
from scenarios.crdt.protocol.params import PAYLOADS, CrdtParams
from scenarios.crdt.protocol.workload import random_request

FANOUT = 3  # neighbours per anti-entropy round
SYNC_TIMER, UPDATE_TIMER = "sync", "update"


class Replica(Agent):
    """A state-based replica. It accepts every update at once, and periodically sends its state to its neighbours."""

    durable = ("payload", "clock")
    display = AgentDisplay(
        Field("value", "what a read at this replica returns"),
        Field("clock", "the updates that it has from each replica"),
        Field("ownUpdates", "the updates that were made here", lambda agent: agent.clock.get(agent.id, 0)),
        Field("allUpdates", "the updates that its state includes", lambda agent: sum(agent.clock.values())),
        Field(
            "laggingPeers",
            "neighbours whose last ack lacks updates",
            lambda agent: [peer for peer, clock in agent.acknowledged.items() if not includes(clock, agent.clock)],
            "agent",
        ),
        timers={SYNC_TIMER: "anti-entropy round", UPDATE_TIMER: "next local update"},
        formats={
            "agent": "origin replica",
            "agent: _": "clock increments decrements contiguous",
        },
    )

    def __init__(self, params: CrdtParams) -> None:
        self._interval = round(params.interval * SECOND)
        self._rate = params.rate / params.replicas
        self._next_neighbour = 0
        self.payload: Payload = PAYLOADS[params.type]()
        self.value = self.payload.text()
        self.clock: VectorClock[int] = VectorClock()
        self.acknowledged: dict[int, Clock] = {}  # the latest clock received from each neighbour

    def on_start(self) -> None:
        self.value = self.payload.text()
        self._next_neighbour = self.rng.below(self.ctx.agents_so_far)
        self.ctx.set_timer(SYNC_TIMER, 1 + self.rng.below(self._interval))
        self._schedule_update()

    def on_reseed(self) -> None:
        self._schedule_update()

    def on_timer(self, name: Hashable) -> None:
        if name == SYNC_TIMER:
            self.synchronize()
            self.ctx.set_timer(SYNC_TIMER, self._interval)
        elif not self.ctx.is_enough:
            self.update(random_request(self.payload, self.rng))
            self._schedule_update()

    def _schedule_update(self) -> None:
        if self._rate and (delay := self.rng.exponential(SECOND / self._rate)) < NEVER // 2:
            self.ctx.set_timer(UPDATE_TIMER, 1 + round(delay))

    # Local updates

    def update(self, request: Request) -> None:
        """Apply a valid `request` locally, without waiting for any other replica."""
        operation = self.payload.prepare(request, self.id, self.ctx.now)
        self.payload.apply(operation)
        self.clock.tick(self.id)
        self.value = self.payload.text()
        self.ctx.note(notes.Updated(request, operation, self.value))
        self.propagate(operation)

    def propagate(self, operation: Operation) -> None:
        """Pass on a local update. The state has it already, and the next anti-entropy round sends that."""

    # Anti-entropy

    def synchronize(self) -> None:
        """Send the next few neighbours what they have not acknowledged. This also repairs any loss."""
        neighbours = self.ctx.neighbours
        if len(neighbours) > FANOUT:
            first = self._next_neighbour
            self._next_neighbour = (first + FANOUT) % len(neighbours)
            neighbours = [neighbours[(first + offset) % len(neighbours)] for offset in range(FANOUT)]
        behind = {}
        for neighbour in neighbours:
            known = self.acknowledged.get(neighbour, {})
            if known != self.clock and not includes(known, self.clock):
                behind[neighbour] = known
        if behind:
            self.send_changes(behind)

    def send_changes(self, behind: Mapping[int, Clock]) -> None:
        """Bring the neighbours in `behind` up to date. It has the clock that each of them has acknowledged."""
        state = self.whole_state()
        for neighbour in behind:
            self.ctx.send(neighbour, state)

    def whole_state(self) -> m.State:
        """Return a message with a copy of the state. Receivers do not modify it, so they can share one."""
        return m.State(self.clock.copy(), self.payload.copy())

    def on_state(self, sender: int, state: m.State) -> None:
        if not includes(self.clock, state.clock):
            self.merge(sender, state.payload, state.clock)
        self.acknowledge(sender, state.clock)

    def merge(self, sender: int, payload: Payload, clock: Clock) -> None:
        """Join a state or a delta, after which this replica has all updates that `clock` counts."""
        before = self.clock.copy()
        self.payload.merge(payload)
        self.clock.merge(clock)
        self.report_merge(sender, before)

    def report_merge(self, sender: int, before: Clock) -> None:
        """Read the new value, and note that updates from `sender` have advanced the clock from `before`."""
        old_value, self.value = self.value, self.payload.text()
        self.ctx.note(notes.Merged(sender, before, old_value, self.value))

    def acknowledge(self, sender: int, clock: Clock) -> None:
        """Answer a message that carried the clock of `sender`."""
        self.acknowledged[sender] = clock
        self.ctx.send(sender, m.Ack(self.clock.copy()))

    def on_ack(self, sender: int, ack: m.Ack) -> None:
        # A delayed ack is still true, because clocks are durable and only grow. At worst, it causes a retransmission.
        self.acknowledged[sender] = ack.clock


class BufferingReplica(Replica):
    """A replica that sends only recent changes. A neighbour that needs older ones gets the whole state."""

    display = AgentDisplay(
        *Replica.display.fields,
        Field("sendBuffer", "recent changes kept for the neighbours", "buffer.changes", count=True),
    )

    def __init__(self, params: CrdtParams) -> None:
        super().__init__(params)
        self.buffer: SendBuffer[Any] = SendBuffer()

    def on_restart(self) -> None:
        self.buffer.discarded.merge(self.clock)  # the buffer is volatile
        super().on_restart()

    def synchronize(self) -> None:
        if self.buffer.changes:
            self.buffer.discard_acknowledged([self.acknowledged.get(other, {}) for other in self.ctx.neighbours])
        super().synchronize()

    def send_changes(self, behind: Mapping[int, Clock]) -> None:
        for neighbour, known in behind.items():
            changes = self.buffer.since(known)
            self.ctx.send(neighbour, self.whole_state() if changes is None else self.pack(changes))

    def pack(self, changes: list[Any]) -> m.Delta | m.Operations:
        """Return the message for some of the buffered changes."""
        raise NotImplementedError

    def on_state(self, sender: int, state: m.State) -> None:
        self.buffer.discarded.merge(ahead_of(state.clock, self.clock))  # these updates bypass the buffer
        super().on_state(sender, state)


class DeltaReplica(BufferingReplica):
    """A delta-state replica (Almeida et al. 2018).

    It sends a neighbour the join of all deltas that the neighbour has not acknowledged. No delta can therefore arrive
    without its predecessors, which gives causal consistency.
    """

    def propagate(self, operation: Operation) -> None:
        self.buffer.append({self.id: self.clock[self.id]}, self.payload.delta(operation))

    def pack(self, changes: list[Payload]) -> m.Delta:
        if len(changes) == 1:
            return m.Delta(self.clock.copy(), changes[0])  # a buffered delta is never modified
        joined = type(self.payload)()
        for delta in changes:
            joined.merge(delta)
        return m.Delta(self.clock.copy(), joined)

    def on_delta(self, sender: int, delta: m.Delta) -> None:
        if advanced := ahead_of(delta.clock, self.clock):
            # Relay only the new part. Otherwise deltas grow with every hop, until they are as large as the state.
            self.buffer.append(advanced, self.payload.new_part(delta.payload))
            self.merge(sender, delta.payload, delta.clock)
        self.acknowledge(sender, delta.clock)


class OperationReplica(BufferingReplica):
    """An operation-based replica. Causal broadcast (Birman et al. 1991) delivers each operation once, in causal order.

    Anti-entropy makes the broadcast reliable: it retransmits and relays operations, whichever replica made them.
    """

    display = AgentDisplay(
        *BufferingReplica.display.fields,
        Field("heldBack", "operations that await their predecessors", "held_back", count=True),
    )

    def __init__(self, params: CrdtParams) -> None:
        super().__init__(params)
        self.held_back: dict[tuple[int, int], m.StampedOperation] = {}  # by origin and its entry in the clock

    def propagate(self, operation: Operation) -> None:
        stamped = m.StampedOperation(self.id, self.clock.copy(), operation)
        self.buffer.append({self.id: self.clock[self.id]}, stamped)
        self.ctx.send_neighbours(self.pack([stamped]))

    def pack(self, changes: list[m.StampedOperation]) -> m.Operations:
        return m.Operations(self.clock.copy(), tuple(changes))

    def on_operations(self, sender: int, message: m.Operations) -> None:
        for stamped in message.operations:
            if self.is_duplicate(stamped):
                continue
            if self.is_ready(stamped):
                self.deliver(sender, stamped)
            else:
                self.hold_back(stamped)
        self.deliver_held_back()
        self.acknowledge(sender, message.clock)

    def on_state(self, sender: int, state: m.State) -> None:
        super().on_state(sender, state)
        self.deliver_held_back()

    def is_duplicate(self, stamped: m.StampedOperation) -> bool:
        """Return whether this replica has applied the operation."""
        return stamped.clock[stamped.origin] <= self.clock.get(stamped.origin, 0)

    def is_ready(self, stamped: m.StampedOperation) -> bool:
        """Return whether the operation is the only update in its clock that this replica lacks."""
        return ahead_of(stamped.clock, self.clock) == {stamped.origin: self.clock.get(stamped.origin, 0) + 1}

    def deliver(self, sender: int, stamped: m.StampedOperation) -> None:
        """Apply an operation that is ready, and keep it for the neighbours."""
        before = self.clock.copy()
        self.payload.apply(stamped.operation)
        self.clock.tick(stamped.origin)
        self.buffer.append({stamped.origin: self.clock[stamped.origin]}, stamped)
        self.report_merge(sender, before)

    def hold_back(self, stamped: m.StampedOperation) -> None:
        """Keep an operation until its predecessors arrive. If too many wait, drop it; it will be retransmitted."""
        key = stamped.origin, stamped.clock[stamped.origin]
        if key not in self.held_back and len(self.held_back) < MAX_BUFFERED:
            self.held_back[key] = stamped
            self.ctx.note(notes.HeldBack(*key))

    def deliver_held_back(self) -> None:
        """Deliver the operations that have become ready, and drop those that have arrived in another way."""
        if not self.held_back:
            return
        # An operation's clock has a greater sum than those of its predecessors, so one pass in this order is enough.
        for key, stamped in sorted(self.held_back.items(), key=lambda item: sum(item[1].clock.values())):
            if self.is_ready(stamped):
                self.deliver(stamped.origin, stamped)
            if self.is_duplicate(stamped):
                del self.held_back[key]


REPLICAS: Mapping[str, type[Replica]] = {"state": Replica, "delta": DeltaReplica, "op": OperationReplica}
"""The replica class for each value of the parameter `sync`."""
