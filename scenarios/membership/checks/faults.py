"""Gray failures: members that keep running, but too slowly."""

from typing import Any

from msgspec import field

from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import QUEUED, Misbehaviour, world_of
from scenarios.membership.queries.run import MembershipRun

PERIODS_TO_FAILURE = 15
SLOWDOWN_PER_PERIOD = 0.5


@will("read its messages late and accuse everyone", detail="they wait `backlog` periods, while its timers fire on time")
class Overloaded(Misbehaviour):
    queue: list[tuple[int, int, Any]] = field(default_factory=list)  # due time, sender and message

    def begins(self, agent: Agent) -> None:
        self.queue.clear()  # a crash loses the queue

    def incoming(self, agent: Agent, sender: int, message: Any) -> object:
        sim: MembershipRun = world_of(agent)
        params = sim.params
        delay = params.backlog * params.period_us
        if not self.queue:
            self.wake(agent, delay)
        self.queue.append((agent.ctx.steady + delay, sender, message))
        return QUEUED

    def on_wake(self, agent: Agent) -> None:
        _, sender, message = self.queue.pop(0)
        if self.queue:
            self.wake(agent, max(0, self.queue[0][0] - agent.ctx.steady))
        agent.on_message(sender, message)

    def ends(self, agent: Agent) -> None:
        for _, sender, message in self.queue:
            agent.on_message(sender, message)


@will("reply ever more slowly, and then crash", detail="that takes 15 periods")
class Degrading(Misbehaviour):
    since: int = 0

    def begins(self, agent: Agent) -> None:
        sim: MembershipRun = world_of(agent)
        self.since = sim.now
        self.wake(agent, PERIODS_TO_FAILURE * sim.params.period_us)

    def working(self, agent: Agent, name: Any, delay: int) -> int:
        sim: MembershipRun = world_of(agent)
        periods: float = min(PERIODS_TO_FAILURE, (sim.now - self.since) / sim.params.period_us)
        return round(delay * (1 + SLOWDOWN_PER_PERIOD * periods))

    def on_wake(self, agent: Agent) -> None:
        """Crash the member. It is healthy again after a restart."""
        lifecycle = world_of(agent).lifecycle
        lifecycle.crash(agent.id)
        lifecycle.misbehave(agent.id, "honest")


OVERLOADED = Overloaded(role="member", breaks=())
MISBEHAVIOURS = (OVERLOADED, Degrading(role="member", breaks=()))
