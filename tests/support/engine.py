"""Small scenarios for engine tests: puppets that follow instructions, and bees that generate random activity."""

from collections.abc import Hashable, Iterator, Mapping, Sequence
from typing import Annotated, Any

from msgspec import Struct

from engine.base.commands.specs import ArgSpec, CommandSpec
from engine.base.errors import CommandError
from engine.declarations.agent import Agent
from engine.declarations.decorators import Experiment, InvariantSpec, MetricSpec, hears
from engine.declarations.misbehaviour import Misbehaviour
from engine.declarations.params import NetworkParams, param
from engine.declarations.scenario import Scenario
from engine.runtime.checkpoints.encoding import Checkpoint, to_chunks
from engine.runtime.events import IN_FLIGHT, Event, Kind
from engine.runtime.messaging import IncomingRequest
from engine.runtime.trace.trace import Noted, TraceEvent
from engine.simulation import Simulation
from engine.views.causal_chains import causal_chain

MS = 1_000
S = 1_000_000


class Do(Struct, frozen=True):
    """A message that makes a puppet call methods of its context in order. Each call is (name, *arguments)."""

    calls: tuple[tuple[Any, ...], ...]


class Parcel(Struct, frozen=True):
    """A message with typed fields, and a size in bytes for links of limited bandwidth."""

    size: int = 100
    label: str = "plain"


class Puppet(Agent):
    """An agent that logs every event and executes `Do` messages. `fame` is durable, and `log` is not."""

    durable = ("fame",)

    def __init__(self) -> None:
        self.log: list[tuple[Any, ...]] = []  # (time in µs, what, …)
        self.fame = 0
        self.deaf_to: tuple[Any, ...] = ()  # messages that make it raise

    def write(self, what: str, *details: Any) -> None:
        self.log.append((self.ctx.calendar.now, what, *details))

    def on_start(self) -> None:
        self.write("start")

    def on_message(self, sender: int, message: Any) -> None:
        self.write("message", sender, message)
        if message == "stumble":
            raise ValueError("stumbled")
        if message == "interrupt":
            raise KeyboardInterrupt
        if message == "fame":
            self.fame += 1
        if isinstance(message, Do):
            for name, *arguments in message.calls:
                options = arguments.pop() if arguments and isinstance(arguments[-1], dict) else {}
                getattr(self.ctx, name)(*arguments, **options)

    def on_timer(self, name: Hashable) -> None:
        self.write("timer", name)
        if name == "stumble":
            raise RuntimeError("stumbled over a timer")

    def on_crash(self) -> None:
        self.write("crash")
        if self.fame < 0:
            raise ValueError("infamous")

    def on_restart(self) -> None:
        self.write("restart")
        if self.fame > 100:
            raise ValueError("too famous")

    def on_misbehave(self, mode: str) -> None:
        self.write("misbehave", mode)

    def on_request(self, sender: int, message: Any, request: IncomingRequest) -> None:
        self.write("request", sender, message, request.correlation)
        if message != "ignore":
            self.ctx.reply(request, f"re: {message}")

    def on_reply(self, correlation: int, sender: int, message: Any) -> None:
        self.write("reply", correlation, sender, message)

    def on_no_reply(self, correlation: int, to: int, message: Any) -> None:
        self.write("no reply", correlation, to, message)

    def on_acknowledged(self, correlation: int, to: int, message: Any) -> None:
        self.write("acknowledged", correlation, to, message)

    def on_unacknowledged(self, correlation: int, to: int, message: Any) -> None:
        self.write("unacknowledged", correlation, to, message)

    def on_topic(self, topic: str, sender: int, message: Any) -> None:
        self.write("topic", topic, sender, message)


class PuppetParams(NetworkParams, frozen=True, kw_only=True):
    agents: Annotated[int, param("how many puppets", low=2, high=1000)] = 3
    extras: Annotated[int, param("how many of them are extras", low=0, high=1000)] = 0


class PuppetScenario(Scenario):
    """Puppets p-1, p-2, … and extras x-1, …, which stay idle until a test sends them something."""

    name = "theatre"
    title = "Puppet theatre"
    description = "Nothing moves by itself."
    sources = ("nobody, nowhere, 1900",)
    Params = PuppetParams
    horizon = 10.0
    commands = (
        CommandSpec("tell", (ArgSpec("puppet", "agent"), ArgSpec("what", "text")), "have a puppet hear something"),
        CommandSpec(
            "drill",
            (ArgSpec("who", "who"), ArgSpec("pause", "duration"), ArgSpec("times", "int", optional=True)),
            "set timers",
        ),
        CommandSpec(
            "send", (ArgSpec("from", "agent"), ArgSpec("to", "agent"), ArgSpec("what", "text")), "have a message sent"
        ),
        CommandSpec(
            "parcel",
            (ArgSpec("from", "agent"), ArgSpec("to", "agent"), ArgSpec("size", "int"), ArgSpec("count", "int")),
            "have parcels sent",
        ),
    )
    misbehaviours = (Misbehaviour("liar", "tells lies"), Misbehaviour("mute", "says nothing"))
    metrics = (MetricSpec("fame", "total fame"), MetricSpec("nothing", "has no value", unit="s"))
    invariants = (
        InvariantSpec("no scandal", "safety", "nobody makes a scandal", "scandal", on="scandal"),
        InvariantSpec("somebody famous", "liveness", "in the end somebody is famous", "unknown"),
    )
    experiments = (Experiment("fall", "Let one fall", "watch it lie", {"agents": 2}, "at 1s crash p-1"),)

    def population(self) -> Sequence[tuple[str, str]]:
        puppets = self.params.agents - self.params.extras
        return [(f"p-{i + 1}", "puppet") for i in range(puppets)] + [
            (f"x-{i + 1}", "extra") for i in range(self.params.extras)
        ]

    def create(self, name: str, role: str) -> Agent:
        return Puppet()

    def next_name(self, role: str, number: int) -> str:
        return f"{'x' if role == 'extra' else 'p'}-{number}"

    def run_command(self, sim: Simulation, name: str, args: Sequence[Any]) -> None:
        if name == "tell":
            if args[1] == "forbidden":
                raise CommandError("that may not be said; say something else")
            puppet(sim, args[0]).on_message(args[0], args[1])
        elif name == "send":
            sim.agent(args[0]).ctx.send(args[1], args[2])
        elif name == "parcel":
            for number in range(args[3]):
                sim.agent(args[0]).ctx.send(args[1], Parcel(args[2], f"parcel {number + 1}"))
        else:
            for agent in args[0]:
                for number in range(args[2] if len(args) > 2 else 1):
                    sim.agent(agent).ctx.set_timer(f"drill {number}", args[1] * (number + 1))

    def measure(self, sim: Simulation) -> dict[str, Any]:
        return {"fame": sum(puppet(sim, agent).fame for agent in sim.present()), "nothing": None}

    def scandal(self, sim: Simulation, note: Noted, memory: dict[Any, Any]) -> str:
        memory["count"] = memory.get("count", 0) + 1
        if note.data.get("bug"):
            raise KeyError("bug")
        return f"{note.data['by']} made a scandal" if memory["count"] > 1 else ""

    def unknown(self, sim: Simulation) -> str:
        return "" if any(puppet(sim, agent).fame for agent in sim.present()) else "nobody is famous"


def puppet(sim: Simulation, agent: int) -> Puppet:
    found = sim.agent(agent)
    assert isinstance(found, Puppet)
    return found


def log_of(sim: Simulation, agent: int, what: str | None = None) -> list[tuple[Any, ...]]:
    """Return an agent's log entries of the kind `what`, or by default all except its start."""
    return [entry for entry in puppet(sim, agent).log if (entry[1] == what if what else entry[1] != "start")]


def received_messages(sim: Simulation, agent: int) -> list[Any]:
    """Return the plain messages that an agent received, in order."""
    return [entry[3] for entry in log_of(sim, agent, "message")]


def puppet_run(agents: int = 3, seed: int = 1, *, digest: bool = True, **params: Any) -> Simulation:
    """Return a run of puppets that have just started. Every link has a latency of exactly 1 ms."""
    given: dict[str, Any] = {"latency": 0.001, "latency_model": "constant", **params}
    sim = Simulation(PuppetScenario(PuppetParams(agents=agents, **given)), seed, digest=digest)
    sim.run(until=0)
    return sim


class BusyParams(NetworkParams, frozen=True, kw_only=True):
    agents: Annotated[int, param("how many bees", low=2, high=1000)] = 6
    goal: Annotated[int, param("flowers to visit before the run is over", low=1)] = 10**9


class BusyAgent(Agent):
    """An agent that uses a random feature of its context at random intervals."""

    durable = ("honey",)

    def __init__(self) -> None:
        self.honey = 0
        self.seen: list[tuple[int, str]] = []
        self.nested: dict[str, Any] = {"inner": {"count": 0}}

    def on_start(self) -> None:
        self.ctx.subscribe("flowers/*")
        self.ctx.set_timer("tick", self.rng.between(1, 20) * MS)

    def on_message(self, sender: int, message: Any) -> None:
        self.seen.append((sender, str(message)))
        self.nested["inner"]["count"] += 1
        if len(self.seen) > 8:
            del self.seen[0]

    def on_timer(self, name: Hashable) -> None:
        if name != "tick":
            self.honey += 1
            return
        self.ctx.set_timer("tick", self.rng.between(1, 20) * MS)
        ctx, action = self.ctx, self.rng.below(10)
        other = self.rng.below(ctx.agents_so_far)
        if action == 0:
            ctx.request(other, "where?", timeout=15 * MS, retries=2)
        elif action == 1:
            ctx.send_acknowledged(other, ("nectar", self.honey), timeout=12 * MS)
        elif action == 2:
            ctx.publish("flowers/red", {"kind": "rose", "by": self.id})
        elif action == 3:
            ctx.flood(("dance", self.honey), hops=2)
        elif action == 4:
            ctx.set_timer("nap", 7 * MS)
        elif action == 5:
            ctx.cancel_timer("nap")
        elif action == 6:
            ctx.send_expiring(other, "soon", 5 * MS)
        elif action == 7 and self.rng.chance(0.02):
            raise ValueError("lost its way")
        else:
            self.honey += 1
            ctx.note("flower", honey=self.honey)
            ctx.send(other, ("visit", self.honey))

    def on_request(self, sender: int, message: Any, request: IncomingRequest) -> None:
        if self.rng.below(4):
            self.ctx.reply(request, "there")

    def on_misbehave(self, mode: str) -> None:
        self.ctx.send_neighbours(("buzz", mode))


class BusyScenario(Scenario):
    """Bees b-1, b-2, …, which together exercise every messaging feature."""

    name = "hive"
    title = "BusyAgent hive"
    Params = BusyParams
    horizon = 1.0
    misbehaviours = (Misbehaviour("wasp", "buzzes at its neighbours"),)
    metrics = (MetricSpec("honey", "honey in the hive"), MetricSpec("flowers", "flowers visited"))
    invariants = (
        InvariantSpec("not too sweet", "safety", "no bee has more than 20 honey", "too_sweet", on="flower"),
        InvariantSpec("events counted", "safety", "fewer than 100,000 events", "count_events"),
    )

    def population(self) -> Sequence[tuple[str, str]]:
        return [(f"b-{i + 1}", "bee") for i in range(self.params.agents)]

    def create(self, name: str, role: str) -> Agent:
        return BusyAgent()

    def next_name(self, role: str, number: int) -> str:
        return f"b-{number}"

    @hears("flower")
    def count_flower(self, sim: Simulation, noted: Noted) -> None:
        sim.meters.count("flowers")
        sim.meters.observe("honey", noted.data["honey"])

    def finished(self, sim: Simulation) -> str:
        return "enough flowers" if sim.meters.value("flowers") >= self.params.goal else ""

    def measure(self, sim: Simulation) -> dict[str, Any]:
        honey = [agent.honey for agent in sim.agents if isinstance(agent, BusyAgent)]
        return {"honey": sum(honey), "flowers": sim.meters.value("flowers")}

    def sample(self, sim: Simulation) -> Mapping[str, float]:
        return {"flowers": float(sim.meters.value("flowers"))}

    def too_sweet(self, sim: Simulation, note: Noted, memory: dict[Any, Any]) -> str:
        memory[note.agent] = note.data["honey"]
        return "too much honey" if note.data["honey"] > 20 else ""

    def count_events(self, sim: Simulation, event: Event, memory: dict[Any, Any]) -> str:
        memory["events"] = memory.get("events", 0) + 1
        return "too many" if memory["events"] > 100_000 else ""

    def narrate(self, sim: Simulation, event: TraceEvent) -> str | None:
        return f"{event.agent} visits a flower." if event.kind == "flower" else None


def busy_run(agents: int = 6, seed: int = 1, *, record: bool = False, digest: bool = True, **params: Any) -> Simulation:
    """Return a run of bees, before its first event."""
    given: dict[str, Any] = {"latency": 0.005, "loss": 0.05, **params}
    return Simulation(BusyScenario(BusyParams(agents=agents, **given)), seed, record=record, digest=digest)


FAULTS = (
    "reseed 7",
    "crash 30%",
    "restart *",
    "freeze 2",
    "thaw *",
    "join",
    "leave 1",
    "partition 2 | 2",
    "partition b-1 > b-2",
    "heal",
    "latency 1ms..30ms",
    "latency lognormal 4ms 0.7 b-1 - *",
    "latency default",
    "loss 20%",
    "loss 100% b-2 > *",
    "duplicate 30%",
    "reorder 50%",
    "bandwidth 20kB/s",
    "bandwidth off",
    "skew b-1 +250ms",
    "skew 50% -3%",
    "slow 1 3x",
    "slow * 1x",
    "byzantine 1 wasp",
)
"""Commands for a hive. Some of them are refused in some situations."""


def try_command(sim: Simulation, text: str) -> bool:
    """Apply a command, and return whether the run accepted it."""
    try:
        sim.apply(text)
    except CommandError:
        return False
    return True


def observable_state(sim: Simulation) -> dict[str, Any]:
    """Return the observable state of a run, for comparing two runs."""
    return {
        "events": sim.events,
        "now": sim.now,
        "digest": sim.digest,
        "messages": sim.messages,
        "metrics": sim.metrics(),
        "invariants": sim.invariants(),
        "commands": list(sim.commands),
        "trace": [(event.index, event.time, event.kind, event.summary) for event in sim.trace.events()],
        "to come": [(*event[:5], str(event[5]), *event[6:]) for event in sim.calendar],
        "names": list(sim.names),
        "present": sim.present(),
        "health": [str(sim.health(agent)) for agent in range(len(sim.agents))],
        "states": [str(agent.state()) for agent in sim.agents],
        "topology": sim.topology.state(),
        "series": (list(sim.series.times), {name: list(sim.series[name]) for name in sim.series.names()}),
        "over": sim.over,
    }


def copy_of(checkpoint: Checkpoint) -> Checkpoint:
    """Return a copy of a checkpoint, as if it had been read from a file."""
    return Checkpoint(checkpoint.index, checkpoint.time, to_chunks(checkpoint.data), commands=checkpoint.commands)


def in_flight(sim: Simulation) -> list[Event]:
    """Return the messages in flight, soonest first."""
    return [event for event in sim.calendar if event[4] in IN_FLIGHT]


def held(sim: Simulation) -> Iterator[Event]:
    """Yield the messages that are queued for frozen agents."""
    for events in sim.lifecycle.frozen_queues.values():
        yield from (event for event in events if event[4] in (Kind.DELIVER, Kind.ENVELOPE))


def causes_of_event(sim: Simulation, index: int) -> list[TraceEvent]:
    """Return the causes of an event, oldest first, following timers as far back as the trace goes."""
    found = causal_chain(index, sim.trace.event)
    while found and found[0].cause and (earlier := causal_chain(found[0].cause, sim.trace.event)):
        found = earlier + found
    return found
