"""The multi-writer register of Attiya, Bar-Noy and Dolev."""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Role, linearizable, liveness, param
from tests.bugs.textbook.scaling import ScaledParams, ScaledScenario


class Params(ScaledParams, frozen=True, kw_only=True):
    replicas: Annotated[int, param("number of replicas", low=1, high=9)] = 3
    clients: Annotated[int, param("number of clients", low=1, high=9)] = 2
    operations: Annotated[int, param("operations per client", low=1, high=1000)] = 10
    bug: Annotated[Literal["none", "no-write-back", "counts-twice", "reuses-tag"], param("the bug")] = "none"


class Query(Message):
    request: int


class Value(Message):
    request: int
    tag: tuple[int, int, int]
    value: int | None


class Update(Message):
    request: int
    tag: tuple[int, int, int]
    value: int | None


class Ack(Message):
    request: int


class Replica(Agent):
    durable = ("tag", "value")

    def __init__(self, params):
        self.tag, self.value = (0, 0, 0), None

    def on_query(self, sender, query):
        self.ctx.send(sender, Value(query.request, self.tag, self.value))

    def on_update(self, sender, update):
        if update.tag > self.tag:
            self.tag, self.value = update.tag, update.value
        self.ctx.send(sender, Ack(update.request))


class Client(Agent):
    durable = ("request", "left")

    def __init__(self, params):
        self.bug, self.left, self.request = params.bug, params.operations, 0
        self.operation = self.sending = self.writing = None
        self.answers, self.best = [], None
        self.retry, self.pause = params.scaled(0.5), params.scaled(0.3)

    def on_start(self):
        if self.left:
            self.ctx.set_timer("next", self.rng.below(self.pause))

    def on_timer(self, name):
        if name == "next":
            self.left -= 1
            self.writing = self.id * 100 + self.left if self.rng.below(2) else None
            self.operation = self.ctx.invoked("write" if self.writing else "read", "x", self.writing)
            self.best = None
            self.phase(Query(self.request + 1))
        else:
            self.transmit()

    def phase(self, message):
        self.request, self.sending, self.answers = message.request, message, []
        self.transmit()

    def transmit(self):
        for replica in self.ctx.peers("replica"):
            if replica not in self.answers:
                self.ctx.send(replica, self.sending)
        self.ctx.set_timer("retry", self.retry)

    def has_quorum(self, sender):
        if sender not in self.answers or self.bug == "counts-twice":
            self.answers.append(sender)
        return len(self.answers) > len(self.ctx.peers("replica")) // 2

    def on_value(self, sender, reply):
        if self.sending is None or reply.request != self.request:
            return
        if self.best is None or reply.tag > self.best.tag:
            self.best = reply
        if not self.has_quorum(sender):
            return
        if self.writing:
            # The request number tells this write from one that a crash interrupted.
            tag = (self.best.tag[0] + 1, self.id, 0 if self.bug == "reuses-tag" else self.request)
            self.phase(Update(self.request + 1, tag, self.writing))
        elif self.bug == "no-write-back":
            self.finish()
        else:
            self.phase(Update(self.request + 1, self.best.tag, self.best.value))

    def on_ack(self, sender, ack):
        if self.sending is not None and ack.request == self.request and self.has_quorum(sender):
            self.finish()

    def finish(self):
        self.ctx.returned(self.operation, None if self.writing else self.best.value)
        self.operation = self.sending = None
        self.ctx.cancel_timer("retry")
        self.on_start()


class Abd(ScaledScenario):
    """Clients read and write one register through majorities of replicas."""

    name = "abd"
    title = "ABD register"
    goal = "every client has finished"
    Params = Params
    roles = (Role("r{}", Replica, "replicas"), Role("c{}", Client, "clients"))
    invariants = (linearizable(),)
    unsafe = ("leave", "join")  # the paper has a fixed set of replicas

    @liveness
    def all_done(self, sim):
        """Every client eventually finishes."""
        return ", ".join(one.name for one in sim.agents if isinstance(one, Client) and (one.left or one.sending))
