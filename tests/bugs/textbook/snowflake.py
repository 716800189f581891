"""Snowflake ids (R. King, "Announcing Snowflake", 2010): a timestamp, the worker's number and a sequence number.

The original waits while its clock is behind its latest id, or the sequence numbers are used up. This worker
continues from its latest timestamp instead, so a clock that is set back does not stop it.
"""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Note, Role, liveness, param, safety
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

TICK = 0.01  # seconds per timestamp
SEQUENCE_NUMBERS = 8  # per timestamp


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.002
    workers: Annotated[int, param("number of workers", low=1, high=9)] = 2
    clients: Annotated[int, param("number of clients", low=1, high=9)] = 2
    ids: Annotated[int, param("ids per client", low=1, high=1000)] = 40
    bug: Annotated[Literal["none", "trusts-clock", "forgets-timestamp", "sequence-wraps"], param("the bug")] = "none"


class GetId(Message):
    request: int


class NewId(Message):
    request: int
    value: str


class Received(Note):
    value: str
    event_text = "{who} received the id {value}."


class Worker(Agent):
    durable = ("timestamp", "sequence")

    def __init__(self, params):
        self.bug, self.tick = params.bug, params.scaled(TICK)
        self.timestamp = self.sequence = 0  # of the latest id

    def on_restart(self):
        if self.bug == "forgets-timestamp":
            self.timestamp = self.sequence = 0

    def on_get_id(self, sender, get):
        now = self.ctx.now // self.tick
        if now > self.timestamp or (now < self.timestamp and self.bug == "trusts-clock"):
            self.timestamp, self.sequence = now, 0
        else:
            self.sequence = (self.sequence + 1) % SEQUENCE_NUMBERS
            if self.sequence == 0 and self.bug != "sequence-wraps":
                self.timestamp += 1
        self.ctx.send(sender, NewId(get.request, f"{self.timestamp}.{self.id}.{self.sequence}"))


class Client(Agent):
    durable = ("left",)

    def __init__(self, params):
        self.left, self.retry, self.pause = params.ids, params.scaled(0.025), params.scaled(0.015)

    def on_start(self):
        if self.left:
            self.ctx.set_timer("request", self.rng.below(self.pause))

    def on_timer(self, name):
        self.ctx.send(self.rng.choice(self.ctx.peers("worker")), GetId(self.left))
        self.ctx.set_timer("request", self.retry)

    def on_new_id(self, sender, new):
        if new.request == self.left:
            self.left -= 1
            self.ctx.note(Received(new.value))
            self.ctx.cancel_timer("request")
            self.on_start()


class Snowflake(ScaledScenario):
    """Workers issue unique ids without coordination."""

    name = "snowflake"
    title = "Snowflake ids"
    goal = "every client has its ids"
    Params = Params
    roles = (Role("w{}", Worker, "workers"), Role("c{}", Client, "clients"))
    horizon = 10

    @safety(Received)
    def unique(self, sim, noted, memory):
        """No id is received twice."""
        times = memory[noted.data.value] = memory.get(noted.data.value, 0) + 1
        return "" if times == 1 else f"the id {noted.data.value} was received {times} times"

    @liveness
    def all_done(self, sim):
        """Every client eventually has its ids."""
        return ", ".join(one.name for one in sim.agents if isinstance(one, Client) and one.left)
