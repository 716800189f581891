"""The event tuple, as stored in the calendar queue and in the trace.

An event is `(time, number, target, source, kind, message, cause, sent)`:

- `time`: the virtual time in µs at which it is due;
- `number`: breaks ties, and identifies a message in commands;
- `target`, `source`: agent ids, or NOBODY;
- `kind`: a `Kind`;
- `message`: the payload: a message, a timer name, a command, or the version that an agent is upgraded to;
- `cause`, `sent`: the index and the time of the event that created it.

An event's index is its position in the order of execution, counted from 1.
"""

from enum import IntEnum
from typing import Any, Final

type Event = tuple[int, int, int, int, int, Any, int, int]

# Field positions, as in `event[KIND]`. A named tuple would make every event about 1.6 times as expensive.
TIME: Final = 0
NUMBER: Final = 1
TARGET: Final = 2
SOURCE: Final = 3
KIND: Final = 4
MESSAGE: Final = 5
CAUSE: Final = 6
SENT: Final = 7

NOBODY = 0xFFFFFFFF  # the target or source of an event that has none


class Kind(IntEnum):
    """The type of an event. DELIVER is 0, so that the event loop can test for it with `if kind`."""

    DELIVER = 0  # a message reaches its target
    ENVELOPE = 1  # a message in an `Envelope` reaches its target
    LOST = 2  # the link lost the message
    CUT = 3  # a partition blocked the message
    DROPPED = 4  # the target was down, or the message had expired
    HELD = 5  # a message or timer waits: its target is frozen, or the `hold` command applies to it
    TIMER = 6
    START = 7
    COMMAND = 8


class Continuation(str):
    """The name of a timer that continued the work of an earlier event. A causal trace passes through such a timer."""

    __slots__ = ()


IN_FLIGHT = frozenset({Kind.DELIVER, Kind.ENVELOPE, Kind.LOST, Kind.CUT})
"""The kinds of pending events that are messages in flight."""
