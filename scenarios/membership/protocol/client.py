"""A client, which looks up the healthy instances of a service and sends its requests to them."""

from typing import Any

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.timers import unknown_timer
from scenarios.membership.protocol import notes
from scenarios.membership.protocol.messages import Call, Instances, Lookup, Result
from scenarios.membership.protocol.params import MembershipParams
from scenarios.membership.protocol.view import initial_service

TTL_PERIODS = 3
MIN_RATE = 1e-6  # requests per second; a lower rate counts as none


def answer_ttl(params: MembershipParams) -> int:
    """Return how long a client uses the answer to a lookup, and how long it waits for a result, in µs."""
    return TTL_PERIODS * params.period_us + round((4 * params.latency + 2 * params.work) * SECOND)


class Client(Agent):
    """An agent outside the group. It asks one member for instances in each period, and another if that one fails."""

    display = AgentDisplay(
        Field("service", "the service that it calls", lambda agent: agent.service),
        Field("registry", "the member that it sends lookups to"),
        Field("instances", "the members from the latest lookup"),
        Field("lookedUpAt", "when it sent that lookup", "asked_at"),
        Field(
            "pendingRequests",
            "requests that await a response",
            lambda agent: sum([isinstance(name, tuple) for name in agent.ctx.timers]),
        ),
        timers={
            "look_up": "next lookup",
            "call": "next request",
            "call_timed_out": lambda name, _: f"timeout of request {name[1]}",
        },
        formats={"agent": "registry instances", "time": "asked_at"},
    )

    def __init__(self, params: MembershipParams) -> None:
        self._params = params
        self._ttl = answer_ttl(params)
        self.registry = 0  # the member that it asks
        self.instances: tuple[int, ...] = ()
        self.asked_at = -1  # when it sent the lookup that `instances` answers
        self._is_answered = False  # whether the registry has named an instance in this period

    @property
    def service(self) -> str:
        """The service that the client uses."""
        return initial_service(self.id - self._params.agents, self._params.services)

    def on_start(self) -> None:
        self.look_up()
        if self._params.rate >= MIN_RATE:
            self.ctx.set_timer("call", self._params.period_us + self._draw_gap())

    def on_timer(self, name: Any) -> None:
        match name:
            case "look_up":
                self.look_up()
            case "call":
                self.call()
            case "call_timed_out", _:
                self.ctx.note(notes.RequestFailed())
            case _:
                raise unknown_timer(self, name)

    def look_up(self) -> None:
        if not self._is_answered:
            self.registry = self.rng.below(self._params.agents)
        self._is_answered = False
        self.ctx.send(self.registry, Lookup(self.service, self.ctx.steady))
        self.ctx.set_timer("look_up", self._params.period_us)

    def on_instances(self, sender: int, answer: Instances) -> None:
        if answer.asked_at <= self.asked_at or self._has_expired(answer.asked_at):
            return
        was_searching = not self.usable_instances()
        self.instances, self.asked_at = answer.members, answer.asked_at
        self._is_answered = bool(answer.members)
        if answer.members and was_searching:
            self.ctx.note(notes.Discovered(self.service, len(answer.members)))

    def _has_expired(self, asked_at: int) -> bool:
        return self.ctx.steady > asked_at + self._ttl

    def usable_instances(self) -> tuple[int, ...]:
        """Return the instances from the latest answer, or none if it has expired."""
        return () if self._has_expired(self.asked_at) else self.instances

    def call(self) -> None:
        """Send a request to a random healthy instance. Its number is the time, which stays unique across restarts."""
        self.ctx.set_timer("call", self._draw_gap())
        instances = self.usable_instances()
        if not instances:
            self.ctx.note(notes.RequestFailed())
            return
        member, number = self.rng.choice(instances), self.ctx.steady
        self.ctx.note(notes.Routed(member))
        self.ctx.send(member, Call(number, self.service))
        self.ctx.set_timer(("call_timed_out", number), self._ttl)

    def _draw_gap(self) -> int:
        """Return the µs until the next request: 0.5 to 1.5 times the mean."""
        return round((0.5 + self.rng.uniform()) * SECOND / self._params.rate)

    def on_result(self, sender: int, result: Result) -> None:
        if self.ctx.cancel_timer(("call_timed_out", result.number)):
            self.ctx.note(notes.Served())
