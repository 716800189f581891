"""A transactional outbox with a polling publisher and an idempotent consumer (C. Richardson, "Microservices Patterns").

A row gets its id when it is inserted, and becomes visible when its transaction commits. The relay claims rows,
publishes them, and deletes them once the consumer has acknowledged them.
"""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Note, Role, liveness, param, safety
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

POLL = 5  # seconds
CLAIM = 30
RETENTION = 120  # of the inbox, with the bug inbox-expires


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.02
    services: Annotated[int, param("number of services", low=1, high=9)] = 2
    orders: Annotated[int, param("orders per service", low=1, high=1000)] = 6
    bug: Annotated[Literal["none", "polls-by-id", "claim-never-expires", "inbox-expires"], param("the bug")] = "none"


class Insert(Message):
    order: str


class Inserted(Message):
    order: str


class Commit(Message):
    order: str


class Committed(Message):
    order: str


class Poll(Message):
    pass


class Claimed(Message):
    orders: tuple[str, ...]


class Publish(Message):
    order: str


class Ack(Message):
    order: str


class Delete(Message):
    order: str


class Shipped(Note):
    order: str
    event_text = "{who} shipped {order}."


class Service(Agent):
    durable = ("left",)

    def __init__(self, params):
        self.left, self.retry, self.pause = params.orders, params.scaled(2), params.scaled(20)

    def order(self):
        return f"{self.name}-{self.left}"

    def on_start(self):
        if self.left:
            self.ctx.set_timer("insert", self.rng.below(self.pause))

    def on_timer(self, name):
        self.ctx.send(self.ctx.peers("database")[0], Insert(self.order()))
        self.ctx.set_timer("insert", self.retry)

    def on_inserted(self, sender, inserted):
        self.ctx.send(sender, Commit(inserted.order))

    def on_committed(self, sender, committed):
        if committed.order == self.order():
            self.left -= 1
            self.ctx.cancel_timer("insert")
            self.on_start()


class Database(Agent):
    durable = ("ids", "committed", "outbox", "cursor")

    def __init__(self, params):
        self.bug, self.claim = params.bug, params.scaled(CLAIM)
        self.ids = {}  # the row id of each order that was ever inserted
        self.committed = []
        self.outbox = {}  # when the claim on each visible row expires; None before its first claim
        self.cursor = 0  # the highest row id that was claimed

    def on_insert(self, sender, insert):
        self.ids.setdefault(insert.order, len(self.ids) + 1)
        self.ctx.send(sender, Inserted(insert.order))

    def on_commit(self, sender, commit):
        if commit.order not in self.committed:
            self.committed.append(commit.order)
            self.outbox[commit.order] = None
        self.ctx.send(sender, Committed(commit.order))

    def is_due(self, order):
        if self.outbox[order] is None:
            return self.bug != "polls-by-id" or self.ids[order] > self.cursor
        return self.bug != "claim-never-expires" and self.outbox[order] <= self.ctx.steady

    def on_poll(self, sender, poll):
        due = tuple(filter(self.is_due, self.outbox))
        for order in due:
            self.outbox[order] = self.ctx.steady + self.claim
            self.cursor = max(self.cursor, self.ids[order])
        self.ctx.send(sender, Claimed(due))

    def on_delete(self, sender, delete):
        self.outbox.pop(delete.order, None)


class Relay(Agent):
    def __init__(self, params):
        self.interval = params.scaled(POLL)

    def on_start(self):
        self.ctx.set_timer("poll", self.interval)

    def on_timer(self, name):
        self.ctx.send(self.ctx.peers("database")[0], Poll())
        self.on_start()

    def on_claimed(self, sender, claimed):
        for order in claimed.orders:
            self.ctx.send(self.ctx.peers("consumer")[0], Publish(order))

    def on_ack(self, sender, ack):
        self.ctx.send(self.ctx.peers("database")[0], Delete(ack.order))


class Consumer(Agent):
    durable = ("inbox",)

    def __init__(self, params):
        self.bug, self.retention = params.bug, params.scaled(RETENTION)
        self.inbox = {}  # when each order was shipped

    def on_publish(self, sender, publish):
        if self.bug == "inbox-expires":
            self.inbox = {order: time for order, time in self.inbox.items() if self.ctx.now < time + self.retention}
        if publish.order not in self.inbox:
            self.inbox[publish.order] = self.ctx.now
            self.ctx.note(Shipped(publish.order))
        self.ctx.send(sender, Ack(publish.order))


class Outbox(ScaledScenario):
    """Services commit orders to an outbox, and a relay publishes them to a consumer."""

    name = "outbox"
    title = "Transactional outbox"
    goal = "every order is published"
    Params = Params
    roles = (
        Role("database", Database, 1),
        Role("relay", Relay, 1),
        Role("consumer", Consumer, 1),
        Role("s{}", Service, "services"),
    )
    horizon = 1800

    @safety(Shipped)
    def at_most_once(self, sim, noted, memory):
        """No order is shipped twice."""
        times = memory[noted.data.order] = memory.get(noted.data.order, 0) + 1
        return "" if times == 1 else f"{noted.data.order} was shipped {times} times"

    @liveness
    def all_published(self, sim):
        """Every order is eventually committed, published and deleted from the outbox."""
        services = [one.name for one in sim.agents if isinstance(one, Service) and one.left]
        rows = [order for one in sim.agents if isinstance(one, Database) for order in one.outbox]
        return ", ".join(services + rows)
