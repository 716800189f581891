"""The kinds of fault, with the noun, the glyph and the repair of each."""

from collections.abc import Callable
from enum import StrEnum
from functools import partial
from typing import NamedTuple

from engine.base.commands import vocabulary as c
from engine.base.commands.values import Selector
from engine.base.tone import Tone
from engine.base.viewdata.note_glyphs import GLYPHS
from engine.declarations.stories import Effect

HONEST = "honest"
NORMAL_SLOWNESS = 1000


class FaultKind(StrEnum):
    """The kind of a fault. The value of a link's fault is the name of the `Link` attribute."""

    PARTITION = "partition"
    CRASH = "crash"
    FAILURE = "failure"  # the agent's code raised an exception
    BYZANTINE = "byzantine"
    FREEZE = "freeze"
    SLOWDOWN = "slowdown"
    SPEEDUP = "speedup"
    SKEW = "skew"
    DRIFT = "drift"
    LOSS = "loss"
    LATENCY = "latency"
    DUPLICATE = "duplicate"
    REORDER = "reorder"
    BANDWIDTH = "bandwidth"
    WAITING_CRASH = "waiting crash"  # for its crash point
    SCENARIO = "scenario"
    DEPARTURE = "departure"
    DROPPED_MESSAGE = "dropped message"
    DUPLICATED_MESSAGE = "duplicated message"
    EDITED_MESSAGE = "edited message"
    RESCHEDULED_MESSAGE = "rescheduled message"


class AgentRepair(NamedTuple):
    """A `title`, with `{}` for the agents, and the function that builds the `command` for them."""

    title: str
    command: Callable[[Selector], c.Command]


class FaultTraits(NamedTuple):
    """How one kind of fault is named, drawn and repaired."""

    noun: str
    note: str = ""
    """The kind of the engine's note that reports its start, if there is one. The fault has that note's glyph."""
    adjective: str = ""
    """Describes an agent that has the fault."""
    repairs: tuple[AgentRepair, ...] = ()
    """Together they repair an agent. `heal` and the `LINK_COMMANDS` repair the network."""
    is_countable: bool = True
    """Whether the noun has a plural."""

    @property
    def glyph(self) -> str:
        return GLYPHS[self.note or "command-warning"][0]

    @property
    def tone(self) -> Tone:
        return "bad" if self.note and GLYPHS[self.note][1] == "bad" else "warn"


_NORMAL_SPEED = partial(c.Slow, factor=NORMAL_SLOWNESS)
_RESTART = AgentRepair("Restart {}", c.Restart)
_MAKE_HONEST = AgentRepair("Make {} honest", partial(c.Byzantine, mode=HONEST))
_SET_CLOCK = AgentRepair("Set the clock of {}", partial(c.Skew, offset=0))
_STOP_DRIFT = AgentRepair("Stop the drift of {}", partial(c.Skew, rate=0))

TRAITS = {
    FaultKind.PARTITION: FaultTraits("partition", "partition"),
    FaultKind.CRASH: FaultTraits("crash", "crash", "crashed", (_RESTART,)),
    FaultKind.FAILURE: FaultTraits("failure", "failed", "failed", (_RESTART,)),
    FaultKind.BYZANTINE: FaultTraits("attack", "byzantine", "Byzantine", (_MAKE_HONEST,)),
    FaultKind.FREEZE: FaultTraits("freeze", "freeze", "frozen", (AgentRepair("Thaw {}", c.Thaw),)),
    FaultKind.SLOWDOWN: FaultTraits("slowdown", "slowed", "slow", (AgentRepair("Speed up {}", _NORMAL_SPEED),)),
    FaultKind.SPEEDUP: FaultTraits("speedup", "slowed", "fast", (AgentRepair("Slow down {}", _NORMAL_SPEED),)),
    FaultKind.SKEW: FaultTraits("clock skew", "clock", "skewed", (_SET_CLOCK,), is_countable=False),
    FaultKind.DRIFT: FaultTraits("clock skew", "clock", "skewed", (_SET_CLOCK, _STOP_DRIFT), is_countable=False),
    FaultKind.LOSS: FaultTraits("message loss", "link", is_countable=False),
    FaultKind.LATENCY: FaultTraits("latency change", "link", is_countable=False),
    FaultKind.DUPLICATE: FaultTraits("message duplication", "link", is_countable=False),
    FaultKind.REORDER: FaultTraits("message reordering", "link", is_countable=False),
    FaultKind.BANDWIDTH: FaultTraits("bandwidth limit", "link"),
    FaultKind.WAITING_CRASH: FaultTraits("crash"),
    FaultKind.SCENARIO: FaultTraits("fault"),
    FaultKind.DEPARTURE: FaultTraits("departure", "leave"),
    FaultKind.DROPPED_MESSAGE: FaultTraits("dropped message"),
    FaultKind.DUPLICATED_MESSAGE: FaultTraits("duplicated message"),
    FaultKind.EDITED_MESSAGE: FaultTraits("edited message"),
    FaultKind.RESCHEDULED_MESSAGE: FaultTraits("rescheduled message"),
}

EFFECTS = {
    FaultKind.PARTITION: Effect.SILENCE,
    FaultKind.CRASH: Effect.SILENCE,
    FaultKind.FAILURE: Effect.SILENCE,
    FaultKind.FREEZE: Effect.SILENCE,
    FaultKind.DEPARTURE: Effect.SILENCE,
    FaultKind.BYZANTINE: Effect.LIES,
    FaultKind.EDITED_MESSAGE: Effect.LIES,
    FaultKind.SLOWDOWN: Effect.PACE,
    FaultKind.SPEEDUP: Effect.PACE,
    FaultKind.SKEW: Effect.CLOCK,
    FaultKind.DRIFT: Effect.CLOCK,
    FaultKind.LOSS: Effect.LOSS,
    FaultKind.DROPPED_MESSAGE: Effect.LOSS,
    FaultKind.LATENCY: Effect.DELAY,
    FaultKind.REORDER: Effect.DELAY,
    FaultKind.BANDWIDTH: Effect.DELAY,
    FaultKind.RESCHEDULED_MESSAGE: Effect.DELAY,
    FaultKind.DUPLICATE: Effect.DUPLICATES,
    FaultKind.DUPLICATED_MESSAGE: Effect.DUPLICATES,
    FaultKind.SCENARIO: Effect.COMMAND,
}
"""The effect of each kind. A crash that waits for its crash point has no effect yet."""

LINK_COMMANDS: dict[FaultKind, Callable[..., c.Command]] = {
    FaultKind.LOSS: c.SetLoss,
    FaultKind.LATENCY: c.SetLatency,
    FaultKind.DUPLICATE: c.SetDuplicate,
    FaultKind.REORDER: c.SetReorder,
    FaultKind.BANDWIDTH: c.SetBandwidth,
}
"""Each fault of a link, and the command that sets its value."""

MESSAGE_FAULTS: dict[type, FaultKind] = {
    c.DropMessage: FaultKind.DROPPED_MESSAGE,
    c.DuplicateMessage: FaultKind.DUPLICATED_MESSAGE,
    c.EditMessage: FaultKind.EDITED_MESSAGE,
    c.DeliverMessage: FaultKind.RESCHEDULED_MESSAGE,
    c.Hold: FaultKind.RESCHEDULED_MESSAGE,
}
"""The commands that are faults if they name a message by its number."""

AGENT_KINDS = tuple([kind for kind, traits in TRAITS.items() if traits.adjective])
"""The lasting faults of an agent."""
DOWN_KINDS = (FaultKind.CRASH, FaultKind.FAILURE)
CLOCK_KINDS = (FaultKind.SKEW, FaultKind.DRIFT)
