"""Chain replication (R. van Renesse and F. Schneider, OSDI 2004).

The master removes the servers that it suspects, except the last one. The paper's master never suspects a running
server. This one may, so each chain has an epoch, and reads also pass through the whole chain.
"""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Role, linearizable, liveness, param
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

HEARTBEAT = 0.2  # seconds
SUSPICION = 0.7


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.01
    servers: Annotated[int, param("number of servers", low=1, high=9)] = 3
    clients: Annotated[int, param("number of clients", low=1, high=9)] = 2
    operations: Annotated[int, param("operations per client", low=1, high=1000)] = 12
    bug: Annotated[Literal["none", "local-reads", "retry-cache", "restarts-empty"], param("the bug")] = "none"


class Ping(Message):
    pass


class Chain(Message):
    epoch: int
    servers: tuple[int, ...]


class Operation(Message):
    client: int
    number: int
    value: int | None  # None in a read


class Update(Message):
    epoch: int
    history: tuple[Operation, ...]  # ends with the operation that the tail must answer


class Result(Message):
    number: int
    value: int | None


def latest_value(history):
    return next((one.value for one in reversed(history) if one.value is not None), None)


class Master(Agent):
    durable = ("chain",)

    def __init__(self, params):
        self.suspicion, self.chain = params.scaled(SUSPICION), None

    def on_start(self):
        if self.chain is None:
            self.chain = Chain(1, tuple(self.ctx.peers("server")))
        for server in self.chain.servers:
            self.ctx.set_timer(("suspect", server), self.suspicion)

    def on_ping(self, sender, ping):
        if sender in self.chain.servers:
            self.ctx.set_timer(("suspect", sender), self.suspicion)
        self.ctx.send(sender, self.chain)

    def on_timer(self, name):
        if others := tuple(server for server in self.chain.servers if server != name[1]):
            self.chain = Chain(self.chain.epoch + 1, others)


class Server(Agent):
    durable = ("chain", "history")

    def __init__(self, params):
        self.bug, self.heartbeat = params.bug, params.scaled(HEARTBEAT)
        self.chain, self.history = Chain(0, ()), ()
        self.received = []  # the operations that this server has received from clients since it started

    def on_start(self):
        self.on_timer("ping")

    def on_restart(self):
        if self.bug == "restarts-empty":
            self.history = ()
        self.on_start()

    def on_timer(self, name):
        self.ctx.send(self.ctx.peers("master")[0], Ping())
        self.ctx.set_timer("ping", self.heartbeat)

    def on_chain(self, sender, chain):
        if chain.epoch > self.chain.epoch:
            self.chain = chain

    def on_operation(self, sender, operation):
        if self.bug == "local-reads" and operation.value is None:
            if self.chain.servers[-1:] == (self.id,):
                self.ctx.send(sender, Result(operation.number, latest_value(self.history)))
        elif self.chain.servers[:1] == (self.id,):
            if operation not in (self.received if self.bug == "retry-cache" else self.history):
                self.received.append(operation)
                self.history += (operation,)
            end = len(self.history) - self.history[::-1].index(operation)
            self.forward(Update(self.chain.epoch, self.history[:end]))

    def on_update(self, sender, update):
        if update.epoch == self.chain.epoch:
            self.history += update.history[len(self.history) :]
            self.forward(update)

    def forward(self, update):
        successors = self.chain.servers[self.chain.servers.index(self.id) + 1 :]
        if successors:
            self.ctx.send(successors[0], update)
        else:
            operation = update.history[-1]
            self.ctx.send(operation.client, Result(operation.number, latest_value(update.history)))


class Client(Agent):
    durable = ("left",)

    def __init__(self, params):
        self.bug, self.left = params.bug, params.operations
        self.retry, self.pause = params.scaled(0.3), params.scaled(0.4)
        self.chain = Chain(0, ())
        self.operation = self.sending = None

    def on_start(self):
        self.ctx.send(self.ctx.peers("master")[0], Ping())
        self.schedule_next()

    def schedule_next(self):
        if self.left:
            self.ctx.set_timer("next", self.rng.below(self.pause))

    def on_chain(self, sender, chain):
        if chain.epoch > self.chain.epoch:
            self.chain = chain

    def on_timer(self, name):
        if name == "next":
            self.left -= 1
            value = self.id * 1000 + self.left if self.rng.below(2) else None
            self.sending = Operation(self.id, self.left, value)
            self.operation = self.ctx.invoked("read" if value is None else "write", "x", value)
        else:
            self.ctx.send(self.ctx.peers("master")[0], Ping())
        if self.chain.servers:
            to_tail = self.bug == "local-reads" and self.sending.value is None
            self.ctx.send(self.chain.servers[-1 if to_tail else 0], self.sending)
        self.ctx.set_timer("retry", self.retry)

    def on_result(self, sender, result):
        if self.sending is not None and result.number == self.sending.number:
            self.ctx.returned(self.operation, result.value if self.sending.value is None else None)
            self.operation = self.sending = None
            self.ctx.cancel_timer("retry")
            self.schedule_next()


class ChainReplication(ScaledScenario):
    """Clients read and write one register through a chain of servers."""

    name = "chain-replication"
    title = "Chain replication"
    goal = "every client has finished"
    Params = Params
    roles = (Role("master", Master, 1), Role("s{}", Server, "servers"), Role("c{}", Client, "clients"))
    invariants = (linearizable(),)
    horizon = 60

    @liveness
    def all_done(self, sim):
        """Every client eventually finishes."""
        return ", ".join(one.name for one in sim.agents if isinstance(one, Client) and (one.left or one.sending))
