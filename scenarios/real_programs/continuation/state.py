"""Captures and restores everything that decides how a run of `watch` continues."""

from collections.abc import Iterable, Mapping
from itertools import chain
from typing import Annotated, Any, ClassVar, get_args, get_origin

import msgspec
from msgspec import Meta, Struct
from msgspec.structs import astuple

from engine.base.commands.values import Latency
from engine.base.distribution import Distribution
from engine.base.duration import NEVER
from engine.base.errors import CommandError
from engine.base.tone import Health
from engine.declarations.agent import Agent
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE, NOBODY, SENT, SOURCE, TARGET, TIME, Event, Kind
from engine.runtime.execution.command_runner import CommandRunner
from engine.runtime.execution.executor import CommandExecutor
from engine.runtime.execution.reseeding import set_stream_seed
from engine.runtime.network import Link, Outage
from engine.runtime.topology.connectivity import Cut
from engine.simulation import Simulation

Count = Annotated[int, Meta(ge=0, le=NEVER)]
Pair = tuple[int, int]
SavedEvent = tuple[Count, Count, Count, Count, Count, Any, Count, Count]
TimerName = int | tuple[str, ...] | None


class RestorableAgent(Agent):
    """An agent whose attributes a snapshot holds."""

    snapshot_types: ClassVar[Mapping[str, Any]] = {}
    """The type of each attribute that changes during a run. Recordings hold these names."""

    def forget_events(self) -> None:
        """Clear the event indices in the restored attributes, which refer to the earlier run."""


class AgentState(Struct, frozen=True):
    name: str
    role: str
    health: Health
    mode: str
    has_left: bool
    draws: tuple[Count, Count, Count]  # the positions of its own, link and fault streams
    clock: tuple[int, int, int, Annotated[int, Meta(gt=0)]]
    held: list[SavedEvent]  # its queue while it is frozen; recordings store this name
    attributes: dict[str, Any]  # a dict is a list of pairs, because JSON has only strings as keys


class NetworkState(Struct, frozen=True):
    default_link: tuple[Latency, Count, Count, Count, Count]
    links: list[tuple[Pair, tuple[Latency | None, Count | None, Count | None, Count | None, Count | None]]]
    cuts: list[Cut]
    outages: list[Outage]
    busy: list[tuple[Pair, Count]]
    sent: Count
    delivered: Count
    dropped: Count
    duplicated: Count


class Histogram(Struct, frozen=True):
    buckets: dict[Annotated[int, Meta(ge=0, le=10_000)], Count]
    count: Count
    total: float
    lowest: float
    highest: float


class Snapshot(Struct, frozen=True):
    """The state of a run in which no event is due."""

    stream_seed: int
    commands: Count  # their number, which seeds random selectors
    last_number: Count  # of a message or a timer
    agents: list[AgentState]
    events: list[SavedEvent]
    network: NetworkState
    counters: dict[str, int]
    histograms: dict[str, Histogram]
    disturbed: dict[str, int]
    fault_effects: list[str]


def capture(sim: Simulation, message_type: type | None) -> Snapshot:
    """Return the state of `sim`. Without a `message_type`, messages only illustrate the run, and are omitted."""
    network = sim.network
    return Snapshot(
        sim.stream_seed,
        _executor(sim).executed,
        sim.calendar.number,
        [_capture_agent(sim, agent, message_type) for agent in sim.agents],
        _capture_events(sim.calendar, message_type),
        NetworkState(
            astuple(network.default_link),
            [(pair, astuple(link)) for pair, link in network.links.items()],
            network.cuts,
            network.outages[-1:],
            list(network.state()["busy"].items()),
            **sim.messages,
        ),
        sim.meters.counters,
        {
            name: Histogram(one.buckets, one.count, one.total, one.lowest, one.highest)
            for name, one in sim.meters.distributions.items()
        },
        sim.disturbed,
        sorted(sim.fault_effects),
    )


def restore(sim: Simulation, snapshot: Snapshot, message_type: type | None) -> None:
    """Load `snapshot` during a command of a new run. Raise CommandError or msgspec.ValidationError."""
    if [agent.name for agent in snapshot.agents[: len(sim.names)]] != sim.names:
        raise CommandError("the snapshot has the agents of another run")
    for saved in snapshot.agents[len(sim.names) :]:
        sim.lifecycle.join_as(saved.name, saved.role)
    set_stream_seed(sim, snapshot.stream_seed)
    for agent, saved in zip(sim.agents, snapshot.agents, strict=True):
        _restore_agent(sim, agent, saved)
    _restore_events(sim, snapshot, message_type)
    _restore_network(sim, snapshot.network)
    sim.fault_log.spans.record_everything()
    sim.meters.counters = snapshot.counters
    for name, histogram in snapshot.histograms.items():
        sim.meters.distributions[name] = one = Distribution()
        one.buckets, one.count, one.total, one.lowest, one.highest = astuple(histogram)
    sim.disturbed = snapshot.disturbed
    sim.fault_effects = set(snapshot.fault_effects)
    _executor(sim).executed = snapshot.commands - 1  # the current command is about to be counted


def _executor(sim: Simulation) -> CommandExecutor:
    return next(part.executor for part in sim.parts if isinstance(part, CommandRunner))


def _capture_agent(sim: Simulation, agent: Agent, message_type: type | None) -> AgentState:
    assert isinstance(agent, RestorableAgent)
    ctx = agent.ctx
    attributes = {name: getattr(agent, name) for name in agent.snapshot_types}
    return AgentState(
        agent.name,
        agent.role,
        sim.lifecycle.health[agent.id],
        agent.mode,
        agent.id in sim.lifecycle.left,
        (agent.rng.position, ctx.link.position, ctx.faults.position),
        (ctx.ahead, ctx.set_by, ctx.drift, ctx.slowness),
        _capture_events(sim.lifecycle.frozen_queues.get(agent.id, ()), message_type),
        {name: list(value.items()) if isinstance(value, dict) else value for name, value in attributes.items()},
    )


def _restore_agent(sim: Simulation, agent: Agent, saved: AgentState) -> None:
    assert isinstance(agent, RestorableAgent)
    for name, kind in agent.snapshot_types.items():
        if name not in saved.attributes:  # an earlier release made the snapshot
            continue
        if get_origin(kind) is dict:
            key_type, value_type = get_args(kind)
            table = getattr(agent, name)  # it may be a subclass, such as `Recent`
            for key, value in msgspec.convert(saved.attributes.get(name), list[tuple[Any, Any]]):
                table[msgspec.convert(key, key_type)] = msgspec.convert(value, value_type)
        else:
            setattr(agent, name, msgspec.convert(saved.attributes.get(name), kind))
    agent.forget_events()
    sim.lifecycle.misbehave(agent.id, saved.mode)
    if saved.has_left:
        sim.lifecycle.leave(agent.id)
    ctx = agent.ctx
    agent.rng.position, ctx.link.position, ctx.faults.position = saved.draws
    ctx.ahead, ctx.set_by, ctx.drift, ctx.slowness = saved.clock


def _capture_events(events: Iterable[Event], message_type: type | None) -> list[Event]:
    return [event for event in events if message_type or event[KIND] not in IN_FLIGHT]


def _restore_events(sim: Simulation, snapshot: Snapshot, message_type: type | None) -> None:
    """Restore the pending events, the agents' health, and the queues of frozen agents."""
    pending = [_read_event(sim, event, message_type) for event in snapshot.events]
    if any(event[TIME] < sim.now for event in pending):
        raise CommandError("the snapshot has an event in the past")
    queued = {
        agent: [_read_event(sim, event, message_type) for event in saved.held]
        for agent, saved in enumerate(snapshot.agents)
        if saved.health == Health.FROZEN
    }
    numbers = {"number": snapshot.last_number, "not sent": snapshot.last_number - snapshot.network.sent}
    sim.calendar.load(sim.calendar.state() | numbers | {"current": [], "buckets": {}})
    for event in pending:
        sim.calendar.add(event)
    to_start = []
    for event in chain(pending, *queued.values()):
        if event[KIND] == Kind.TIMER:
            sim.agents[event[TARGET]].ctx.timers[event[MESSAGE]] = event
        elif event[KIND] == Kind.START:
            to_start.append(event[TARGET])
    health = [saved.health for saved in snapshot.agents]
    sim.lifecycle.load(sim.lifecycle.state() | {"health": health, "frozen queues": queued, "to start": to_start})


def _read_event(sim: Simulation, event: Event, message_type: type | None) -> Event:
    """Return a saved event with a typed message, and with the current command as its cause."""
    is_message = event[KIND] in (Kind.DELIVER, Kind.LOST, Kind.CUT)
    has_source = event[SOURCE] < len(sim.agents) or (event[SOURCE] == NOBODY and not is_message)
    if not (has_source and event[TARGET] < len(sim.agents) and (is_message or event[KIND] in (Kind.TIMER, Kind.START))):
        raise CommandError("the snapshot has an event of an unknown kind or agent")
    message = msgspec.convert(event[MESSAGE], message_type if is_message else TimerName)
    return (*event[:MESSAGE], message, sim.events, event[SENT])


def _restore_network(sim: Simulation, saved: NetworkState) -> None:
    if saved.cuts and not saved.outages:
        raise CommandError("the snapshot has a partition without a start")
    sim.network.load(
        {
            "default link": Link(*saved.default_link),
            "links": {pair: Link(*settings) for pair, settings in saved.links},
            "cuts": saved.cuts,
            "outages": saved.outages,
            "busy": dict(saved.busy),
            "counters": (sim.events - saved.delivered, saved.dropped, saved.duplicated),
        }
    )
    sim.network.refresh_all_fast_paths()
