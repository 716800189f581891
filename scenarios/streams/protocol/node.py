"""The base class of the agents that do periodic work, and the sending of fetches."""

from collections.abc import Hashable

from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay
from engine.runtime.context import Context
from scenarios.streams.protocol.config import Config
from scenarios.streams.protocol.messages import NO_LEADER, Cursor, Fetch, Metadata, Offsets

TICK = "tick"


class Node(Agent):
    """An agent whose `tick` method runs once per `Config.tick`.

    Timeouts count ticks instead of reading a clock, so an agent that was frozen does not expire all its peers at once.
    """

    display = AgentDisplay(
        timers={TICK: "heartbeat interval"},
        formats={
            "agent": "leader replicas isr proposed_isr producer",
            "agent: _": "live_brokers followers members retired silent_ticks last_batches last_deleted",
            "time": "created started",
        },
    )

    def __init__(self, config: Config) -> None:
        self._config = config

    def on_start(self) -> None:
        self.ctx.set_timer(TICK, self.rng.between(1, self._config.tick))  # Agents do not tick in step.

    def on_timer(self, name: Hashable) -> None:
        self.ctx.set_timer(TICK, self._config.tick)
        self.tick()

    def tick(self) -> None:
        """Do the agent's periodic work."""
        raise NotImplementedError


def send_fetches(ctx: Context, metadata: Metadata, positions: Offsets) -> None:
    """Ask for the records at `positions`, with one request per leader. Partitions without a leader are skipped."""
    cursors: dict[int, list[Cursor]] = {}
    states = metadata.partitions
    for partition, position in positions.items():
        state = states.get(partition)
        if state is not None and state.leader != NO_LEADER:
            cursors.setdefault(state.leader, []).append(Cursor(partition, state.leader_epoch, position))
    for leader, of_leader in cursors.items():
        ctx.send(leader, Fetch(tuple(of_leader)))
