"""A small protocol for the tests of declarations and of the monitor."""

from typing import Annotated, Any

from msgspec import Meta

from swarmscope import Agent, Change, Message, ProtocolSpec, Reply, Role, Scenario, Sends


class Get(Message):
    number: Annotated[int, Meta(ge=0)]
    keys: tuple[str, ...] = ()
    context: Any = None


class Value(Message):
    number: int


class Watch(Message):
    pass


class Changed(Message):
    pass


class PackedGet(Get):
    pass


class TimedValue(Value):
    time: int = 0


class Client(Agent):
    def on_value(self, sender: int, message: Value) -> None:
        pass


class Server(Agent):
    def on_get(self, sender: int, message: Get) -> None:
        self.ctx.send(sender, Value(message.number))


class Undeclared(Scenario):
    name = "store"
    title = "Store"
    roles = (Role("c{}", Client, 2), Role("s{}", Server, 1))


class Store(Undeclared):
    protocol_spec = ProtocolSpec(
        "Store",
        Sends("client", "server", Get, Watch),
        Reply(Value, to=Get, key="number"),
        Reply(Changed, to=Watch, deferred=True),
        Change(2, PackedGet, "requests are packed", replaces=Get, compatible=False),
        Change(2, TimedValue, "values have a time", replaces=Value, compatible=True),
    )


C1, C2, S1 = range(3)
