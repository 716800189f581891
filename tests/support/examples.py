"""Scenario files of the kind that users write."""

from tests.support.paths import RELEASES, ROOT

COMMIT = ROOT / "docs" / "examples" / "two_phase_commit.py"
BULLY = RELEASES / "c3a8b3b4" / "scenarios" / "bully.py"

RELAY = '''\
"""A ring of runners that hand a baton on, faster than they are allowed to once `limit` is reached."""

from typing import Annotated

from swarmscope import (
    Agent, ArgSpec, CommandSpec, InvariantSpec, MetricSpec, Misbehaviour, NetworkParams, Scenario, param,
)


class Params(NetworkParams, frozen=True, kw_only=True):
    agents: Annotated[int, param("how many runners", low=2, high=1000)] = 4
    limit: Annotated[int, param("hand-overs that are allowed", low=1)] = 1_000_000
    laps: Annotated[int, param("laps to run", low=1)] = 5
    stumble: Annotated[bool, param("whether the first runner stumbles")] = False


class Runner(Agent):
    def __init__(self, params):
        self.params = params
        self.handed = 0

    def on_start(self):
        if self.id == 0:
            self.ctx.send(1, "baton")

    def on_message(self, sender, message):
        if self.params.stumble:
            raise ValueError("stumbled")
        self.handed += 1
        self.ctx.send((self.id + 1) % self.params.agents, "baton")


class Relay(Scenario):
    name = "relay"
    title = "Relay race"
    description = "How a baton goes round."
    sources = ("nobody, nowhere, 1900",)
    Params = Params
    horizon = 3600.0
    commands = (CommandSpec("cheer", (ArgSpec("runner", "agent"),), "cheer a runner", "cheer r-1"),)
    misbehaviours = (Misbehaviour("trip", "trips the next runner"),)
    metrics = (
        MetricSpec("handed", "batons handed on", theory="laps times agents"),
        MetricSpec("pace", "nobody knows", unit="s"),
    )
    invariants = (
        InvariantSpec("limit kept", "safety", "never more than `limit`", "within"),
        InvariantSpec("laps run", "liveness", "all laps are run in the end", "missing"),
    )

    def population(self):
        return [(f"r-{i + 1}", "runner") for i in range(self.params.agents)]

    def create(self, name, role):
        return Runner(self.params)

    def run_command(self, sim, name, args):
        sim.note(args[0], "cheered", {})

    def handed(self, sim):
        return sum(agent.handed for agent in sim.agents)

    def finished(self, sim):
        return "" if self.missing(sim) else "all laps are run"

    def measure(self, sim):
        return {"handed": self.handed(sim), "pace": float("nan")}

    def within(self, sim, event, memory):
        return "too many" if self.handed(sim) > self.params.limit else ""

    def missing(self, sim):
        left = self.params.laps * self.params.agents - self.handed(sim)
        return f"{left} hand-overs are missing" if left > 0 else ""
'''
